// Confines an exception to the connection that caused it.
//
// Warren's own errors are values, but libraries throw, for example when a field exceeds one of their limits. A guard
// belongs only around work whose half-finished state ends with the connection. Code that changes queues, the catalog or
// the disk has no guard, because continuing after a partial change could lose messages.
#pragma once

#include <exception>
#include <string>
#include <string_view>

#include "base/log_line.hpp"

namespace warren {

// Returns the exception's message, shortened and with control characters replaced, because it may quote a client.
std::string describe_exception(const std::exception& exception);

// Returns the log line for a connection that was closed after an exception. `connection` names it, for example "HTTP
// connection from 192.0.2.1".
LogLine closed_after_exception(std::string_view connection, std::string_view description);

// Calls work(). If that throws, calls on_exception(description), which must end the connection and log the description.
template <class Work, class OnException>
void guard_exceptions(Work&& work, OnException&& on_exception) {
  try {
    work();
  } catch (const std::exception& exception) { on_exception(describe_exception(exception)); }
}

}  // namespace warren
