// The HTTP/1 connection of a client, for all sites: the HTTP API, the metrics and the registry.
//
// HttpConnection knows the protocol: framing, keep-alive, HEAD, "100 Continue", sizes and timeouts. An HttpHandler
// knows the site: its routes, its login and the format of its bodies. They take turns, one request after another:
//
//   the connection calls       the handler answers, at once or later, with
//   on_header()                read_body(), or a response
//   on_body()                  a response
//   on_failure()               a response, or close()
//   on_response_sent()         nothing; the next header is read
//
// No byte of a body is stored before the handler asks for it, so a site can check a login first.
#pragma once

#include <array>
#include <boost/asio/steady_timer.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/exception_guard.hpp"
#include "server/http/http_headers.hpp"
#include "server/http/http_stream.hpp"

namespace warren::server {

struct HttpLimits {
  std::uint32_t header_bytes = 0;
  std::uint64_t body_bytes = 0;
  // Whether the memory for the declared length of a body is taken at once. Otherwise it grows as the bytes arrive.
  bool reserves_body = false;
  // The time limit from the previous response to the end of the next header.
  std::chrono::milliseconds header_timeout{};
  // The time limit for a body to arrive, and for the client to read one write.
  std::chrono::milliseconds transfer_timeout{};
};

// Why a request cannot be read.
enum class HttpFailure : std::uint8_t { malformed, header_too_long, body_too_long, body_too_slow };

// Answers the requests of one connection for a site. It contains its HttpConnection as a member, and must be owned by a
// shared_ptr: pending reads, writes and waits keep it alive. All calls come on the thread of the connection.
class HttpHandler : public std::enable_shared_from_this<HttpHandler> {
 public:
  virtual ~HttpHandler() = default;

  // Called when a request's header is complete and the length of its body is unambiguous.
  virtual void on_header() = 0;
  // Called with the number of body bytes now in memory. The handler may respond instead of waiting for the rest.
  virtual void on_body_growth(std::size_t /*bytes*/) {}
  virtual void on_body(std::string body) = 0;
  // Called if a request cannot be read. `reason` is a message for the client. The connection closes after the response.
  virtual void on_failure(HttpFailure failure, std::string_view reason) = 0;
  // Called when a non-final part of a response has been written, so that send_part() may be called.
  virtual void on_part_sent() {}
  virtual void on_response_sent() = 0;
  // Called once, within HttpConnection::close(). No other call follows.
  virtual void on_closed() = 0;
};

// One client's HTTP/1 connection. Not thread-safe. Only close() closes the connection synchronously; afterwards all
// actions do nothing.
class HttpConnection {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;
  // A body in up to three pieces, so that many connections can share a long one without a copy.
  using BodyPieces = std::array<std::string_view, 3>;

  // Requires: this object is a member of `handler`.
  HttpConnection(ByteStream stream, const HttpLimits& limits, HttpHandler& handler);

  void start() { read_header(); }
  void close();
  bool is_closed() const { return phase_ == Phase::closed; }
  boost::asio::any_io_executor executor() { return stream_.get_executor(); }
  // The client's address; empty if the client had already disconnected when this object was created.
  const std::string& client_address() const { return client_address_; }
  bool is_client_on_loopback() const { return is_client_on_loopback_; }

  // Runs work for this connection. If it throws, the exception is logged and the connection is closed. The calls to the
  // handler are guarded already; the handler needs this for work that it posts to the executor.
  template <class Work>
  void run_guarded(Work&& work) {
    const std::shared_ptr<HttpConnection> self = shared();  // unwinding may destroy the other owners
    guard_exceptions(work, [this](std::string_view description) { close_after_exception(description); });
  }

  // ---- the current request ----

  // The request's header. Incomplete if reading it failed.
  const RequestHeader& request() const { return parser_->get(); }
  // Returns the declared length of the unread body, the limit if no length is declared, or 0 if there is no body.
  std::uint64_t expected_body_bytes() const;
  // Sends "100 Continue" if the client waits for it, and reads the body. Without a body, on_body() is called at once.
  // Requires: expected_body_bytes() is within the limit.
  void read_body();

