#include "server/admin/offload.hpp"

#include <doctest/doctest.h>

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <stdexcept>
#include <string>

#include "server/event_loop.hpp"

namespace warren::server::testing {

TEST_CASE("an exception in a computation reaches its handler instead of the result") {
  for (const bool takes_long : {false, true}) {
    boost::asio::io_context context;
    auto keeps_running = boost::asio::make_work_guard(context);
    std::string outcome;
    const auto finish = [&](std::string_view text) {
      outcome = text;
      keeps_running.reset();
    };
    offload_if(
        takes_long, context.get_executor(), []() -> std::string { throw std::length_error("too large"); },
        [&](const std::string&) { finish("a result"); }, finish);
    context.run();
    CHECK(outcome == "too large");
  }
}

TEST_CASE("the event loop of a thread that serves clients continues after an exception") {
  boost::asio::io_context context;
  bool has_continued = false;
  boost::asio::post(context, [] { throw std::length_error("too large"); });
  boost::asio::post(context, [&] { has_continued = true; });
  run_client_loop(context, "test connection");
  CHECK(has_continued);
}

}  // namespace warren::server::testing
