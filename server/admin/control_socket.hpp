// Serves operators on a Unix socket of the node's machine: one request and one response per line.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>

#include "manage/protocol/request.hpp"

namespace warren::server {

// Receives the result of a request. Callable from any thread. Only the first call has an effect.
using ResultHandler = std::function<void(manage::AdminResult)>;
using RequestHandler = std::function<void(manage::OperationRequest, ResultHandler)>;

// Runs on the context's thread. Requests of one client run one after another, those of several clients concurrently.
// The socket and the pid file beside it exist as long as this object; only their owner can use the socket.
class ControlSocket {
 public:
  ControlSocket(boost::asio::io_context& context, RequestHandler on_request);
  ~ControlSocket();
  ControlSocket(const ControlSocket&) = delete;
  ControlSocket& operator=(const ControlSocket&) = delete;

  // Opens NODE.sock in the directory and replaces the socket of a process that has ended. Returns an error message, or
  // an empty string on success.
  std::string open(const std::string& directory, const std::string& node);
  // Accepts no new clients; pending requests still get their responses. The pid file stays until the process ends.
  void close();
  // Makes the destructor keep the pid file, because the process restarts with the same pid.
  void keep_pid_file() { keep_pid_file_ = true; }

  const std::string& path() const { return path_; }
  std::size_t client_count() const { return *client_count_; }

 private:
  std::string listen(const std::string& path);
  void accept();

  boost::asio::io_context& context_;
  RequestHandler on_request_;
  boost::asio::local::stream_protocol::acceptor acceptor_;
  boost::asio::steady_timer retry_timer_;
  std::shared_ptr<std::size_t> client_count_;
  std::shared_ptr<bool> alive_;  // false after destruction: late handlers must not touch this object
  std::string path_;             // the socket's path; empty while it is not open
  bool keep_pid_file_ = false;
  std::string pid_path_;  // the pid file's path; empty if the socket was never opened
};

}  // namespace warren::server
