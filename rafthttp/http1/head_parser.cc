#include "rafthttp/http1/head_parser.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "rafthttp/base/check.h"
#include "rafthttp/http1/framing.h"
#include "rafthttp/http1/headers.h"
#include "rafthttp/http1/http_error.h"

namespace rafthttp::http1 {
namespace {

constexpr absl::string_view kResponsePrefix = "HTTP/";
// Number of bytes quoted in the error if the peer does not speak HTTP.
constexpr size_t kQuotedBytes = 16;

absl::Status Malformed(absl::string_view message) {
  return MakeHttpError(HttpError::kMalformed, message);
}

absl::Status TooLarge(absl::string_view what, size_t bytes_max) {
  return MakeHttpError(HttpError::kTooLarge,
                       absl::StrCat(what, " over ", bytes_max, " bytes"));
}

absl::Status LooksLikeHttp2() {
  return MakeHttpError(HttpError::kNotHttp,
                       "not HTTP/1: looks like HTTP/2 (gRPC)");
}

// Returns an error that names the peer's protocol, guessed from its first
// bytes.
absl::Status NotHttp(absl::string_view bytes) {
  const auto first = static_cast<unsigned char>(bytes.front());
  // The first byte of a TLS record is its type: 20 (change_cipher_spec) to 23.
  if (first >= 20 && first <= 23) {
    return MakeHttpError(
        HttpError::kLooksLikeTls,
        "not HTTP: looks like TLS; the port speaks https, not http");
  }
  if (absl::StartsWith(bytes, "SSH-")) {
    return MakeHttpError(HttpError::kNotHttp, "not HTTP: an SSH server");
  }
  // An HTTP/2 server first sends a SETTINGS frame: three bytes of length, then
  // type 4.
  const bool is_settings =
      bytes.size() >= 4 && first == 0 && bytes[1] == 0 && bytes[3] == 4;
  if (is_settings) return LooksLikeHttp2();
  return MakeHttpError(
      HttpError::kNotHttp,
      absl::StrCat("not HTTP: it begins with \"",
                   absl::CHexEscape(bytes.substr(0, kQuotedBytes)), "\""));
}

// Accepts the characters that Go's server accepts: all that a host or a port
// may contain. An empty value is valid.
bool IsHost(absl::string_view text) {
  return absl::c_all_of(text, [](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) ||
           absl::StrContains("!$%&'()*+,-.:;=[]_~", c);
  });
}

// Checks the headers that every request must or must not have, whoever serves
// it. RFC 9112 demands the status 400 for the errors of Host.
absl::Status CheckRequestHeaders(int minor_version, bool is_connect,
                                 const Headers& headers) {
  const size_t hosts = headers.Count("Host");
  if (hosts > 1) return Malformed("more than one Host header");
  if (hosts == 0 && minor_version > 0 && !is_connect) {
    return Malformed("missing required Host header");
  }
  if (!IsHost(headers.Get("Host").value_or(""))) {
    return Malformed("malformed Host header");
  }
  if (!headers.Get("Expect").value_or("").empty() &&
      !headers.HasListElement("Expect", "100-continue")) {
    return WithAnswer(Malformed("an unknown expectation"), 417);
  }
  if (headers.Has("Transfer-Encoding")) {
    for (const char* name :
         {"Content-Length", "Transfer-Encoding", "Trailer"}) {
      if (headers.HasListElement("Trailer", name)) {
        return Malformed(absl::StrCat("a trailer ", name));
      }
    }
  }
  return absl::OkStatus();
}

// Checks what Go's url.ParseRequestURI checks.
absl::Status CheckTarget(absl::string_view target) {
  // A client of a proxy sends a whole URL, and "*" is for OPTIONS.
  const absl::string_view scheme = target.substr(0, target.find("://"));
  const bool is_url = !scheme.empty() && scheme.size() < target.size() &&
                      absl::c_all_of(scheme, absl::ascii_isalpha);
  if (!absl::StartsWith(target, "/") && !is_url && target != "*") {
    return Malformed("a target that is not a path");
  }
  const absl::string_view path = target.substr(0, target.find('?'));
  for (size_t i = path.find('%'); i != path.npos; i = path.find('%', i + 1)) {
    const absl::string_view digits = path.substr(i + 1, 2);
    if (digits.size() < 2 || !absl::c_all_of(digits, absl::ascii_isxdigit)) {
      return Malformed("a % without two hex digits in the target");
    }
  }
  return absl::OkStatus();
}

// The methods of HTTP, and those of WebDAV and UPnP.
bool IsMethod(absl::string_view word) {
  constexpr absl::string_view kMethods =
      " GET POST PUT DELETE HEAD OPTIONS PATCH CONNECT TRACE QUERY ACL BIND"
      " CHECKOUT COPY LINK LOCK M-SEARCH MERGE MKACTIVITY MKCALENDAR MKCOL MOVE"
      " NOTIFY PROPFIND PROPPATCH PURGE REBIND REPORT SEARCH SUBSCRIBE UNBIND"
      " UNLINK UNLOCK UNSUBSCRIBE ";
  return absl::StrContains(kMethods, absl::StrCat(" ", word, " "));
}

// Removes the first word from `line`, and one blank after it.
absl::string_view TakeWord(absl::string_view& line) {
  const absl::string_view word = line.substr(0, line.find(' '));
  line.remove_prefix(std::min(line.size(), word.size() + 1));
  return word;
}

}  // namespace

