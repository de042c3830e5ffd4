#include "server/http/http_connection.hpp"

#include <boost/asio/write.hpp>
#include <boost/beast/core/buffers_to_string.hpp>
#include <boost/beast/http/chunk_encode.hpp>
#include <boost/beast/http/error.hpp>
#include <boost/beast/http/read.hpp>
#include <utility>

#include "base/check.hpp"
#include "manage/protocol/limits.hpp"
#include "server/http/request_checks.hpp"
#include "server/log.hpp"

namespace warren::server {

namespace asio = boost::asio;
namespace http = boost::beast::http;

namespace {

using Clock = std::chrono::steady_clock;

// How long a client may continue to send a request that has got its response.
constexpr std::chrono::seconds kDiscardTime{2};
// A timer that is later than this shows that the process was paused.
constexpr std::chrono::seconds kPauseTime{1};

// Whether the client has sent something wrong, as opposed to having left.
bool is_protocol_error(const boost::system::error_code& error) {
  return error.category() == http::make_error_code(http::error::end_of_stream).category() &&
         error != http::error::end_of_stream && error != http::error::partial_message;
}

}  // namespace

HttpConnection::HttpConnection(ByteStream stream, const HttpLimits& limits, HttpHandler& handler)
    : stream_(std::move(stream)),
      timer_(stream_.get_executor()),
      limits_(limits),
      handler_(handler),
      input_(manage::limits::kUnparsedHttpBytesMax) {
  stream_.guard_reads([this](const std::function<void()>& parse) { run_guarded(parse); });
  Error error;
  const asio::ip::address address = stream_.bytes().peer(error).address();
  if (error) return;
  client_address_ = address.to_string();
  is_client_on_loopback_ = address.is_loopback();
}

void HttpConnection::close() {
  if (std::exchange(phase_, Phase::closed) == Phase::closed) return;
  stop_waiting();
  stream_.bytes().close();
  handler_.on_closed();
}

void HttpConnection::close_after_exception(std::string_view description) {
  log(closed_after_exception("HTTP connection from " + client_address_, description));
  close();
}

// ---- reading ----

auto HttpConnection::after_read(void (HttpConnection::*method)(const Error&)) {
  return [self = shared(), method](Error error, std::size_t) { self->run_guarded([&] { (*self.*method)(error); }); };
}

void HttpConnection::read_header() {
  phase_ = Phase::reading;
  parser_.emplace();
  parser_->header_limit(limits_.header_bytes);
  stream_.begin_header(limits_.header_bytes);
  // The handler checks a declared length, because its other checks may come first.
  parser_->body_limit(boost::none);
  wait_for_client(limits_.header_timeout, &HttpConnection::close);
  http::async_read_header(stream_, input_, *parser_, after_read(&HttpConnection::on_header));
}

void HttpConnection::on_header(const Error& error) {
  if (is_closed()) return;
  stream_.end_header();
  if (error) return on_read_error(error);
  if (const std::optional<std::string_view> ambiguity = find_ambiguity(request()))
    return fail(HttpFailure::malformed, *ambiguity);
  begin_handling();
  handler_.on_header();
}

std::uint64_t HttpConnection::expected_body_bytes() const {
  return parser_->is_done() ? 0 : parser_->content_length().value_or(limits_.body_bytes);
}

void HttpConnection::read_body() {
  if (is_closed()) return;
  WARREN_CHECK(expected_body_bytes() <= limits_.body_bytes, "the handler has refused a body that is too long");
  if (parser_->is_done() || request()[http::field::expect] != "100-continue") return begin_body();
  output_ = header_text(ResponseHeader{http::status::continue_, 11});
  write({}, &HttpConnection::begin_body);
}

void HttpConnection::begin_body() {
  phase_ = Phase::reading;
  if (!parser_->is_done()) {
    parser_->body_limit(limits_.body_bytes);
    // One read then parses all chunks that have arrived.
    parser_->eager(true);
    if (limits_.reserves_body) parser_->get().body().reserve(parser_->content_length().value_or(0));
    wait_for_client(limits_.transfer_timeout, &HttpConnection::on_slow_body);
  }
  continue_body();
}

void HttpConnection::continue_body() {
  handler_.on_body_growth(parser_->get().body().size());
  if (phase_ != Phase::reading) return;  // the handler has responded
  if (parser_->is_done()) {
    begin_handling();
    return handler_.on_body(std::move(parser_->get().body()));
  }
  http::async_read_some(stream_, input_, *parser_, after_read(&HttpConnection::on_body_part));
}

void HttpConnection::on_body_part(const Error& error) {
  // After a timeout, the body may still arrive while the client gets the reason.
  if (phase_ != Phase::reading) return;
  if (error) return on_read_error(error);
  continue_body();
}

void HttpConnection::on_read_error(const Error& error) {
  if (!is_protocol_error(error)) return close();
  if (error == http::error::header_limit) return fail(HttpFailure::header_too_long, error.message());
  if (error == http::error::body_limit) return fail(HttpFailure::body_too_long, error.message());
  fail(HttpFailure::malformed, error.message());
}

void HttpConnection::fail(HttpFailure failure, std::string_view reason) {
  closes_after_response_ = true;
  begin_handling();
  handler_.on_failure(failure, reason);
}

void HttpConnection::begin_handling() {
  phase_ = Phase::handling;
  stop_waiting();
}

// ---- writing ----

void HttpConnection::respond(ResponseHeader header, const BodyPieces& body) {
  if (is_closed()) return;
  if (header.result() != http::status::no_content)
    header.content_length(body[0].size() + body[1].size() + body[2].size());
  begin_response(header);
  write(request().method() == http::verb::head ? BodyPieces() : body, &HttpConnection::on_response_written);
}

void HttpConnection::respond_in_parts(ResponseHeader header, std::string_view first_part) {
  if (is_closed()) return;
  // HTTP/1.0 has no chunks. There the body ends with the connection.
  is_chunked_ = request().version() >= 11;
  if (is_chunked_)
    header.chunked(true);
  else
    closes_after_response_ = true;
  begin_response(header);
  if (request().method() == http::verb::head) return write({}, &HttpConnection::on_response_written);
  send_part(first_part, false);
}

void HttpConnection::begin_response(ResponseHeader& header) {
  // Frees a body that was refused halfway.
  std::string().swap(parser_->get().body());
  if (!parser_->is_done() || !parser_->get().keep_alive()) closes_after_response_ = true;
  if (closes_after_response_) header.keep_alive(false);
  output_ = header_text(header);
}

void HttpConnection::send_part(std::string_view text, bool is_last) {
  if (is_closed()) return;
  if (is_chunked_) {
    // An empty chunk would end the body.
    if (!text.empty()) output_ += boost::beast::buffers_to_string(http::make_chunk(asio::buffer(text)));
    if (is_last) output_ += boost::beast::buffers_to_string(http::make_chunk_last());
  } else {
    output_ += text;
  }
  write({}, is_last ? &HttpConnection::on_response_written : &HttpConnection::on_part_written);
}

void HttpConnection::write(const BodyPieces& body, void (HttpConnection::*on_written)()) {
  phase_ = Phase::writing;
  wait_for_client(limits_.transfer_timeout, &HttpConnection::close);
  const std::array<asio::const_buffer, 4> pieces{asio::buffer(output_), asio::buffer(body[0]), asio::buffer(body[1]),
                                                 asio::buffer(body[2])};
  asio::async_write(stream_, pieces, [self = shared(), on_written](Error error, std::size_t) {
    if (error || self->is_closed()) return self->close();
    std::string().swap(self->output_);
    self->begin_handling();
    self->run_guarded([&] { (*self.*on_written)(); });
  });
}

void HttpConnection::on_part_written() { handler_.on_part_sent(); }

void HttpConnection::on_response_written() {
  handler_.on_response_sent();
  if (is_closed()) return;
  if (!closes_after_response_) return read_header();
  // Closing a socket with unread input resets the connection, and the client would lose the response.
  stream_.bytes().shut_down_output();
  if (parser_->is_done()) {
    stream_.bytes().discard_input();
    return close();
  }
  wait_for_client(kDiscardTime, &HttpConnection::close);
  discard_input();
}

void HttpConnection::discard_input() {
  stream_.bytes().wait_readable([self = shared()](Error error) {
    std::array<char, 16 << 10> ignored;
    constexpr int kReadsPerTurn = 64;
    for (int i = 0; i < kReadsPerTurn && !error; ++i) self->stream_.bytes().read_some(asio::buffer(ignored), error);
    if (error && error != asio::error::would_block) return self->close();
    self->discard_input();
  });
}

// ---- time ----

void HttpConnection::wait(std::chrono::milliseconds time, std::function<void()> on_timeout) {
  if (is_closed()) return;
  stop_waiting();
  waiting_since_ = Clock::now();
  timer_.expires_after(time);
  // While the handler waits, only this callback may keep it alive.
  timer_.async_wait([self = shared(), number = wait_number_, on_timeout = std::move(on_timeout)](Error cancelled) {
    if (cancelled || number != self->wait_number_) return;
    self->stop_waiting();
    self->run_guarded(on_timeout);
  });
}

void HttpConnection::stop_waiting() {
  timer_.cancel();
  ++wait_number_;
  waiting_since_ = TimePoint::max();
  watches_client_ = false;
}

void HttpConnection::wait_for_client(std::chrono::milliseconds time, void (HttpConnection::*on_timeout)()) {
  wait(time, [this, on_timeout] {
    if (Clock::now() - timer_.expiry() < kPauseTime) return (this->*on_timeout)();
    // The client is not to blame for a pause of this process, so what it has sent meanwhile is read first.
    wait(kPauseTime, [this, on_timeout] { (this->*on_timeout)(); });
  });
}

void HttpConnection::wait_while_connected(std::chrono::milliseconds time, std::function<void()> on_timeout) {
  if (is_closed()) return;
  wait(time, std::move(on_timeout));
  watches_client_ = true;
  if (std::exchange(has_socket_watch_, true)) return;
  stream_.bytes().wait_readable([weak = std::weak_ptr(shared())](Error) {
    if (const auto self = weak.lock()) self->on_input_while_waiting();
  });
}

// The socket is readable because the client has left, or has sent more. Only a read shows which; its byte is kept.
void HttpConnection::on_input_while_waiting() {
  has_socket_watch_ = false;
  if (!watches_client_ || input_.size() == input_.max_size()) return;
  Error error;
  input_.commit(stream_.bytes().read_some(input_.prepare(1), error));
  if (error && error != asio::error::would_block) close();
}

}  // namespace warren::server
