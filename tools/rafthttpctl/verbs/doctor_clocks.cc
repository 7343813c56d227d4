#include "tools/rafthttpctl/verbs/doctor_clocks.h"

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"

namespace rafthttpctl {

using Severity = Advice::Severity;

namespace {

// etcd logs a warning above this difference.
constexpr absl::Duration kClockDifferenceMax = absl::Seconds(1);

// Whether two clocks surely differ.
bool DoClocksDiffer(const DoctorLook& a, const DoctorLook& b) {
  const auto clock = ClockBetween(a, b);
  return clock && absl::AbsDuration(clock->difference) - clock->error >
                      kClockDifferenceMax;
}

// Returns the only member whose clock differs from all others, which agree.
// Null if there is none, or fewer than two others.
const DoctorLook* WrongClock(const std::vector<DoctorLook>& looks) {
  std::vector<const DoctorLook*> wrong;
  size_t clocks = 0;
  for (const DoctorLook& look : looks) {
    if (!look.round_trip) continue;
    ++clocks;
    if (absl::c_all_of(looks, [&look](const DoctorLook& other) {
          return &other == &look || !other.round_trip ||
                 DoClocksDiffer(look, other);
        })) {
      wrong.push_back(&look);
    }
  }
  return clocks > 2 && wrong.size() == 1 ? wrong[0] : nullptr;
}

void CompareClocks(const std::vector<DoctorLook>& looks,
                   std::vector<Advice>& advice) {
  constexpr absl::string_view kEffect =
      ". Raft tolerates that, but leases, tokens and the times in logs "
      "become wrong; check NTP";
  if (const DoctorLook* const wrong = WrongClock(looks)) {
    const DoctorLook& other =
        *absl::c_find_if(looks, [wrong](const DoctorLook& look) {
          return &look != wrong && look.round_trip;
        });
    return advice.push_back(
        {Severity::kWarning, "clock",
         absl::StrCat("the clock at ", wrong->url, " is ",
                      ClockText(ClockBetween(other, *wrong)->difference),
                      " those of all other members", kEffect, " there")});
  }
  for (size_t i = 0; i < looks.size(); ++i) {
    for (size_t j = i + 1; j < looks.size(); ++j) {
      if (!DoClocksDiffer(looks[i], looks[j])) continue;
      const auto clock = ClockBetween(looks[i], looks[j]);
      const bool is_first_behind = clock->difference > absl::ZeroDuration();
      advice.push_back(
          {Severity::kWarning, "clock",
           absl::StrCat(
               "the clock at ", looks[is_first_behind ? i : j].url, " is ",
               ClockText(-absl::AbsDuration(clock->difference)),
               " the clock at ", looks[is_first_behind ? j : i].url, kEffect)});
    }
  }
}

// If all members agree, our own clock is wrong.
void CompareOurClock(const std::vector<DoctorLook>& looks,
                     std::vector<Advice>& advice) {
  size_t members = 0;
  absl::Duration offset;
  for (const DoctorLook& look : looks) {
    if (!look.round_trip) continue;
    const absl::Duration least =
        absl::AbsDuration(look.clock_offset) - look.clock_error;
    if (least <= kClockDifferenceMax) return;
    ++members;
    offset = look.clock_offset;
  }
  if (members == 0) return;
  advice.push_back(
      {Severity::kWarning, "our_clock",
       members == 1
           ? absl::StrCat("the member's clock is ", ClockText(offset),
                          " the clock of this host; check NTP on both")
           : absl::StrCat("the clock of this host is ", ClockText(-offset),
                          " those of all members; check NTP here")});
}

}  // namespace

void AdviseOnClocks(const std::vector<DoctorLook>& looks,
                    std::vector<Advice>& advice) {
  CompareClocks(looks, advice);
  CompareOurClock(looks, advice);
}

}  // namespace rafthttpctl
