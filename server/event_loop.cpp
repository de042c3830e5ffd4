#include "server/event_loop.hpp"

#include "base/exception_guard.hpp"
#include "server/log.hpp"

namespace warren::server {
namespace {

// Returns whether an event came.
bool poll_for(boost::asio::io_context& context, std::chrono::microseconds time) {
  for (const auto end = std::chrono::steady_clock::now() + time; std::chrono::steady_clock::now() < end;)
    if (context.poll_one() != 0) return true;
  return false;
}

}  // namespace

void run_event_loop(boost::asio::io_context& context, std::chrono::microseconds poll_time) {
  PollBackoff backoff;
  while (!context.stopped()) {
    if (!backoff.should_poll())
      context.run_one();
    else if (context.poll_one() == 0)
      backoff.on_poll(poll_for(context, poll_time));
  }
}

void run_client_loop(boost::asio::io_context& context, std::string_view connection) {
  while (!context.stopped())
    guard_exceptions([&] { context.run(); },
                     [&](std::string_view description) { log(closed_after_exception(connection, description)); });
}

}  // namespace warren::server