// Collects one line at a time, and reads it when it is complete.
class HeadParser::Machine {
 public:
  Machine(Kind kind, const Limits& limits) : kind_(kind), limits_(limits) {}

  void Reset(bool answers_head_request) {
    *this = Machine(kind_, limits_);
    answers_head_request_ = answers_head_request;
  }

  absl::StatusOr<size_t> Consume(absl::string_view bytes) {
    CHECK(state_ != State::kFailed);
    if (is_done() || bytes.empty()) return 0;
    absl::Status status = CheckPrefix(bytes);
    size_t taken = 0;
    while (status.ok() && taken < bytes.size() && !is_done()) {
      status = Add(bytes[taken++]);
    }
    if (status.ok()) return taken;
    state_ = State::kFailed;
    return status;
  }

  bool is_done() const { return state_ == State::kDone; }
  size_t head_bytes() const { return head_bytes_; }

  RequestHead TakeRequest() {
    CHECK(kind_ == Kind::kRequest);
    CHECK(is_done());
    return {.method = std::move(method_),
            .target = std::move(target_),
            .minor_version = minor_version_,
            .headers = std::move(headers_),
            .framing = framing_};
  }

  ResponseHead TakeResponse() {
    CHECK(kind_ == Kind::kResponse);
    CHECK(is_done());
    return {.status = status_,
            .reason = std::move(reason_),
            .minor_version = minor_version_,
            .headers = std::move(headers_),
            .framing = framing_};
  }

 private:
  enum class State { kFirstLine, kHeaders, kDone, kFailed };

  // Fails as soon as the first bytes cannot start a head.
  absl::Status CheckPrefix(absl::string_view bytes) {
    if (prefix_.size() >= kQuotedBytes) return absl::OkStatus();
    const size_t known = prefix_.size();
    prefix_.append(bytes.data(), std::min(bytes.size(), kQuotedBytes - known));
    if (kind_ == Kind::kResponse) {
      const size_t n = std::min(prefix_.size(), kResponsePrefix.size());
      if (prefix_.substr(0, n) != kResponsePrefix.substr(0, n)) {
        return NotHttp(prefix_);
      }
    } else if (!absl::ascii_isupper(
                   static_cast<unsigned char>(prefix_.front()))) {
      return NotHttp(prefix_);
    } else if (absl::StartsWith(prefix_, "PRI")) {
      return LooksLikeHttp2();  // a client opens with "PRI * HTTP/2.0"
    }
    return absl::OkStatus();
  }

  absl::Status Add(char c) {
    if (head_bytes_ == limits_.head_bytes_max) {
      const absl::Status error = TooLarge("a head", limits_.head_bytes_max);
      return state_ == State::kFirstLine ? WithAnswer(error, 414) : error;
    }
    ++head_bytes_;
    const bool follows_cr = !line_.empty() && line_.back() == '\r';
    if (c != '\n') {
      line_.push_back(c);
      return follows_cr ? Malformed("a CR without LF") : absl::OkStatus();
    }
    if (!follows_cr) return Malformed("a line without CR");
    line_.pop_back();
    absl::Status status = ReadLine(line_);
    line_.clear();
    return status;
  }

  absl::Status ReadLine(absl::string_view line) {
    if (std::exchange(state_, State::kHeaders) == State::kHeaders) {
      return line.empty() ? Complete() : ReadHeader(line);
    }
    return kind_ == Kind::kRequest ? ReadRequestLine(line)
                                   : ReadStatusLine(line);
  }

  // "GET /raft HTTP/1.1"
  absl::Status ReadRequestLine(absl::string_view line) {
    method_ = std::string(TakeWord(line));
    if (!IsMethod(method_)) {
      return WithAnswer(
          Malformed(absl::StrCat("an unknown method: \"",
                                 absl::CHexEscape(prefix_), "\"")),
          absl::StrContains(prefix_, ' ') ? 501 : 400);
    }
    target_ = std::string(TakeWord(line));
    if (target_.size() > limits_.target_bytes_max) {
      return WithAnswer(TooLarge("a target", limits_.target_bytes_max), 414);
    }
    if (target_.empty()) return Malformed("no target after the method");
    if (!absl::c_all_of(target_, absl::ascii_isgraph)) {
      return Malformed("control characters in the target");
    }
    return ReadVersion(line);
  }

