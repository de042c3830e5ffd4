// Shares the requests in progress, and the memory of their bodies, between the users of an HTTP site.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>

namespace warren::server {

// Administrators and other users have a pool each, and one user gets only a part of its pool. So no user can shut out
// another one, and no number of tenants an administrator. A request beyond the limits waits. Not thread-safe.
class HttpQuota {
 public:
  struct Limits {
    std::size_t requests;
    std::uint64_t long_bodies;  // bytes, in bodies of the greatest length
  };
  static constexpr Limits kOfTenant{8, 1};
  static constexpr Limits kOfAllTenants{40, 3};
  static constexpr Limits kOfAdministrator{16, 3};
  static constexpr Limits kOfAllAdministrators{24, 3};
  // Limits the granted and the waiting claims of one user.
  static constexpr std::size_t kClaimsMax = 64;
  // Shorter bodies are bounded by the number of requests.
  static constexpr std::uint64_t kShortBodyBytes = 64 << 10;

  using ClaimId = std::uint64_t;
  struct Claim {
    std::string user;
    bool is_administrator = false;
    std::uint64_t body_bytes = 0;
    std::function<void()> on_granted = nullptr;  // must not call this object; null: it was called
  };

  struct Counts {
    std::uint64_t waiting = 0;
    std::uint64_t rejected = 0;  // claims that were not added, or were removed while they waited
  };

  // `body_bytes_max`: no claim is greater.
  explicit HttpQuota(std::uint64_t body_bytes_max) : body_bytes_max_(body_bytes_max) {}

  // Grants the claim at once, or when others have ended. Returns 0 if the user has too many.
  ClaimId add(Claim claim);
  // The body has turned out to be shorter than claimed. Both ignore unknown ids.
  void shrink(ClaimId id, std::uint64_t body_bytes);
  void remove(ClaimId id);
  // Callable from any thread.
  Counts counts() const { return {waiting_, rejected_}; }

 private:
  bool fits(const Claim& claim) const;
  void grant_if_fits(Claim& claim);
  void grant_waiting();

  const std::uint64_t body_bytes_max_;
  ClaimId last_id_ = 0;
  std::map<ClaimId, Claim> claims_;         // in the order of their arrival
  std::atomic<std::uint64_t> waiting_ = 0;  // the claims with on_granted
  std::atomic<std::uint64_t> rejected_ = 0;
};

}  // namespace warren::server
