// Slows down password guessing, per source address.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <unordered_map>

#include "base/time.hpp"

namespace warren::access {

// Every failed login uses up a part of the allowances of its address and user, which refill with time. Successful
// logins use up nothing. Clients behind one proxy share an address, so a right password must get in beside wrong ones:
// after a few failures logins are only delayed, right and wrong ones alike, so that a guess takes as long either way.
// Only a flood of guesses that wait for their results blocks a user. Requires: `now` never decreases.
class LoginThrottle {
 public:
  // Failures allowed at once, and the time that restores one of them.
  static constexpr std::int64_t kFailuresPerUser = 20;
  static constexpr std::int64_t kRestorePerUser_ms = 1000;
  static constexpr std::int64_t kFailuresPerAddress = 200;
  static constexpr std::int64_t kRestorePerAddress_ms = 100;
  static constexpr std::int64_t kFailuresBeforeBlock = 1000;
  static constexpr std::int64_t kRestoreOfBlock_ms = 10;
  static constexpr std::int64_t kDelay_ms = 1000;
  // Maximum number of stored allowances. Beyond it, others are dropped.
  static constexpr std::size_t kAllowancesMax = 10'000;

  // None: only the address counts; see throttled_name().
  using User = std::optional<std::string_view>;

  // Whether the client must wait for kDelay_ms before it learns the result of its login.
  bool delays(std::string_view address, User user, Instant now) const;
  // Whether the login is refused, whatever its password is.
  bool blocks(std::string_view address, User user, Instant now) const;
  // Returns whether logins are delayed from this failure on.
  bool record_failure(std::string_view address, User user, Instant now);

  std::size_t size() const { return full_at_ms_.size(); }

 private:
  struct Allowance {
    std::int64_t failures;
    std::int64_t restore_ms;

    bool exhausted(Instant full_at, Instant now) const { return full_at - now > (failures - 1) * restore_ms; }
  };
  static constexpr Allowance kUserAllowance{kFailuresPerUser, kRestorePerUser_ms};
  static constexpr Allowance kAddressAllowance{kFailuresPerAddress, kRestorePerAddress_ms};
  static constexpr Allowance kBlockAllowance{kFailuresBeforeBlock, kRestoreOfBlock_ms};

  Instant full_at(std::uint64_t key, Instant now) const;
  bool consume(std::uint64_t key, const Allowance& allowance, Instant now);
  void evict(Instant now);

  // When the allowance is full again, by a hash of the allowance's kind, address and user.
  std::unordered_map<std::uint64_t, Instant> full_at_ms_;
};

}  // namespace warren::access
