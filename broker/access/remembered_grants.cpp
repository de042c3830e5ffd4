#include "broker/access/remembered_grants.hpp"

#include <algorithm>

namespace warren::access {

RememberedGrants::Found RememberedGrants::use(const Access& access, Instant now) {
  const auto found = grants_.find(access);
  if (found == grants_.end() || found->second.ends_at <= now) return Found::none;
  Grant& grant = found->second;
  grant.used_at = now;
  if (now < grant.refresh_at) return Found::fresh;
  grant.refresh_at = now + kRefreshRetry_ms;
  return Found::aging;
}

void RememberedGrants::add(const Question& question, Instant now) {
  remove(question);
  bytes_ += question.footprint_bytes();
  while (bytes_ > kBytesMax && !grants_.empty())
    remove(std::ranges::min_element(grants_, {}, [](const auto& entry) { return entry.second.used_at; })->first);
  grants_.emplace(question, Grant{now + kLifetime_ms, now + kRefreshAfter_ms, now});
}

void RememberedGrants::remove(const Question& question) {
  const auto found = grants_.find(question);
  if (found == grants_.end()) return;
  bytes_ -= found->first.footprint_bytes();
  grants_.erase(found);
}

}  // namespace warren::access
