#include "server/http/http_quota.hpp"

#include <algorithm>
#include <utility>

namespace warren::server {
namespace {

struct QuotaUsage {
  std::size_t requests = 0;
  std::uint64_t body_bytes = 0;

  void add(const HttpQuota::Claim& claim) {
    ++requests;
    if (claim.body_bytes > HttpQuota::kShortBodyBytes) body_bytes += claim.body_bytes;
  }
  bool is_within(const HttpQuota::Limits& limits, std::uint64_t body_bytes_max) const {
    return requests <= limits.requests && body_bytes <= limits.long_bodies * body_bytes_max;
  }
};

}  // namespace

HttpQuota::ClaimId HttpQuota::add(Claim claim) {
  const auto is_of_user = [&claim](const auto& entry) { return entry.second.user == claim.user; };
  if (static_cast<std::size_t>(std::ranges::count_if(claims_, is_of_user)) >= kClaimsMax) {
    ++rejected_;
    return 0;
  }
  ++waiting_;
  grant_if_fits(claims_[++last_id_] = std::move(claim));
  return last_id_;
}

void HttpQuota::shrink(ClaimId id, std::uint64_t body_bytes) {
  const auto found = claims_.find(id);
  if (found == claims_.end() || found->second.body_bytes <= body_bytes) return;
  found->second.body_bytes = body_bytes;
  grant_waiting();
}

void HttpQuota::remove(ClaimId id) {
  const auto removed = claims_.extract(id);
  if (!removed) return;
  if (!removed.mapped().on_granted) return grant_waiting();
  --waiting_;
  ++rejected_;
}

bool HttpQuota::fits(const Claim& claim) const {
  QuotaUsage of_user;
  of_user.add(claim);
  QuotaUsage of_pool = of_user;
  for (const auto& [id, other] : claims_) {
    if (other.on_granted || other.is_administrator != claim.is_administrator) continue;
    of_pool.add(other);
    if (other.user == claim.user) of_user.add(other);
  }
  return of_user.is_within(claim.is_administrator ? kOfAdministrator : kOfTenant, body_bytes_max_) &&
         of_pool.is_within(claim.is_administrator ? kOfAllAdministrators : kOfAllTenants, body_bytes_max_);
}

void HttpQuota::grant_if_fits(Claim& claim) {
  if (!claim.on_granted || !fits(claim)) return;
  --waiting_;
  std::exchange(claim.on_granted, nullptr)();
}

void HttpQuota::grant_waiting() {
  for (auto& [id, claim] : claims_) grant_if_fits(claim);
}

}  // namespace warren::server
