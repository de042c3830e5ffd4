// The log of the node, for operators.
#pragma once

#include "base/log_line.hpp"

namespace warren::server {

class LogWriter;

// Passes the line to the log writer. If no writer is registered, writes the line to standard error at once. Callable
// from any thread.
void log(LogLine line);

// Waits until all lines are written. Must be called before the process ends without destructors.
void flush_log();

// Called by the log writer to register itself, and with null to unregister. Requires: no other thread logs while the
// writer is being destroyed.
void set_log_writer(LogWriter* writer);

}  // namespace warren::server
