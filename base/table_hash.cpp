#include "base/table_hash.hpp"

#include <bit>
#include <cstddef>
#include <cstring>

#include "base/work_budget.hpp"

namespace warren {
namespace {

constinit RandomKey table_key{};

// SipHash with one compression round and three finalization rounds, as in the hash tables of Rust and CPython. OpenSSL
// offers it only through a context object whose setup takes longer than routing a message; the tests compare the two.
class SipHash13 {
 public:
  explicit SipHash13(const RandomKey& key)
      : v0_(key[0] ^ 0x736f6d6570736575ull),
        v1_(key[1] ^ 0x646f72616e646f6dull),
        v2_(key[0] ^ 0x6c7967656e657261ull),
        v3_(key[1] ^ 0x7465646279746573ull) {}

  void add(std::uint64_t word) {
    v3_ ^= word;
    round();
    v0_ ^= word;
  }

  std::uint64_t finish() {
    v2_ ^= 0xff;
    round();
    round();
    round();
    return v0_ ^ v1_ ^ v2_ ^ v3_;
  }

 private:
  void round() {
    v0_ += v1_;
    v2_ += v3_;
    v1_ = std::rotl(v1_, 13) ^ v0_;
    v3_ = std::rotl(v3_, 16) ^ v2_;
    v0_ = std::rotl(v0_, 32);
    v2_ += v1_;
    v0_ += v3_;
    v1_ = std::rotl(v1_, 17) ^ v2_;
    v3_ = std::rotl(v3_, 21) ^ v0_;
    v2_ = std::rotl(v2_, 32);
  }

  std::uint64_t v0_;
  std::uint64_t v1_;
  std::uint64_t v2_;
  std::uint64_t v3_;
};

}  // namespace

void set_table_hash_key(const RandomKey& key) { table_key = key; }

std::uint64_t table_hash(std::string_view text, std::uint64_t context) {
  constexpr std::size_t kWordBytes = sizeof(std::uint64_t);
  constexpr std::size_t kBytesPerWorkUnit = 16;
  WorkBudget::spend_from_all(text.size() / kBytesPerWorkUnit);

  // The last word holds the remaining bytes, and the length of the whole input in its highest byte.
  std::uint64_t last_word = static_cast<std::uint64_t>(kWordBytes + text.size()) << 56;
  SipHash13 hash(table_key);
  hash.add(context);
  for (; text.size() >= kWordBytes; text.remove_prefix(kWordBytes)) {
    std::uint64_t word = 0;
    std::memcpy(&word, text.data(), kWordBytes);
    hash.add(word);
  }
  for (std::size_t i = 0; i < text.size(); ++i)
    last_word |= std::uint64_t{static_cast<unsigned char>(text[i])} << 8 * i;
  hash.add(last_word);
  return hash.finish();
}

}  // namespace warren
