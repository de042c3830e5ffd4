// One shard without sockets: takes client bytes, and accepts all output at once.
#pragma once

#include <cstdint>
#include <string_view>

#include "amqp/codec.hpp"
#include "amqp/frame_writer.hpp"
#include "base/password.hpp"
#include "broker/catalog/catalog.hpp"
#include "shard/shard.hpp"

namespace warren::bench {

inline constexpr ChannelNumber kChannel = 1;

// Returns the bytes with which a client opens a connection and a channel.
inline ByteBuffer connection_opening() {
  ByteBuffer bytes;
  bytes.append(amqp::kProtocolHeader);
  constexpr std::string_view kGuest{"\0guest\0guest", 12};
  amqp::append_method_frame(bytes, 0,
                            amqp::ConnectionStartOk{.mechanism = "PLAIN", .response = kGuest, .locale = "en_US"});
  amqp::append_method_frame(
      bytes, 0,
      amqp::ConnectionTuneOk{
          .channel_max = limits::kChannelsMaxDefault, .frame_max = limits::kFrameBytesMaxDefault, .heartbeat = 0});
  amqp::append_method_frame(bytes, 0, amqp::ConnectionOpen{.virtual_host = "/"});
  amqp::append_method_frame(bytes, kChannel, amqp::ChannelOpen{});
  return bytes;
}

// Appends a publish without properties.
inline void append_publish(ByteBuffer& to, std::string_view exchange, std::string_view key, std::string_view body) {
  amqp::append_method_frame(to, kChannel, amqp::BasicPublish{.exchange = exchange, .routing_key = key});
  amqp::append_content_header_frame(to, kChannel, body.size(), amqp::kNoProperties);
  amqp::append_body_frame(to, kChannel, body);
}

// Requires: the command is accepted.
inline void apply_command(broker::Catalog& catalog, const broker::Command& command) {
  WARREN_CHECK(catalog.apply(command).ok(), "the commands of a benchmark are accepted");
}

class InProcessShard {
 public:
  InProcessShard() : shard_(settings()) {}

  // Opens a connection with a channel.
  SessionId connect() {
    const SessionId session(++last_session_);
    step(shard::ClientConnected{session, {"bench", true, "127.0.0.1"}});
    receive(session, connection_opening().view());
    return session;
  }

  // Passes bytes to the session and accepts the shard's output, like a socket that is never full.
  void receive(SessionId session, std::string_view bytes) { step(shard::ClientBytes{session, bytes}); }

  template <class Method>
  void send(SessionId session, const Method& method) {
    ByteBuffer bytes;
    amqp::append_method_frame(bytes, kChannel, method);
    receive(session, bytes.view());
  }

  std::uint64_t written_bytes() const { return written_bytes_; }

 private:
  static shard::ShardSettings settings() {
    constexpr std::uint32_t kSalt = 1;
    shard::ShardSettings settings;
    settings.initial_commands = broker::default_definitions(hash_password("guest", kSalt));
    settings.memory_high_watermark_bytes = ~std::uint64_t{0};
    return settings;
  }

  void step(shard::ShardInput input) {
    effects_.clear();
    shard_.step(std::move(input), {++now_ms_, 0}, effects_);
    while (!effects_.writes.empty()) {
      writes_.swap(effects_.writes);
      for (shard::WriteSocket& write : writes_) {
        const std::size_t bytes = write.output.size();
        written_bytes_ += bytes;
        // Further output is written in a later round, as with a socket.
        shard_.step(shard::ClientBytesSent{write.session, bytes, std::move(write.output)}, {now_ms_, 0}, effects_);
      }
      writes_.clear();
    }
  }

  shard::Shard shard_;
  shard::ShardEffects effects_;
  std::vector<shard::WriteSocket> writes_;
  std::uint64_t last_session_ = 0;
  std::uint64_t written_bytes_ = 0;
  Instant now_ms_ = 0;
};

}  // namespace warren::bench
