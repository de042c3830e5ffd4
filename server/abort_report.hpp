// Prints a crash report when the process dies of a broken invariant or a memory fault.
#pragma once

namespace warren::server {

// Installs handlers that write the thread's AbortNote and stack trace to standard error on a crash. The process still
// dies by its signal, so it may leave a core dump. Signals that a sanitizer handles are left alone.
void report_aborts();

}  // namespace warren::server
