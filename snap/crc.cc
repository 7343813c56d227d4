// A CRC is the remainder of a division of polynomials. So 16 bytes can be moved
// further back in the data: multiply them by a power of x, and add them to the
// bytes there. Processors multiply polynomials quickly. This shortens all data
// to less than 32 bytes, and a table does the rest.
//
// Both CRCs are "reflected": the lowest bit stands for the highest power.
#include "snap/crc.h"

#include <array>
#include <cstddef>
#include <cstring>

#if defined(__AARCH64EL__) && defined(__linux__)
#include <sys/auxv.h>
#endif

namespace rafthttp::snap {
namespace {

using Block = uint64_t __attribute__((vector_size(16)));

// Multiply returns a[0] * b[0] + a[1] * b[1]. Intrinsics would need compiler
// flags that also allow these instructions on processors without them.
#if defined(__x86_64__)
bool CanMultiply() {
  return __builtin_cpu_supports("pclmul") && __builtin_cpu_supports("sse4.2");
}
Block Multiply(Block a, Block b) {
  Block high = a;
  asm("pclmulqdq $0x00, %1, %0" : "+x"(a) : "x"(b));
  asm("pclmulqdq $0x11, %1, %0" : "+x"(high) : "x"(b));
  return a ^ high;
}
#elif defined(__AARCH64EL__) && defined(__linux__)
bool CanMultiply() { return (getauxval(AT_HWCAP) & HWCAP_PMULL) != 0; }
Block Multiply(Block a, Block b) {
  Block low;
  Block high;
  asm(".arch_extension aes\n"
      "pmull %0.1q, %2.1d, %3.1d\n"
      "pmull2 %1.1q, %2.2d, %3.2d"
      : "=&w"(low), "=w"(high)
      : "w"(a), "w"(b));
  return low ^ high;
}
#else
bool CanMultiply() { return false; }
Block Multiply(Block, Block) { __builtin_trap(); }
#endif

template <typename Word>
class Crc {
 public:
  constexpr explicit Crc(Word polynomial) : polynomial_(polynomial) {
    for (Word i = 0; i < table_.size(); ++i) table_[i] = TimesX(i, 8);
  }

  Word Extend(Word crc, absl::string_view bytes) const {
    crc = ~crc;
    if (bytes.size() >= 4 * sizeof(Block) && CanMultiply()) {
      const size_t size = bytes.size() - bytes.size() % sizeof(Block);
      const Block sum = Shorten(crc, bytes.data(), bytes.data() + size);
      crc = ByTable(0, {reinterpret_cast<const char*>(&sum), sizeof(sum)});
      bytes.remove_prefix(size);
    }
    return ~ByTable(crc, bytes);
  }

 private:
  static constexpr int kBits = 8 * sizeof(Word);

  constexpr Word TimesX(Word value, int times) const {
    for (int i = 0; i < times; ++i) {
      value = (value >> 1) ^ ((value & 1) != 0 ? polynomial_ : 0);
    }
    return value;
  }

  // Returns the factor that moves 8 bytes back by `bits`. The product of
  // reflected numbers is one bit too short, which already moves it by one.
  constexpr uint64_t Factor(int bits) const {
    return uint64_t{TimesX(Word{1} << (kBits - 1), bits - 1)} << (64 - kBits);
  }

  // Returns one block with the CRC of four or more. It computes four sums,
  // because a processor can run several multiplications at the same time.
  Block Shorten(Word crc, const char* at, const char* end) const {
    const auto next = [&at] {
      Block block;
      std::memcpy(&block, at, sizeof(block));
      at += sizeof(block);
      return block;
    };
    Block a = Block{crc, 0} ^ next();
    Block b = next();
    Block c = next();
    Block d = next();
#if defined(__x86_64__)
    // CRC-32C also has an instruction, which runs beside the multiplications.
    // It takes half of the data. A CRC counts like the next four bytes.
    while (kBits == 32 && static_cast<size_t>(end - at) >= 8 * sizeof(Block)) {
      uint64_t skipped = 0;
#pragma GCC unroll 8
      for (int i = 0; i < 8; ++i, at += sizeof(uint64_t)) {
        uint64_t word = 0;
        std::memcpy(&word, at, sizeof(word));
        asm("crc32q %1, %0" : "+r"(skipped) : "r"(word));
      }
      a = Multiply(a, by_eight_) ^ (Block{skipped, 0} ^ next());
      b = Multiply(b, by_eight_) ^ next();
      c = Multiply(c, by_eight_) ^ next();
      d = Multiply(d, by_eight_) ^ next();
    }
#endif
    while (static_cast<size_t>(end - at) >= 4 * sizeof(Block)) {
      a = Multiply(a, by_four_) ^ next();
      b = Multiply(b, by_four_) ^ next();
      c = Multiply(c, by_four_) ^ next();
      d = Multiply(d, by_four_) ^ next();
    }
    a = Multiply(a, by_one_) ^ b;
    a = Multiply(a, by_one_) ^ c;
    a = Multiply(a, by_one_) ^ d;
    while (at != end) a = Multiply(a, by_one_) ^ next();
    return a;
  }

  Word ByTable(Word crc, absl::string_view bytes) const {
    for (const char byte : bytes) {
      crc = table_[(crc ^ static_cast<uint8_t>(byte)) & 0xff] ^ (crc >> 8);
    }
    return crc;
  }

  const Word polynomial_;
  // The factors that move a block back by so many blocks.
  const Block by_one_ = {Factor(128 + 64), Factor(128)};
  const Block by_four_ = {Factor(512 + 64), Factor(512)};
  const Block by_eight_ = {Factor(1024 + 64), Factor(1024)};
  std::array<Word, 256> table_ = {};
};

}  // namespace

uint32_t ExtendCrc32c(uint32_t crc, absl::string_view bytes) {
  static constexpr Crc<uint32_t> kCastagnoli(0x82f63b78);
  return kCastagnoli.Extend(crc, bytes);
}

uint64_t ExtendCrc64(uint64_t crc, absl::string_view bytes) {
  static constexpr Crc<uint64_t> kEcma(0xc96c5795d7870f42);
  return kEcma.Extend(crc, bytes);
}

}  // namespace rafthttp::snap
