// Shares the requests in progress, and the memory of their bodies, between the users of an HTTP site.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>

namespace warren::server {

// Administrators and other users have separate pools, and one user gets only part of a pool. So no user can starve
// another, and tenants cannot starve an administrator. A request beyond the limits waits. Not thread-safe.
class HttpQuota {
 public:
  struct Limits {
    std::size_t requests;
    std::uint64_t long_bodies;  // the byte limit, as a multiple of the maximum body size
  };
  static constexpr Limits kOfTenant{8, 1};
  static constexpr Limits kOfAllTenants{40, 3};
  static constexpr Limits kOfAdministrator{16, 3};
  static constexpr Limits kOfAllAdministrators{24, 3};
  // The maximum number of claims per user, counting both granted and waiting claims.
  static constexpr std::size_t kClaimsMax = 64;
  // Bodies up to this size are limited only by the number of requests.
  static constexpr std::uint64_t kShortBodyBytes = 64 << 10;

  using ClaimId = std::uint64_t;
  struct Claim {
    std::string user;
    bool is_administrator = false;
    std::uint64_t body_bytes = 0;
    // Called when the claim is granted, and then reset to null. It must not call the HttpQuota.
    std::function<void()> on_granted = nullptr;
  };

  struct Counts {
    std::uint64_t waiting = 0;
    std::uint64_t rejected = 0;  // claims that were not added, or were removed while they waited
  };

  // `body_bytes_max`: the largest body that a claim may ask for.
  explicit HttpQuota(std::uint64_t body_bytes_max) : body_bytes_max_(body_bytes_max) {}

  // Adds a request's claim on the quota, and returns its id. The claim is granted at once, or when other claims have
  // ended. Returns 0 if the user has too many claims.
  ClaimId add(Claim claim);
  // Reduces a claim whose request body turned out shorter than claimed. Both shrink() and remove() ignore unknown ids.
  void shrink(ClaimId id, std::uint64_t body_bytes);
  void remove(ClaimId id);
  // Returns the numbers of waiting and rejected claims. Callable from any thread.
  Counts counts() const { return {waiting_, rejected_}; }

 private:
  bool fits(const Claim& claim) const;
  void grant_if_fits(Claim& claim);
  void grant_waiting();

  const std::uint64_t body_bytes_max_;
  ClaimId last_id_ = 0;
  std::map<ClaimId, Claim> claims_;         // granted and waiting claims, in arrival order
  std::atomic<std::uint64_t> waiting_ = 0;  // the number of claims that are not granted yet
  std::atomic<std::uint64_t> rejected_ = 0;
};

}  // namespace warren::server
