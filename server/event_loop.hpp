// The event loops of the node's threads.
#pragma once

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <chrono>
#include <string_view>

namespace warren::server {

// Decides whether an idle thread polls before it sleeps. Each fruitless poll doubles the pause until the next one.
class PollBackoff {
 public:
  // Returns whether to poll before sleeping. Call it once per event.
  bool should_poll() { return events_left_ == 0 || (--events_left_, false); }
  void on_poll(bool found_event) {
    pause_ = found_event ? pause_ * 3 / 4 : std::min(pause_ * 2 + 1, kPauseMax);
    if (!found_event) events_left_ = pause_;
  }

 private:
  static constexpr unsigned kPauseMax = 256;

  unsigned pause_ = 0;  // how many events to handle without polling after a poll that found nothing
  unsigned events_left_ = 0;
};

// Like context.run(). While events follow each other within `poll_time`, the thread polls instead of sleeping, because
// waking it takes longer than a request (decision 1).
void run_event_loop(boost::asio::io_context& context, std::chrono::microseconds poll_time);

// Like context.run(), for a thread that only serves clients and owns no queues or definitions. It is the last line of
// defense: an exception that no guard has caught is logged, and the loop continues. The affected connection ends when
// its last owner releases it or it times out. `connection` names such connections in the log.
void run_client_loop(boost::asio::io_context& context, std::string_view connection);

}  // namespace warren::server
