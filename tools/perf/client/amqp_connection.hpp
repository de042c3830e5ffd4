// A client connection to a broker.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <stdexcept>
#include <string>
#include <string_view>

#include "amqp/codec.hpp"
#include "amqp/frame_reader.hpp"
#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "tools/perf/address.hpp"
#include "tools/perf/client/tls_client.hpp"

namespace warren::perf {

// Every connection uses this channel.
inline constexpr ChannelNumber kChannel = 1;

// The broker is unreachable, has returned an error, or has disconnected.
struct BrokerError : std::runtime_error {
  using std::runtime_error::runtime_error;
};

struct ConnectionOptions {
  std::uint32_t frame_max = 0;
  std::size_t read_bytes = 0;  // the size of the read buffer, and so the limit of one read
};

// An AMQP client connection on a non-blocking socket; only connecting, call() and close() wait. All functions throw
// BrokerError.
class AmqpConnection {
 public:
  // Connects, and completes the AMQP handshake.
  AmqpConnection(const Address& to, const ConnectionOptions& settings);
  ~AmqpConnection();
  AmqpConnection(const AmqpConnection&) = delete;
  AmqpConnection& operator=(const AmqpConnection&) = delete;

  int socket() const { return socket_; }
  // The frame size negotiated with the broker.
  std::uint32_t frame_max() const { return frame_max_; }
  // Whether publishing is allowed, that is, the broker has not blocked or paused this connection.
  bool may_publish() const { return !blocked_ && flow_; }

  // The buffer of outgoing frames, which are sent before any bytes passed to send_some().
  ByteBuffer& out() { return out_; }
  // Sends out(). Returns whether the socket took everything.
  bool flush();
  // Sends as much as the socket takes, and removes it from `bytes`. Requires: out() is empty.
  bool send_some(std::string_view& bytes);
  // Whether the socket accepted less than it was offered, and has not become writable since.
  bool full() const { return full_; }
  void writable() { full_ = false; }

  // Reads from the socket once. Returns false if no data was available. Requires: next() has returned false since the
  // last call.
  bool receive();
  // Stores the next received channel frame in `frame`, or returns false if there is none. Connection-level frames are
  // handled internally.
  bool next(amqp::Frame& frame);

  // Sends a method and waits for its response, whose strings are valid until more is received. Ignores other frames of
  // the channel.
  template <class Reply, class Method>
  Reply call(ChannelNumber channel, const Method& method) {
    amqp::append_method_frame(out_, channel, method);
    return await<Reply>(channel);
  }
  // Waits for the method `Reply` on the channel, as the response to an earlier request.
  template <class Reply>
  Reply await(ChannelNumber channel) {
    Reply reply;
    const std::string_view arguments = await(channel, Reply::id, Reply::name);
    if (amqp::decode(arguments, reply) != amqp::DecodeStatus::ok) fail_decoding(Reply::name);
    return reply;
  }
  void open_channel(ChannelNumber channel);
  // Closes the AMQP connection, and waits for the response.
  void close();

 private:
  void connect(const Address& to);
  void handshake(const Address& to);
  bool read_frame(amqp::Frame& frame);
  bool handle_connection_frame(const amqp::Frame& frame);
  std::string_view await(ChannelNumber channel, amqp::MethodId id, std::string_view name);
  void wait_readable(std::string_view awaited);
  void flush_all();
  [[noreturn]] void fail_decoding(std::string_view method) const;

  std::string name_;  // the broker's address as "host:port"
  int socket_ = -1;
  std::unique_ptr<TlsClient> tls_;  // the TLS layer; null for an unencrypted connection
  std::uint32_t frame_max_;
  std::size_t read_bytes_;
  std::unique_ptr<char[]> buffer_;
  amqp::FrameReader reader_;
  ByteBuffer out_;
  std::size_t out_taken_ = 0;  // bytes of out_ that were sent
  bool full_ = false;
  bool blocked_ = false;
  bool flow_ = true;
};

}  // namespace warren::perf
