#include "server/admin/control_connection.hpp"

#include <fmt/core.h>

#include <atomic>
#include <boost/asio/buffer.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/read_until.hpp>
#include <boost/asio/write.hpp>
#include <utility>

#include "manage/protocol/limits.hpp"
#include "server/admin/offload.hpp"
#include "server/admin/request_failure.hpp"

namespace warren::server {

namespace asio = boost::asio;
using boost::system::error_code;

ControlConnection::ControlConnection(asio::local::stream_protocol::socket socket, RequestHandler on_request,
                                     std::shared_ptr<std::size_t> clients)
    : socket_(std::move(socket)),
      idle_timer_(socket_.get_executor()),
      on_request_(std::move(on_request)),
      client_count_(std::move(clients)) {
  ++*client_count_;
}

ControlConnection::~ControlConnection() { --*client_count_; }

void ControlConnection::read() {
  start_idle_timer();
  read_line(manage::limits::kRequestBytesMax);
}

void ControlConnection::read_line(std::size_t bytes_max) {
  asio::async_read_until(
      socket_, asio::dynamic_buffer(input_, bytes_max + 1), '\n',
      [self = shared_from_this(), bytes_max](error_code error, std::size_t bytes) {
        // The start of the line shows whether it may be longer.
        const std::size_t allowed = manage::request_bytes_max(self->input_);
        if (error == asio::error::not_found && allowed > bytes_max) return self->read_line(allowed);
        self->idle_timer_.cancel();
        if (error == asio::error::not_found)
          return self->send_result(
              manage::AdminError{
                  fmt::format("the request is too long: the limit is {} bytes", bytes_max), manage::kUsage, {}, {}},
              true);
        if (error) return;
        const std::string line = self->input_.substr(0, bytes - 1);
        self->input_.erase(0, bytes);
        guard_exceptions(
            [&] { self->on_request_line(line); },
            [&](std::string_view description) { self->send_result(failure_by_exception(description), true); });
      });
}

void ControlConnection::on_request_line(std::string_view line) {
  auto request = manage::decode_request(line);
  if (!request) return send_result(manage::AdminError{request.error(), manage::kUsage, "malformed", {}}, true);
  // Another thread answers. It releases its reference, so that the connection is destroyed on its own thread.
  struct Call {
    std::shared_ptr<ControlConnection> connection;
    std::atomic<bool> is_answered = false;
  };
  const auto call = std::make_shared<Call>(shared_from_this());
  on_request_(std::move(*request), [executor = socket_.get_executor(), call](manage::AdminResult answer) {
    if (call->is_answered.exchange(true)) return;
    asio::post(executor, [self = std::move(call->connection), answer = std::move(answer)]() mutable {
      self->send_result(std::move(answer), false);
    });
  });
}

void ControlConnection::send_result(manage::AdminResult answer, bool last) {
  const bool takes_long = manage::is_long(answer);
  offload_if(
      takes_long, socket_.get_executor(), [answer = std::move(answer)] { return manage::encode_result(answer) + '\n'; },
      [self = shared_from_this(), last](std::string line) { self->send_line(std::move(line), last); },
      [self = shared_from_this()](std::string_view description) {
        self->send_line(manage::encode_result(failure_by_exception(description)) + '\n', true);
      });
}

void ControlConnection::send_line(std::string line, bool last) {
  output_ = std::move(line);
  start_idle_timer();
  asio::async_write(socket_, asio::buffer(output_), [self = shared_from_this(), last](error_code error, std::size_t) {
    self->idle_timer_.cancel();
    std::string().swap(self->output_);
    if (last || error) return self->close();
    self->read();
  });
}

// Closes the connection if the client neither sends nor reads.
void ControlConnection::start_idle_timer() {
  idle_timer_.expires_after(kIdleTimeout);
  idle_timer_.async_wait([client = weak_from_this()](error_code error) {
    const auto self = client.lock();
    if (!error && self != nullptr) self->close();
  });
}

void ControlConnection::close() {
  error_code ignored;
  socket_.close(ignored);
}

}  // namespace warren::server
