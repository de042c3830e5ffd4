// Runs the event loop of a shard's thread.
#pragma once

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <chrono>

namespace warren::server {

// Decides when a thread without work polls before it sleeps. Each poll in vain doubles the pause until the next one.
class PollBackoff {
 public:
  // Call once per event.
  bool should_poll() { return events_left_ == 0 || (--events_left_, false); }
  void on_poll(bool found_event) {
    pause_ = found_event ? pause_ * 3 / 4 : std::min(pause_ * 2 + 1, kPauseMax);
    if (!found_event) events_left_ = pause_;
  }

 private:
  static constexpr unsigned kPauseMax = 256;

  unsigned pause_ = 0;  // in events
  unsigned events_left_ = 0;
};

// Like context.run(). While events follow each other within `poll_time`, the thread polls instead of sleeping, because
// waking it takes longer than a request (decision 47).
void run_event_loop(boost::asio::io_context& context, std::chrono::microseconds poll_time);

}  // namespace warren::server
