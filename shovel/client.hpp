// The client's side of one AMQP 0-9-1 connection, as a state machine without I/O.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "amqp/assembler.hpp"
#include "amqp/codec.hpp"
#include "amqp/frame_reader.hpp"
#include "base/ring.hpp"
#include "broker/message.hpp"
#include "shovel/definitions/uri.hpp"

namespace warren::shovel {

// A client has two channels, which open on first use. Only the data channel carries messages.
inline constexpr ChannelNumber kDataChannel = 1;
inline constexpr ChannelNumber kControlChannel = 2;

// A valid method from the broker. Its strings are valid only during the handler call.
struct Received {
  ChannelNumber channel = 0;
  const amqp::Method& method;
  // The method's message, with validated properties; null if the method carries no content.
  broker::MessageRef message = {};
  std::uint64_t body_bytes = 0;  // the body size as the broker sent it

  // Returns the body's size if the client did not keep all of it, otherwise 0. Requires: `message` is set.
  std::uint64_t dropped_body_bytes() const { return body_bytes == message->body_bytes() ? 0 : body_bytes; }

  template <class Method>
  const Method* as() const {
    return std::get_if<Method>(&method);
  }
};

// Why a connection has ended.
struct Failure {
  std::uint16_t code = 0;     // the code of the broker's connection.close; 0 if there was none
  std::string text = {};      // the error description; empty if the client closed the connection cleanly
  bool is_abandoned = false;  // the caller stopped waiting for a request that may still take effect
};

// The client side of one AMQP connection, without I/O. Handlers may call the client, but must not destroy it. Requires:
// names in methods are at most 255 bytes long, and tables are encodable.
class Client {
 public:
  using Handler = std::function<void(const Received&)>;
  using ErrorHandler = std::function<void(const amqp::ChannelClose&)>;

  static constexpr std::size_t kWriteBytes = 256 << 10;  // the approximate limit on what publishes add to one output
  static constexpr Instant kReplyTimeout_ms = 60'000;

  // `on_event` gets connection.open-ok, and each method on a channel that answers no call. Bodies are truncated to
  // `body_bytes_max`. Requires: `now` outlives the client, and holds the current time at each call.
  Client(Uri uri, std::string name, const Now& now, Handler on_event, std::size_t body_bytes_max = SIZE_MAX);

  // ---- for the driver ----

  // Sets the size above which a body is dropped, so that its message arrives with an empty body. Publishing a longer
  // message raises the limit, because the broker may return it.
  void set_body_limit(std::uint64_t bytes) { body_limit_ = bytes; }
  std::uint64_t body_limit() const { return body_limit_; }
  // The number of bytes kept so far of the message body that is still arriving.
  std::size_t partial_body_bytes() const { return incoming_.kept_bytes; }

  void on_bytes(std::string_view input);
  // Ends the connection at once. Only the first reason is kept.
  void fail(Failure failure);
  // Tells the client whether the socket is being read. While it is not, a lack of input is not a failure.
  void set_reading(bool on);
  void tick();
  Instant deadline() const;
  bool has_output() const { return !output_.empty() || outgoing_; }
  // Returns the pending output. The memory of `spare` is reused for later output.
  ByteBuffer take_output(ByteBuffer spare);

  // ---- for the user; all functions that send require is_open() ----

