// Computes slow password hashes on a thread of its own, so that no shard waits for them.
#pragma once

#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <thread>

#include "base/fair_queue.hpp"
#include "base/secret.hpp"
#include "broker/definitions/commands.hpp"

namespace warren::server {

// Returns the command's password hash if it is a fast hash, otherwise null.
std::string* fast_hash_in(broker::Command& command);
// Returns a slow hash with a random salt. This is expensive. Requires: is_fast_hash().
std::string new_slow_hash(const std::string& fast_hash);

// Computes slow password hashes, serving the job sources (client address and user) round-robin. When too many jobs are
// pending, the source with the most jobs loses its newest one. A password that has matched is cached as a fast hash, so
// later checks against the same slow hash are cheap.
//
// Thread-safe. Each handler is called once, on any thread, unless this object is destroyed first. It receives nullopt
// if its job was dropped. The thread starts with the first job.
class PasswordHasher {
 public:
  static constexpr std::size_t kPendingMax = 1024;
  static constexpr std::size_t kRememberedMax = 10'000;

  struct Check {
    std::string source;  // the client's address and user
    std::string hash;
    Secret password;
    std::function<bool()> is_abandoned = nullptr;  // whether the client has left; called on the hasher's thread
  };
  using CheckHandler = std::function<void(std::optional<bool> matches)>;

  PasswordHasher() = default;
  // Waits for the hash that is being computed, but not for queued jobs.
  ~PasswordHasher();
  PasswordHasher(const PasswordHasher&) = delete;
  PasswordHasher& operator=(const PasswordHasher&) = delete;

  void check(Check check, CheckHandler done);
  // Computes new_slow_hash() on the hasher's thread, and passes the result to `done`; nullopt if the job was dropped.
  void make_slow(std::string fast_hash, std::function<void(std::optional<std::string>)> done);

  struct Counts {
    std::uint64_t waiting = 0;  // queued jobs, excluding the one in progress
    std::uint64_t dropped = 0;  // jobs dropped because too many were waiting
  };
  Counts counts() const;

 private:
  using Job = std::function<void(bool is_dropped)>;

  void add(const std::string& source, Job job);
  void run();
  // Returns whether the password matches, or nullopt if no password is cached for this hash.
  std::optional<bool> cached_match(const Check& check);
  std::optional<bool> compute(const Check& check);

  mutable std::mutex mutex_;
  std::condition_variable wake_;
  FairQueue<Job> jobs_{kPendingMax};
  // Maps each slow hash to a fast hash of the password that matched it.
  std::map<std::string, std::string> remembered_;
  std::uint64_t dropped_ = 0;
  bool is_stopping_ = false;
  std::thread thread_;
};

}  // namespace warren::server
