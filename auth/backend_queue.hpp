// The requests that wait for one backend, and those that it is working on.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "auth/request_key.hpp"
#include "base/fair_queue.hpp"
#include "base/time.hpp"
#include "broker/access/backend_request.hpp"

namespace warren::auth {

// The sender of a request.
struct Asker {
  std::function<void(access::BackendReplyPtr)> on_reply;  // must not call the queue
  std::function<bool()> has_left = nullptr;               // then it needs no reply; null: it stays
};

// Equal requests are asked once. Logins take turns by their address, and other requests by their user. Each of these
// sources gets at most half of the running jobs, so one whose requests hang delays no other. Requires: `now` never
// decreases, and each job that was started is finished within the timeout.
class BackendQueue {
 public:
  static constexpr std::size_t kWaitingBytesMax = 16 << 20;
  static constexpr std::size_t kAskersPerJobMax = 1024;
  // Then a login gets the reply `overdue`. It leaves time for another backend within the handshake of a client.
  static constexpr Instant kOverdueAfter_ms = 2000;

  struct Limits {
    std::size_t running_max = 1;
    Instant timeout_ms = 0;  // a job that has waited for this time fails without being started
  };
  struct Job {
    const RequestKey key;
    const access::BackendRequest request;
    const Instant asked_at;
    std::vector<Asker> askers = {};  // empty when it has ended
    bool is_overdue = false;
  };
  using JobPtr = std::shared_ptr<Job>;

  explicit BackendQueue(Limits limits) : limits_(limits) {}

  // `is_backend_down`: a login is overdue at once. The backend is asked all the same, so that its return is noticed.
  void add(const RequestKey& key, access::BackendRequest request, Asker asker, bool is_backend_down, Instant now);
  // Returns a job for the backend; null: there is none, or too many are running.
  JobPtr start_next(Instant now);
  // Requires: start_next() has returned the job.
  void finish(Job& job, const access::BackendReplyPtr& reply);
  // Call it at deadline().
  void tick(Instant now);

  Instant deadline() const { return patient_.empty() ? kNever : patient_.front().overdue_at; }
  // Running jobs too.
  std::size_t size() const { return waiting_.size() + running_; }
  // Jobs that were never started, because too many were waiting, or for too long.
  std::uint64_t dropped() const { return dropped_; }

 private:
  struct Patience {
    std::weak_ptr<Job> job;
    Instant overdue_at;
  };

  void end(Job& job, const access::BackendReplyPtr& reply);
  void drop(Job& job, access::BackendReply reply);

  const Limits limits_;
  FairQueue<JobPtr> waiting_{kWaitingBytesMax};
  std::map<RequestKey, Job*> joinable_;  // the newest job of each key, until it ends
  std::deque<Patience> patient_;         // logins that are not overdue yet, the oldest first
  std::size_t running_ = 0;
  std::map<std::string, std::size_t> running_by_source_;  // their sum is `running_`; none is zero
  std::uint64_t dropped_ = 0;
};

}  // namespace warren::auth
