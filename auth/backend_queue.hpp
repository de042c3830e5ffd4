// Queues the requests for one auth backend, and tracks those that the backend is working on.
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
  std::function<void(access::BackendReplyPtr)> on_reply;  // receives the reply; must not call the BackendQueue
  std::function<bool()> has_left = nullptr;  // returns true if the sender no longer needs a reply; may be null
};

// Schedules the requests for one auth backend. Identical requests are merged into one job. Jobs are scheduled
// round-robin by source: the client address for logins, and the user for other requests. One source gets at most half
// of the running jobs, so a source whose requests hang does not delay the others. Requires: `now` never decreases, and
// each started job is finished within the timeout.
class BackendQueue {
 public:
  static constexpr std::size_t kWaitingBytesMax = 16 << 20;
  static constexpr std::size_t kAskersPerJobMax = 1024;
  // A login that has waited this long gets the reply `overdue`, which leaves time to try another backend before the
  // client's handshake times out.
  static constexpr Instant kOverdueAfter_ms = 2000;

  struct Limits {
    std::size_t running_max = 1;
    Instant timeout_ms = 0;  // a job that has waited for this time fails without being started
  };
  struct Job {
    const RequestKey key;
    const access::BackendRequest request;
    const Instant asked_at;
    std::vector<Asker> askers = {};  // the senders that wait for the reply; empty once the job has ended
    bool is_overdue = false;
  };
  using JobPtr = std::shared_ptr<Job>;

  explicit BackendQueue(Limits limits) : limits_(limits) {}

  // Queues a request. If `is_backend_down`, a login is reported as overdue immediately; the backend is still asked, so
  // that its recovery is noticed.
  void add(const RequestKey& key, access::BackendRequest request, Asker asker, bool is_backend_down, Instant now);
  // Returns the next job for the backend, or null if none is waiting or too many are running.
  JobPtr start_next(Instant now);
  // Passes the backend's reply to the job's askers. Requires: start_next() has returned the job.
  void finish(Job& job, const access::BackendReplyPtr& reply);
  // Reports the logins that have become overdue. Call it at deadline().
  void tick(Instant now);

  Instant deadline() const { return patient_.empty() ? kNever : patient_.front().overdue_at; }
  // The number of waiting and running jobs.
  std::size_t size() const { return waiting_.size() + running_; }
  // The number of jobs that were never started, because the queue was full or they timed out while waiting.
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
  std::map<RequestKey, Job*> joinable_;  // the newest unfinished job for each key
  std::deque<Patience> patient_;         // logins that are not overdue yet, the oldest first
  std::size_t running_ = 0;
  // Running jobs per source; the counts add up to `running_` and are never zero.
  std::map<std::string, std::size_t> running_by_source_;
  std::uint64_t dropped_ = 0;
};

}  // namespace warren::auth
