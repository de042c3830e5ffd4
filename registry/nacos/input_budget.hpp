// Divides the memory for large requests among the registry connections of a node.
#pragma once

#include <algorithm>
#include <cstddef>

#include "registry/nacos/documents.hpp"

namespace warren::registry::nacos {

// The token may be anywhere in a request, so some requests must be read before the client is authenticated.
// Unauthenticated connections therefore share a separate, small pool.
struct InputBudget {
  static constexpr std::size_t kBeforeLoginBytes = 2 * kMessageBytesMax;
  static constexpr std::size_t kAfterLoginBytes = 6 * kMessageBytesMax;

  std::size_t before_login = kBeforeLoginBytes;  // bytes still available in each pool
  std::size_t after_login = kAfterLoginBytes;
};

// The memory that a call needs in addition to its strings. A short request can contain many empty records.
inline std::size_t record_bytes(const Call& call) {
  constexpr std::size_t kRecordBytes = 256;
  std::size_t bytes = 0;
  if (const auto* listen = std::get_if<Listen>(&call)) bytes = listen->values.size() * kRecordBytes;
  if (const auto* added = std::get_if<Register>(&call))
    for (const Instance& instance : added->registration.instances)
      bytes += sizeof instance + instance.metadata.size() * sizeof(Label);
  return bytes;
}

// One connection's share of the InputBudget. Requires: the budget outlives this object.
class InputShare {
 public:
  static constexpr std::size_t kFreeBytes = 32 << 10;

  explicit InputShare(InputBudget& budget) : budget_(budget) {}
  ~InputShare() { (void)resize(0); }
  InputShare(const InputShare&) = delete;
  InputShare& operator=(const InputShare&) = delete;

  void on_login() { has_login_ = true; }
  bool has_login() const { return has_login_; }
  std::size_t size() const { return bytes_; }
  // Sets the size of this share. Returns false, and changes nothing, if there is no room. Shrinking always succeeds.
  [[nodiscard]] bool resize(std::size_t bytes) {
    if (charged_ == 0) held_since_ = kNever;
    if (charged_ == 0) pool_ = has_login_ ? &budget_.after_login : &budget_.before_login;
    const std::size_t charge = bytes > kFreeBytes ? bytes - kFreeBytes : 0;
    if (charge > *pool_ + charged_ || charge > kMessageBytesMax + kMessageBytesMax / 2) return false;
    *pool_ = *pool_ + charged_ - charge;
    charged_ = charge;
    bytes_ = bytes;
    return true;
  }
  // Must be called about once a second. Returns whether the connection must be closed, because it has held memory for
  // too long while its pool is running low.
  bool is_overdue(Instant now) {
    constexpr Instant kScarceHeld_ms = 1500;
    if (charged_ == 0) return false;
    held_since_ = std::min(held_since_, now);
    const std::size_t all =
        pool_ == &budget_.after_login ? InputBudget::kAfterLoginBytes : InputBudget::kBeforeLoginBytes;
    return *pool_ < all / 3 && now - held_since_ > kScarceHeld_ms;
  }

 private:
  InputBudget& budget_;
  std::size_t* pool_ = nullptr;  // the pool from which `charged_` was taken
  std::size_t charged_ = 0;
  std::size_t bytes_ = 0;
  // When is_overdue() first saw the current charge; reset after `charged_` drops to zero.
  Instant held_since_ = kNever;
  bool has_login_ = false;
};

}  // namespace warren::registry::nacos
