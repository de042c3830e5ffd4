#include "broker/exchange/types/jump_hash.hpp"

#include <array>
#include <cstddef>
#include <ranges>

namespace warren::broker {
namespace {

// Vigna's xorshift1024*, seeded as Erlang's rand:seed_s(exs1024, {Key, Key, Key}).
class KeyFractions {
 public:
  explicit KeyFractions(std::uint64_t key) {
    constexpr std::uint64_t kMask = (1 << 21) - 1;
    const auto part = [key](std::uint64_t prime) { return ((key & kMask) + 1) * prime & kMask; };
    std::uint64_t seed = part(2'097'131) << 43 | part(2'097'133) << 22 | part(2'097'143) << 1 | 1;
    // xorshift64* fills the state.
    for (std::uint64_t& word : std::views::reverse(state_)) {
      seed ^= seed >> 12;
      seed ^= seed << 25;
      seed ^= seed >> 27;
      word = seed * 2'685'821'657'736'338'717;
    }
  }

  // From 0 to 1.
  double next() {
    const std::uint64_t previous = state_[at_];
    at_ = (at_ + 1) % state_.size();
    std::uint64_t& word = state_[at_];
    word ^= word << 31;
    word ^= word >> 11 ^ previous ^ previous >> 30;
    return static_cast<double>(word * 1'181'783'497'276'652'981) * 0x1p-64;
  }

 private:
  std::array<std::uint64_t, 16> state_{};
  std::size_t at_ = 0;
};

}  // namespace

std::uint64_t jump_hash(std::uint64_t key, std::uint64_t buckets) {
  KeyFractions fractions(key);
  std::uint64_t bucket = 0;
  for (double next = 0; next < static_cast<double>(buckets);) {
    bucket = static_cast<std::uint64_t>(next);
    next = static_cast<double>(bucket + 1) / fractions.next();
  }
  return bucket;
}

}  // namespace warren::broker
