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

// A client has two channels, which open when they are used. Only the first one carries messages.
inline constexpr ChannelNumber kDataChannel = 1;
inline constexpr ChannelNumber kControlChannel = 2;

// A valid method from the broker. Its texts last for the call of a handler.
struct Received {
  ChannelNumber channel = 0;
  const amqp::Method& method;
  broker::MessageRef message = {};  // null unless the method carries one; its properties are valid
  std::uint64_t body_bytes = 0;     // as sent

  // The size of a body that the client has not kept whole; 0: it has. Requires: a message.
  std::uint64_t dropped_body_bytes() const { return body_bytes == message->body_bytes() ? 0 : body_bytes; }

  template <class Method>
  const Method* as() const {
    return std::get_if<Method>(&method);
  }
};

// Why a connection has ended.
struct Failure {
  std::uint16_t code = 0;     // of the broker's connection.close; 0: there was none
  std::string text = {};      // empty: the client has closed it in order
  bool is_abandoned = false;  // the caller stopped waiting for a request that may still take effect
};

// Handlers may call the client, but must not destroy it. Requires: names in methods have at most 255 bytes, and tables
// are encodable.
class Client {
 public:
  using Handler = std::function<void(const Received&)>;
  using ErrorHandler = std::function<void(const amqp::ChannelClose&)>;

  static constexpr std::size_t kWriteBytes = 256 << 10;  // about the most that publishes add to one output
  static constexpr Instant kReplyTimeout_ms = 60'000;

  // `on_event` gets connection.open-ok, and each method on a channel that answers no call. Bodies are cut to
  // `body_bytes_max`. Requires: `now` outlives the client, and has the present time at each call.
  Client(Uri uri, std::string name, const Now& now, Handler on_event, std::size_t body_bytes_max = SIZE_MAX);

  // ---- for the driver ----

  // A longer body is not kept: its message arrives with an empty one. Publishing a longer message raises the limit,
  // because the broker may return it.
  void set_body_limit(std::uint64_t bytes) { body_limit_ = bytes; }
  std::uint64_t body_limit() const { return body_limit_; }
  // The received bytes of a body that is still arriving.
  std::size_t partial_body_bytes() const { return incoming_.kept_bytes; }

  void on_bytes(std::string_view input);
  // Ends the connection at once. Only the first reason counts.
  void fail(Failure failure);
  // Silence is no failure while the socket is not read.
  void set_reading(bool on);
  void tick();
  Instant deadline() const;
  bool has_output() const { return !output_.empty() || outgoing_; }
  // Exchanges the output for `spare`, whose memory is used again.
  ByteBuffer take_output(ByteBuffer spare);

  // ---- for the user; all that send require is_open() ----

  // The handler gets the reply that belongs to the method. If the broker closes the channel, only the oldest call gets
  // the error; without `on_error` it is an event.
  void call(ChannelNumber channel, const amqp::Method& method, Handler on_reply = {}, ErrorHandler on_error = {});
  // These two use the data channel. Replies are events.
  void send(const amqp::Method& method) { amqp::append_method_frame(output_for(kDataChannel), kDataChannel, method); }
  void send_frames(std::string_view frames) { output_for(kDataChannel).append(frames); }
  bool can_publish() const { return !outgoing_ && output_.size() < kWriteBytes && !blocked_; }
  // Whether one frame can have this payload. Brokers close the connection for a larger one.
  bool fits_in_frame(std::size_t bytes) const { return bytes + amqp::kFrameOverheadBytes <= frame_max_; }
  // Sends the body of the message with these properties. Requires: can_publish().
  void publish(const amqp::BasicPublish& method, std::string_view properties, broker::MessageRef message);
  // Drops the calls of the data channel, and its further input. Requires: it is not used before `then` is called.
  void close_channel(std::function<void()> then);
  // No handler is called after this.
  void close();

  bool is_open() const { return state_ == State::open; }
  bool has_calls() const { return is_open() && (!channels_[0].calls.empty() || !channels_[1].calls.empty()); }
  // Null: the connection has not ended.
  const Failure* failure() const { return state_ == State::closed ? &failure_ : nullptr; }
  // Why the broker accepts no publishes; none: it does.
  const std::optional<std::string>& blocked() const { return blocked_; }
  const Uri& uri() const { return uri_; }
  // A text of connection.start, such as "cluster_name"; empty: there is none.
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
    Ring<Call> calls;                 // without a reply, oldest first
    std::function<void()> on_closed;  // not null: channel.close was sent
  };
  // The message that is arriving.
  struct Incoming {
    amqp::ContentAssembler order;
    std::string payload;  // `method` points into it
    amqp::Method method;
    broker::MessageBuilder builder;
    std::uint64_t body_bytes = 0;
    std::size_t wanted_bytes = 0;  // that the builder lacks
    std::size_t kept_bytes = 0;    // that it has
  };

  void on_method(const amqp::Frame& frame);
  void on_content(const amqp::Frame& frame);
  void on_connection_method(const Received& received);
  void log_in(const amqp::ConnectionStart& start);
  void tune(const amqp::ConnectionTune& offer);
  void on_channel_method(const Received& received);
  void on_channel_error(const Received& received);
  // Opens the channel unless it is open.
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
  amqp::Table server_properties_;  // only short texts
  std::uint32_t frame_max_ = limits::kFrameBytesMin;
  std::optional<std::string> blocked_;
  std::array<Channel, 2> channels_;
  amqp::FrameReader reader_;
  Incoming incoming_;
  ByteBuffer output_;
  broker::MessageRef outgoing_;     // its body is only partly in the output
  std::size_t outgoing_bytes_ = 0;  // that part
  ByteBuffer deferred_;             // frames that must follow that body
  bool is_reading_ = true;
  Instant received_at_;
  Instant sent_at_;
  Instant waiting_since_;  // for the handshake, the close, or any frame on a channel while there are calls
};

}  // namespace warren::shovel
