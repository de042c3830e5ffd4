#include "broker/access/login_throttle.hpp"

#include <algorithm>

#include "base/table_hash.hpp"

namespace warren::access {
namespace {

std::uint64_t key_of(std::string_view address) { return table_hash(address); }

std::uint64_t key_of(std::string_view address, std::string_view user) { return table_hash(user, key_of(address)); }

std::uint64_t block_key_of(std::string_view address, std::string_view user) { return ~key_of(address, user); }

}  // namespace

bool LoginThrottle::delays(std::string_view address, User user, Instant now) const {
  return (user && kUserAllowance.exhausted(full_at(key_of(address, *user), now), now)) ||
         kAddressAllowance.exhausted(full_at(key_of(address), now), now);
}

bool LoginThrottle::blocks(std::string_view address, User user, Instant now) const {
  return user && kBlockAllowance.exhausted(full_at(block_key_of(address, *user), now), now);
}

bool LoginThrottle::record_failure(std::string_view address, User user, Instant now) {
  if (user) consume(block_key_of(address, *user), kBlockAllowance, now);
  const bool of_user = user && consume(key_of(address, *user), kUserAllowance, now);
  const bool of_address = consume(key_of(address), kAddressAllowance, now);
  return of_user || of_address;
}

Instant LoginThrottle::full_at(std::uint64_t key, Instant now) const {
  const auto found = full_at_ms_.find(key);
  return found == full_at_ms_.end() ? now : std::max(found->second, now);
}

bool LoginThrottle::consume(std::uint64_t key, const Allowance& allowance, Instant now) {
  const Instant before = full_at(key, now);
  if (full_at_ms_.size() >= kAllowancesMax && !full_at_ms_.contains(key)) evict(now);
  // Failures beyond the allowance count too, so that delays do not end between two rounds of guesses.
  const Instant latest = now + 2 * allowance.failures * allowance.restore_ms;
  full_at_ms_[key] = std::min(before + allowance.restore_ms, latest);
  return !allowance.exhausted(before, now) && allowance.exhausted(before + allowance.restore_ms, now);
}

// Drops allowances that are full again, or an arbitrary one if there is none, so memory stays bounded.
void LoginThrottle::evict(Instant now) {
  std::erase_if(full_at_ms_, [now](const auto& entry) { return entry.second <= now; });
  if (full_at_ms_.size() >= kAllowancesMax) full_at_ms_.erase(full_at_ms_.begin());
}

}  // namespace warren::access
