// Slows down password guessing, per source address.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <unordered_map>

#include "base/time.hpp"

namespace warren::access {

// Counts failed logins per address and user against allowances that refill over time. Successful logins cost nothing.
// Clients behind a proxy share an address, so a correct password must still work while others are wrong. After a few
// failures, logins are therefore only delayed, correct and wrong ones alike, so that the timing reveals nothing. A user
// is blocked only by a flood of guesses that wait for their results. Requires: `now` never decreases.
class LoginThrottle {
 public:
  // The number of failures allowed in a burst, and the time after which one more is allowed.
  static constexpr std::int64_t kFailuresPerUser = 20;
  static constexpr std::int64_t kRestorePerUser_ms = 1000;
  static constexpr std::int64_t kFailuresPerAddress = 200;
  static constexpr std::int64_t kRestorePerAddress_ms = 100;
  static constexpr std::int64_t kFailuresBeforeBlock = 1000;
  static constexpr std::int64_t kRestoreOfBlock_ms = 10;
  static constexpr std::int64_t kDelay_ms = 1000;
  // The maximum number of tracked allowances. At this limit, refilled allowances are dropped, or else an arbitrary one.
  static constexpr std::size_t kAllowancesMax = 10'000;

  // The user name to throttle, or nullopt to throttle only by address; see throttled_name().
  using User = std::optional<std::string_view>;

  // Whether the client must wait for kDelay_ms before it learns the result of its login.
  bool delays(std::string_view address, User user, Instant now) const;
  // Whether the login must be refused even if its password is correct.
  bool blocks(std::string_view address, User user, Instant now) const;
  // Records a failed login. Returns true if this failure is the one that starts the delays.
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

  // The time at which each allowance is full again, keyed by a hash of its kind, address and user.
  std::unordered_map<std::uint64_t, Instant> full_at_ms_;
};

}  // namespace warren::access
