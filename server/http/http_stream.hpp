// A ByteStream with the interface that Boost.Beast reads and writes.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/async_result.hpp>
#include <boost/asio/buffer.hpp>
#include <boost/asio/error.hpp>
#include <boost/beast/http/error.hpp>
#include <cstddef>
#include <functional>
#include <limits>
#include <utility>

#include "server/transport/byte_stream.hpp"

namespace warren::server {

// Adapts a ByteStream to Boost.Beast. Closing the stream ends pending reads and writes with an error. Requires: the
// object exists until their handlers have been called.
class HttpStream {
 public:
  using executor_type = boost::asio::any_io_executor;
  using Error = boost::system::error_code;

  explicit HttpStream(ByteStream bytes) : bytes_(std::move(bytes)) {}

  executor_type get_executor() { return bytes_.get_executor(); }
  ByteStream& bytes() { return bytes_; }

  // Sets a guard that runs all later read completions, because Beast parses input inside them and may throw.
  void guard_reads(std::function<void(const std::function<void()>&)> guard) { read_guard_ = std::move(guard); }

  // Until end_header(), reads return at most this many bytes in all, and then fail with http::error::header_limit. The
  // limit of Beast's parser is not enough: it does not count the fields that the parser has taken from earlier reads.
  void begin_header(std::size_t bytes_max) { allowed_bytes_ = bytes_max; }
  void end_header() { allowed_bytes_ = std::numeric_limits<std::size_t>::max(); }

  template <class Buffers, class Handler>
  auto async_read_some(const Buffers& buffers, Handler&& handler) {
    const auto first = boost::asio::buffer_sequence_begin(buffers);
    const boost::asio::mutable_buffer to =
        first == boost::asio::buffer_sequence_end(buffers) ? boost::asio::mutable_buffer() : *first;
    return boost::asio::async_initiate<Handler, void(Error, std::size_t)>(
        [this, to](auto done) { read_later(to, std::move(done)); }, handler);
  }
  template <class Buffers, class Handler>
  auto async_write_some(const Buffers& buffers, Handler&& handler) {
    return boost::asio::async_initiate<Handler, void(Error, std::size_t)>(
        [this, buffers](auto done) { write_later(buffers, std::move(done)); }, handler);
  }

 private:
  // Waits until the stream is readable, then reads. Waiting first ensures that `done` never runs inside the caller.
  template <class Handler>
  void read_later(boost::asio::mutable_buffer to, Handler done) {
    bytes_.wait_readable([this, to, done = std::move(done)](Error error) mutable {
      if (!error && allowed_bytes_ == 0) error = boost::beast::http::error::header_limit;
      const std::size_t arrived = error ? 0 : bytes_.read_some(boost::asio::buffer(to, allowed_bytes_), error);
      if (error == boost::asio::error::would_block) return read_later(to, std::move(done));
      allowed_bytes_ -= arrived;
      const auto complete = [&] { done(error, arrived); };
      read_guard_ ? read_guard_(complete) : complete();
    });
  }
  template <class Buffers, class Handler>
  void write_later(const Buffers& buffers, Handler done) {
    bytes_.wait_writable([this, buffers, done = std::move(done)](Error error) mutable {
      WriteBuffers pieces;
      for (auto at = boost::asio::buffer_sequence_begin(buffers);
           at != boost::asio::buffer_sequence_end(buffers) && !pieces.full(); ++at) {
        const boost::asio::const_buffer piece(*at);
        pieces.add(static_cast<const char*>(piece.data()), piece.size());
      }
      const std::size_t sent = error ? 0 : bytes_.write_some(pieces, error);
      if (error == boost::asio::error::would_block) return write_later(buffers, std::move(done));
      done(error, sent);
    });
  }

  ByteStream bytes_;
  // Wraps each read completion to catch its exceptions. If null, exceptions reach the event loop.
  std::function<void(const std::function<void()>&)> read_guard_;
  // The bytes that further reads may still return.
  std::size_t allowed_bytes_ = std::numeric_limits<std::size_t>::max();
};

}  // namespace warren::server