  // Sends a method, and passes its reply to `on_reply`. If the broker closes the channel, only the oldest pending call
  // gets the error; without `on_error`, the error is reported as an event.
  void call(ChannelNumber channel, const amqp::Method& method, Handler on_reply = {}, ErrorHandler on_error = {});
  // send() and send_frames() write to the data channel. Replies go to the constructor's `on_event`.
  void send(const amqp::Method& method) { amqp::append_method_frame(output_for(kDataChannel), kDataChannel, method); }
  void send_frames(std::string_view frames) { output_for(kDataChannel).append(frames); }
  bool can_publish() const { return !outgoing_ && output_.size() < kWriteBytes && !blocked_; }
  // Whether a payload of this size fits in one frame. Brokers close the connection for a larger one.
  bool fits_in_frame(std::size_t bytes) const { return bytes + amqp::kFrameOverheadBytes <= frame_max_; }
  // Publishes the message's body with the encoded `properties`. Requires: can_publish().
  void publish(const amqp::BasicPublish& method, std::string_view properties, broker::MessageRef message);
  // Closes the data channel, dropping its pending calls and further input. Requires: the channel is not used until
  // `then` is called.
  void close_channel(std::function<void()> then);
  // Closes the connection. No handler is called afterwards.
  void close();

  bool is_open() const { return state_ == State::open; }
  bool has_calls() const { return is_open() && (!channels_[0].calls.empty() || !channels_[1].calls.empty()); }
  // Why the connection ended, or null if it has not.
  const Failure* failure() const { return state_ == State::closed ? &failure_ : nullptr; }
  // Why the broker is blocking publishes, or nullopt if it is not.
  const std::optional<std::string>& blocked() const { return blocked_; }
  const Uri& uri() const { return uri_; }
  // Returns a string property from connection.start, such as "cluster_name", or an empty string if it is absent.
  std::string_view server_property(std::string_view name) const;

 private:
  enum class State : std::uint8_t { starting, tuning, opening, open, closing, closed };
  struct Call {
    amqp::MethodId request;
    Handler on_reply = {};
    ErrorHandler on_error = {};
  };
  struct Channel {
    bool is_open = false;             // channel.open was sent
    Ring<Call> calls;                 // calls that await a reply, oldest first
    std::function<void()> on_closed;  // set once channel.close was sent
  };
  // The message that is arriving.
  struct Incoming {
    amqp::ContentAssembler order;
    std::string payload;  // the method frame's payload, into which `method` points
    amqp::Method method;
    broker::MessageBuilder builder;
    std::uint64_t body_bytes = 0;
    std::size_t wanted_bytes = 0;  // body bytes that the builder still needs
    std::size_t kept_bytes = 0;    // body bytes that the builder holds
  };

  void on_method(const amqp::Frame& frame);
  void on_content(const amqp::Frame& frame);
  void on_connection_method(const Received& received);
  void log_in(const amqp::ConnectionStart& start);
  void tune(const amqp::ConnectionTune& offer);
  void on_channel_method(const Received& received);
  void on_channel_error(const Received& received);
  // Returns the output buffer for a frame on the channel, opening the channel first if necessary.
  ByteBuffer& output_for(ChannelNumber channel);
  ByteBuffer& output() { return outgoing_ ? deferred_ : output_; }
  void continue_body();
  Instant reply_deadline() const;
  Instant silence_deadline() const;
  Instant heartbeat_due_at() const;

  const Uri uri_;
  const std::string name_;
  const Now& now_;
  const Handler on_event_;
  const std::size_t body_bytes_max_;
  std::uint64_t body_limit_ = limits::kBodyBytesCeiling;
  State state_ = State::starting;
  Failure failure_;
  amqp::Table server_properties_;  // the broker's properties whose values are short strings
  std::uint32_t frame_max_ = limits::kFrameBytesMin;
  std::optional<std::string> blocked_;
  std::array<Channel, 2> channels_;
  amqp::FrameReader reader_;
  Incoming incoming_;
  ByteBuffer output_;
  broker::MessageRef outgoing_;     // a message whose body is only partly in the output
  std::size_t outgoing_bytes_ = 0;  // the body bytes of outgoing_ that are already in the output
  ByteBuffer deferred_;             // frames that must wait until the body of outgoing_ is written
  bool is_reading_ = true;
  Instant received_at_;
  Instant sent_at_;
  Instant waiting_since_;  // start of the wait for the handshake, the close, or a reply to pending calls
};

}  // namespace warren::shovel