  // ---- its response ----
  //
  // The connection adds the headers for framing, and leaves out the body for HEAD. It closes after the response if the
  // client wants that, or if the request has not been read to its end.

  // Sends a complete response. Requires: the bytes of `body` stay valid until on_response_sent() or on_closed().
  void respond(ResponseHeader header, const BodyPieces& body);
  // Begins a response whose length is not known yet. Its other parts follow by send_part().
  void respond_in_parts(ResponseHeader header, std::string_view first_part);
  // Sends the next part of a response. Requires: on_part_sent() was called for the previous part.
  void send_part(std::string_view text, bool is_last);
  // Makes the next response the last one.
  void close_after_response() { closes_after_response_ = true; }

  // ---- time ----
  //
  // The handler may use the timer during its turn. A new wait cancels the previous one, as does each action above.

  void wait(std::chrono::milliseconds time, std::function<void()> on_timeout);
  // Like wait(), but closes the connection if the client leaves meanwhile.
  void wait_while_connected(std::chrono::milliseconds time, std::function<void()> on_timeout);
  void stop_waiting();
  // When the current wait, for the client or in wait(), began. The maximum while the node is working on a request.
  TimePoint waiting_since() const { return waiting_since_; }

 private:
  using Error = boost::system::error_code;

  // A string_body that does not reserve the declared length.
  struct GrowingBody : boost::beast::http::string_body {
    using StringReader = boost::beast::http::string_body::reader;
    struct reader : StringReader {
      using StringReader::StringReader;
      void init(const boost::optional<std::uint64_t>&, Error& error) { error = {}; }
    };
  };

  enum class Phase : std::uint8_t {
    reading,   // reading a header or a body
    handling,  // it is the handler's turn
    writing,
    closed,
  };

  // Shares the ownership of the handler, whose member this object is.
  std::shared_ptr<HttpConnection> shared() { return {handler_.shared_from_this(), this}; }

  // Returns a completion handler for a read that keeps the connection alive, and calls method(error) under the guard.
  auto after_read(void (HttpConnection::*method)(const Error&));
  void close_after_exception(std::string_view description);

  void read_header();
  void on_header(const Error& error);
  void begin_body();
  void continue_body();
  void on_body_part(const Error& error);
  void on_read_error(const Error& error);
  void on_slow_body() { fail(HttpFailure::body_too_slow, "the request body did not arrive in time"); }
  void fail(HttpFailure failure, std::string_view reason);
  void begin_handling();

  void begin_response(ResponseHeader& header);
  // Writes `output_` and then `body`.
  void write(const BodyPieces& body, void (HttpConnection::*on_written)());
  void on_part_written();
  void on_response_written();
  void discard_input();

  void wait_for_client(std::chrono::milliseconds time, void (HttpConnection::*on_timeout)());
  void on_input_while_waiting();

  HttpStream stream_;
  boost::asio::steady_timer timer_;
  const HttpLimits limits_;
  HttpHandler& handler_;
  std::string client_address_;
  bool is_client_on_loopback_ = false;

  Phase phase_ = Phase::reading;
  boost::beast::flat_buffer input_;
  std::optional<boost::beast::http::request_parser<GrowingBody>> parser_;
  std::string output_;  // the bytes to write next: a response header, chunks, or both
  bool is_chunked_ = false;
  bool closes_after_response_ = false;

  TimePoint waiting_since_ = TimePoint::max();
  // Identifies the current wait. It changes when the wait ends, because an expired timer cannot be canceled.
  std::uint64_t wait_number_ = 0;
  bool watches_client_ = false;  // the current wait ends if the client leaves
  // Whether the socket is being watched for input. The watch may be left over from an earlier wait, because it cannot
  // be canceled alone.
  bool has_socket_watch_ = false;
};

}  // namespace warren::server