  // "HTTP/1.1 200 OK"
  absl::Status ReadStatusLine(absl::string_view line) {
    if (absl::Status read = ReadVersion(TakeWord(line)); !read.ok())
      return read;
    const absl::string_view code = TakeWord(line);
    if (code.size() != 3 || !absl::SimpleAtoi(code, &status_) ||
        status_ < 100) {
      return Malformed("a status that is not from 100 to 999");
    }
    if (!IsFieldValue(line))
      return Malformed("control characters in the reason");
    reason_ = std::string(line);
    return absl::OkStatus();
  }

  absl::Status ReadVersion(absl::string_view text) {
    if (!absl::ConsumePrefix(&text, "HTTP/") || text.size() != 3 ||
        !absl::ascii_isdigit(text[0]) || text[1] != '.' ||
        !absl::ascii_isdigit(text[2])) {
      return Malformed("no HTTP version in the first line");
    }
    // RFC 9110 makes any HTTP/1.x readable as HTTP/1.1.
    if (text[0] != '1') {
      return WithAnswer(
          Malformed(absl::StrCat("HTTP/", text, ", not HTTP/1.1")), 505);
    }
    minor_version_ = text[2] - '0';
    return absl::OkStatus();
  }

  // "Name: value"
  absl::Status ReadHeader(absl::string_view line) {
    if (absl::ascii_isblank(line.front())) {
      return Malformed("a header folded over two lines");
    }
    if (headers_.size() == limits_.headers_max) {
      return MakeHttpError(
          HttpError::kTooLarge,
          absl::StrCat("more than ", limits_.headers_max, " headers"));
    }
    const absl::string_view name = line.substr(0, line.find(':'));
    if (name.size() > limits_.header_name_bytes_max) {
      return TooLarge("a header name", limits_.header_name_bytes_max);
    }
    if (name.size() == line.size())
      return Malformed("a header without a colon");
    if (!IsToken(name)) {
      return Malformed(absl::StrCat("\"", absl::CHexEscape(name),
                                    "\" is not a header name"));
    }
    line.remove_prefix(name.size() + 1);
    // First, because StripAsciiWhitespace removes some control characters.
    if (!IsFieldValue(line)) {
      return Malformed(absl::StrCat("control characters in header ", name));
    }
    const absl::string_view value = absl::StripAsciiWhitespace(line);
    if (value.size() > limits_.header_value_bytes_max) {
      return TooLarge(absl::StrCat("the value of ", name),
                      limits_.header_value_bytes_max);
    }
    headers_.Add(name, value);
    return absl::OkStatus();
  }

  // Checks the head as a whole.
  absl::Status Complete() {
    if (kind_ == Kind::kRequest) {
      const bool is_connect = method_ == "CONNECT";
      absl::Status status =
          CheckRequestHeaders(minor_version_, is_connect, headers_);
      // The target of CONNECT is "host:port".
      if (!is_connect) status.Update(CheckTarget(target_));
      if (!status.ok()) return status;
    }
    const absl::StatusOr<Framing> framing =
        kind_ == Kind::kRequest
            ? RequestFraming(minor_version_, headers_)
            : ResponseFraming(status_, minor_version_, headers_,
                              answers_head_request_);
    if (!framing.ok()) return framing.status();
    framing_ = *framing;
    state_ = State::kDone;
    return absl::OkStatus();
  }

  Kind kind_;
  Limits limits_;
  State state_ = State::kFirstLine;
  bool answers_head_request_ = false;

  std::string prefix_;     // the first kQuotedBytes bytes
  size_t head_bytes_ = 0;  // bytes read so far
  std::string line_;       // that is not complete yet

  std::string method_;
  std::string target_;
  int status_ = 0;
  std::string reason_;
  int minor_version_ = 0;
  Headers headers_;
  Framing framing_;
};

HeadParser::HeadParser(Kind kind, const Limits& limits)
    : machine_(std::make_unique<Machine>(kind, limits)) {}
HeadParser::HeadParser(HeadParser&&) noexcept = default;
HeadParser& HeadParser::operator=(HeadParser&&) noexcept = default;
HeadParser::~HeadParser() = default;

void HeadParser::Reset(bool answers_head_request) {
  machine_->Reset(answers_head_request);
}
absl::StatusOr<size_t> HeadParser::Consume(absl::string_view bytes) {
  return machine_->Consume(bytes);
}
bool HeadParser::is_done() const { return machine_->is_done(); }
size_t HeadParser::head_bytes() const { return machine_->head_bytes(); }
RequestHead HeadParser::TakeRequest() { return machine_->TakeRequest(); }
ResponseHead HeadParser::TakeResponse() { return machine_->TakeResponse(); }

}  // namespace rafthttp::http1
