// Shares the memory for long requests between the connections of a node.
#pragma once

#include <cstddef>

#include "registry/nacos/documents.hpp"

namespace warren::registry::nacos {

// A token may be anywhere in a request, so some requests must be read before their login is known. Connections that
// have not logged in share a small pool of their own.
struct InputBudget {
  std::size_t before_login = 2 * kMessageBytesMax;  // bytes that are left
  std::size_t after_login = 6 * kMessageBytesMax;
};

// One connection's part. Requires: the budget outlives it.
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
  // False: there is no room, and the size stays. Shrinking succeeds.
  [[nodiscard]] bool resize(std::size_t bytes) {
    if (charged_ == 0) pool_ = has_login_ ? &budget_.after_login : &budget_.before_login;
    const std::size_t charge = bytes > kFreeBytes ? bytes - kFreeBytes : 0;
    if (charge > *pool_ + charged_ || charge > kMessageBytesMax) return false;
    *pool_ = *pool_ + charged_ - charge;
    charged_ = charge;
    bytes_ = bytes;
    return true;
  }

 private:
  InputBudget& budget_;
  std::size_t* pool_ = nullptr;  // from which `charged_` was taken
  std::size_t charged_ = 0;
  std::size_t bytes_ = 0;
  bool has_login_ = false;
};

}  // namespace warren::registry::nacos
