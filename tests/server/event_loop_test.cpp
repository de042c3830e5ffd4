#include "server/event_loop.hpp"

#include <doctest/doctest.h>

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/post.hpp>
#include <thread>

namespace warren::event_loop_test {

using namespace warren::server;

TEST_CASE("a thread hardly polls while events are far apart, and always once they are close again") {
  PollBackoff backoff;
  const auto polls_in_1000_events = [&](bool is_close) {
    int polls = 0;
    for (int i = 0; i < 1000; ++i)
      if (backoff.should_poll()) ++polls, backoff.on_poll(is_close);
    return polls;
  };
  CHECK(polls_in_1000_events(false) < 15);
  CHECK(polls_in_1000_events(true) > 700);
  CHECK(polls_in_1000_events(true) == 1000);
}

TEST_CASE("the loop runs handlers of other threads until it is stopped, with and without polling") {
  for (const int poll_us : {0, 100}) {
    boost::asio::io_context io(1);
    const auto work = boost::asio::make_work_guard(io);
    int handled = 0;
    std::thread loop([&] { run_event_loop(io, std::chrono::microseconds(poll_us)); });
    for (int i = 0; i < 1000; ++i) boost::asio::post(io, [&] { ++handled; });
    boost::asio::post(io, [&] { io.stop(); });
    loop.join();
    CHECK(handled == 1000);
  }
}

}  // namespace warren::event_loop_test
