// Runs long computations on other threads, so that an event loop keeps serving its clients.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

namespace warren::server {

// Calls compute() on another thread, which also destroys it, and after that then() on the executor. Each io_context
// starts its own threads when it first needs them; when it is destroyed it waits for running calls, and drops the rest.
// Requires: the executor is that of an io_context, and compute() uses nothing that its thread may change meanwhile.
void offload(const boost::asio::any_io_executor& executor, std::function<void()> compute, std::function<void()> then);

// Calls then(compute()): as offload() does if `takes_long`, otherwise at once.
template <class Compute, class Then>
void offload_if(bool takes_long, const boost::asio::any_io_executor& executor, Compute compute, Then then) {
  if (!takes_long) return then(compute());
  const auto value = std::make_shared<std::optional<decltype(compute())>>();
  offload(
      executor, [value, compute = std::move(compute)]() mutable { value->emplace(compute()); },
      [value, then = std::move(then)]() mutable { then(std::move(**value)); });
}

}  // namespace warren::server
