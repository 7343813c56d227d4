#include "tools/rafthttpctl/probe/go_program.h"

#include <capstone/capstone.h>
#include <elf.h>
#include <fcntl.h>
#include <gelf.h>
#include <libelf.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <cstring>
#include <optional>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"

namespace rafthttpctl {
namespace {

// The first word of the table of functions.
constexpr uint32_t kSince118 = 0xfffffff0;
constexpr uint32_t kSince120 = 0xfffffff1;
// The place of `text` in runtime.moduledata, in words.
constexpr size_t kTextInModule = 22;

struct Section {
  uint64_t address = 0;
  absl::string_view bytes;
};

template <typename Number>
std::optional<Number> ReadAt(absl::string_view bytes, uint64_t offset) {
  if (offset > bytes.size() || bytes.size() - offset < sizeof(Number)) {
    return std::nullopt;
  }
  Number number;
  std::memcpy(&number, bytes.data() + offset, sizeof(Number));
  return number;
}

// An ELF file, read by libelf.
class ElfFile {
 public:
  explicit ElfFile(const std::string& path)
      : descriptor_(open(path.c_str(), O_RDONLY | O_CLOEXEC)) {
    elf_version(EV_CURRENT);
    if (descriptor_ >= 0)
      elf_ = elf_begin(descriptor_, ELF_C_READ_MMAP, nullptr);
  }
  ~ElfFile() {
    if (elf_ != nullptr) elf_end(elf_);
    if (descriptor_ >= 0) close(descriptor_);
  }
  ElfFile(const ElfFile&) = delete;
  ElfFile& operator=(const ElfFile&) = delete;

  bool is_open() const { return descriptor_ >= 0; }
  int machine() const {
    GElf_Ehdr head;
    return gelf_getehdr(elf_, &head) == nullptr ? EM_NONE : head.e_machine;
  }

  // Returns the first section whose name ends in `name`. Programs with
  // addresses that are chosen at the start have longer names.
  Section Find(absl::string_view name) const {
    size_t names = 0;
    if (elf_getshdrstrndx(elf_, &names) != 0) return {};
    for (Elf_Scn* part = nullptr;
         (part = elf_nextscn(elf_, part)) != nullptr;) {
      GElf_Shdr head;
      if (gelf_getshdr(part, &head) == nullptr) continue;
      const char* const found = elf_strptr(elf_, names, head.sh_name);
      if (found == nullptr || !absl::EndsWith(found, name)) continue;
      const Elf_Data* const data = elf_rawdata(part, nullptr);
      if (data == nullptr || data->d_buf == nullptr) continue;
      return {head.sh_addr,
              {static_cast<const char*>(data->d_buf), data->d_size}};
    }
    return {};
  }

  // Converts an address to an offset in the file.
  std::optional<uint64_t> OffsetOf(uint64_t address) const {
    size_t count = 0;
    if (elf_getphdrnum(elf_, &count) != 0) return std::nullopt;
    for (size_t i = 0; i < count; ++i) {
      GElf_Phdr head;
      if (gelf_getphdr(elf_, static_cast<int>(i), &head) == nullptr ||
          head.p_type != PT_LOAD || (head.p_flags & PF_X) == 0 ||
          address < head.p_vaddr || address - head.p_vaddr >= head.p_filesz) {
        continue;
      }
      return address - head.p_vaddr + head.p_offset;
    }
    return std::nullopt;
  }

  absl::string_view bytes() const {
    size_t size = 0;
    const char* const begin = elf_rawfile(elf_, &size);
    return {begin, begin == nullptr ? 0 : size};
  }

