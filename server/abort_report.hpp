// The last words of a process that ends by a broken invariant or a fault of memory.
#pragma once

namespace warren::server {

// From now on such an end writes the thread's AbortNote and its stack trace to standard error. The process still ends
// by its signal, so it may leave a core dump. Signals that a sanitizer handles stay as they are.
void report_aborts();

}  // namespace warren::server
