// SIGTERM, SIGINT and SIGHUP. The process blocks them, so the kernel keeps each one until a reader takes it. None is
// lost while no reader exists, as between the end of one Server and the start of the next one.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <functional>
#include <initializer_list>

namespace warren::server {

// Blocks SIGTERM, SIGINT and SIGHUP permanently. Requires: the process has only one thread; later threads inherit the
// signal mask.
void block_signals();

// Receives the blocked signals while its context runs. Requires: the context does not run after this object is
// destroyed.
class SignalReader {
 public:
  // `on_signal` is called on the context's thread. Throws std::system_error if there is no free file descriptor.
  SignalReader(boost::asio::io_context& context, std::initializer_list<int> signals,
               std::function<void(int signal)> on_signal);

 private:
  void await_signals();

  boost::asio::posix::stream_descriptor descriptor_;
  const std::function<void(int)> on_signal_;
};

}  // namespace warren::server