 private:
  const int descriptor_;
  Elf* elf_ = nullptr;
};

// Returns the address of the text. Go 1.26 leaves it out of the table.
std::optional<uint64_t> TextIn(const ElfFile& file, const Section& table) {
  const auto text = ReadAt<uint64_t>(table.bytes, 24);
  if (!text || *text != 0) return text;
  const Section module = file.Find(".go.module");
  for (uint64_t at = 0; at + 8 * kTextInModule < module.bytes.size(); at += 8) {
    if (ReadAt<uint64_t>(module.bytes, at) == table.address) {
      return ReadAt<uint64_t>(module.bytes, at + 8 * kTextInModule);
    }
  }
  return std::nullopt;
}

// Whether `code` begins by comparing the stack pointer with the end of the
// stack, as nearly all functions of Go do.
bool BeginsLikeGo(absl::string_view code, int machine) {
  if (machine == EM_AARCH64) {
    return absl::StartsWith(code, "\x90\x0b\x40\xf9");  // ldr x16, [x28, #16]
  }
  // cmp rsp, [r14+16], or with a large frame: lea r12, [rsp-n]; cmp r12, ...
  return absl::StartsWith(code, "\x49\x3b\x66\x10") ||
         absl::StartsWith(code, "\x4c\x8d\x64\x24") ||
         absl::StartsWith(code, "\x4c\x8d\xa4\x24");
}

// Finds the places in `code`, which lies at `offset` in the file. Returns false
// if an instruction cannot be read.
bool FindPlaces(absl::string_view code, uint64_t offset, int machine,
                GoFunction& function) {
  csh engine;
  const cs_err error =
      machine == EM_AARCH64
          ? cs_open(CS_ARCH_ARM64, CS_MODE_LITTLE_ENDIAN, &engine)
          : cs_open(CS_ARCH_X86, CS_MODE_64, &engine);
  if (error != CS_ERR_OK) return false;
  cs_option(engine, CS_OPT_DETAIL, CS_OPT_ON);
  // On arm64, each instruction has four bytes, so one that Capstone does not
  // know cannot hide the next one.
  if (machine == EM_AARCH64) cs_option(engine, CS_OPT_SKIPDATA, CS_OPT_ON);
  cs_insn* const instruction = cs_malloc(engine);
  const uint8_t* at = reinterpret_cast<const uint8_t*>(code.data());
  size_t left = code.size();
  while (left > 0) {
    const uint64_t place = offset;
    if (!cs_disasm_iter(engine, &at, &left, &offset, instruction)) break;
    // The check of the stack ends with the first jump.
    if (function.begin == 0 &&
        cs_insn_group(engine, instruction, CS_GRP_JUMP)) {
      function.begin = offset;
    }
    if (cs_insn_group(engine, instruction, CS_GRP_RET)) {
      function.returns.push_back(place);
    }
  }
  cs_free(instruction, 1);
  cs_close(&engine);
  return left == 0 && function.begin != 0 && !function.returns.empty();
}

}  // namespace

absl::StatusOr<std::map<std::string, GoFunction>> FindGoFunctions(
    const std::string& path, const std::set<std::string>& names) {
  const ElfFile file(path);
  if (!file.is_open()) {
    return absl::PermissionDeniedError(
        absl::StrCat(path, " cannot be read: ", std::strerror(errno)));
  }
  const int machine = file.machine();
  const Section table = file.Find(".gopclntab");
  const auto magic = ReadAt<uint32_t>(table.bytes, 0);
  if (!magic) return absl::NotFoundError("this is no Go program");
  if (machine != EM_X86_64 && machine != EM_AARCH64) {
    return absl::UnimplementedError("this processor is not known");
  }
  const auto text = TextIn(file, table);
  const auto count = ReadAt<uint64_t>(table.bytes, 8);
  const auto names_at = ReadAt<uint64_t>(table.bytes, 32);
  const auto functions_at = ReadAt<uint64_t>(table.bytes, 64);
  if ((*magic != kSince118 && *magic != kSince120) || !text || !functions_at) {
    return absl::UnimplementedError(
        "this program was made by a version of Go that is not known");
  }
  std::map<std::string, GoFunction> found;
  const absl::string_view functions =
      table.bytes.substr(std::min<uint64_t>(*functions_at, table.bytes.size()));
  for (uint64_t i = 0; i < *count && found.size() < names.size(); ++i) {
    const auto entry = ReadAt<uint32_t>(functions, 8 * i);
    const auto about = ReadAt<uint32_t>(functions, 8 * i + 4);
    const auto next = ReadAt<uint32_t>(functions, 8 * i + 8);
    if (!next) break;
    const auto name_at = ReadAt<uint32_t>(functions, uint64_t{*about} + 4);
    if (!name_at || *names_at + *name_at >= table.bytes.size()) break;
    const absl::string_view rest = table.bytes.substr(*names_at + *name_at);
    const std::string name(rest.substr(0, rest.find('\0')));
    if (names.count(name) == 0) continue;
    const auto begin = file.OffsetOf(*text + *entry);
    GoFunction function;
    const absl::string_view code =
        begin && *next > *entry && *begin < file.bytes().size()
            ? file.bytes().substr(*begin, *next - *entry)
            : "";
    if (!BeginsLikeGo(code, machine) ||
        !FindPlaces(code, *begin, machine, function)) {
      return absl::UnimplementedError(
          absl::StrCat("the code of ", name, " is not as expected"));
    }
    found.emplace(name, std::move(function));
  }
  return found;
}

}  // namespace rafthttpctl
