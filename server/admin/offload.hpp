// Runs long computations on other threads, so that an event loop keeps serving its clients.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>

#include "base/exception_guard.hpp"

namespace warren::server {

// Receives an exception's description, and must fail the request or connection that the computation was for.
using ExceptionHandler = std::function<void(std::string_view description)>;

// Calls compute() on another thread, which also destroys it, and after that then() on the executor. If compute()
// throws, on_exception() is called there instead. Each io_context starts its own threads when it first needs them; when
// it is destroyed it waits for running calls, and drops the rest. Requires: the executor is that of an io_context, and
// compute() uses nothing that its thread may change meanwhile.
void offload(const boost::asio::any_io_executor& executor, std::function<void()> compute, std::function<void()> then,
             ExceptionHandler on_exception);

// Calls then(compute()), or on_exception() if compute() throws. If `takes_long`, compute() runs on another thread as in
// offload(); otherwise everything runs at once.
template <class Compute, class Then>
void offload_if(bool takes_long, const boost::asio::any_io_executor& executor, Compute compute, Then then,
                ExceptionHandler on_exception) {
  using Value = std::optional<decltype(compute())>;
  if (!takes_long) {
    Value value;
    guard_exceptions([&] { value.emplace(compute()); }, on_exception);
    if (value) then(*std::move(value));
    return;
  }
  const auto value = std::make_shared<Value>();
  offload(
      executor, [value, compute = std::move(compute)]() mutable { value->emplace(compute()); },
      [value, then = std::move(then)]() mutable { then(std::move(**value)); }, std::move(on_exception));
}

}  // namespace warren::server
