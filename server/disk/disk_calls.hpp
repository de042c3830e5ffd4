// Tracks the calls in which a shard's thread blocks on the disk.
#pragma once

#include <chrono>
#include <mutex>

namespace warren::server {

// Lets another thread use a shard's state while the shard's thread is blocked on the disk.
class DiskCalls {
 public:
  // Runs a blocking disk call on the shard's thread. `call` must not use state that run_meanwhile() uses.
  template <class Call>
  decltype(auto) run(Call&& call) {
    const Wait wait(*this);
    return call();
  }

  // Called from another thread. If the shard's thread is in a call, runs work(time in the call so far), and keeps the
  // call from returning until `work` is done. Returns false if there is no call.
  template <class Work>
  bool run_meanwhile(Work&& work) {
    const std::unique_lock lock(mutex_, std::try_to_lock);
    if (!lock || !is_waiting_) return false;
    work(std::chrono::duration_cast<std::chrono::milliseconds>(std::chrono::steady_clock::now() - began_at_));
    return true;
  }

 private:
  struct Wait {
    explicit Wait(DiskCalls& of) : calls(of) {
      const std::lock_guard lock(calls.mutex_);
      calls.is_waiting_ = true;
      calls.began_at_ = std::chrono::steady_clock::now();
    }
    Wait(const Wait&) = delete;
    Wait& operator=(const Wait&) = delete;
    ~Wait() {
      const std::lock_guard lock(calls.mutex_);
      calls.is_waiting_ = false;
    }
    DiskCalls& calls;
  };

  std::mutex mutex_;
  bool is_waiting_ = false;
  std::chrono::steady_clock::time_point began_at_;  // when the last call began
};

}  // namespace warren::server
