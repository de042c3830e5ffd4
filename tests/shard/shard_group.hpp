// A node of several shards in one thread, for tests.
#pragma once

#include <doctest/doctest.h>

#include <deque>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "amqp/frame_writer.hpp"
#include "base/password.hpp"
#include "shard/shard.hpp"
#include "tests/broker/session/method_reader.hpp"

namespace warren::shard::testing {

using broker::session::testing::append_method_text;

// Clients send and receive strings.
class ShardGroup {
 public:
  explicit ShardGroup(ShardIndex shards, std::uint64_t memory_high_watermark_bytes = 1 << 30,
                      bool has_shard_affinity = false) {
    for (ShardIndex shard = 0; shard < shards; ++shard) {
      ShardSettings settings;
      settings.shard = shard;
      settings.shards = shards;
      settings.has_shard_affinity = has_shard_affinity;
      settings.seed = shard;
      settings.secrets_key = {settings.seed, 0};
      settings.memory_high_watermark_bytes = memory_high_watermark_bytes;
      settings.initial_commands = broker::default_definitions(hash_password("guest", 1));
      shards_.push_back(std::make_unique<Shard>(std::move(settings)));
    }
    for (ShardIndex shard = 0; shard < shards; ++shard) step(shard, Tick{});
  }

  bool holds_moves = false;  // sessions stay on their way until a step without it

  Shard& shard(ShardIndex index) { return *shards_[index]; }
  ShardIndex shard_of(SessionId session) const { return *shard_of_.find(session); }

  void step(ShardIndex index, ShardInput input) {
    ShardEffects effects;
    shards_[index]->step(std::move(input), now_, effects);
    apply_effects(index, std::move(effects));
    while (!holds_moves && !moves_.empty()) {
      MoveSession move = std::move(moves_.front());
      moves_.pop_front();
      shard_of_[move.session] = move.to;
      step(move.to, std::move(move.input));
    }
    while (!batches_.empty()) {
      SendToShard post = std::move(batches_.front());
      batches_.pop_front();
      ShardEffects more;
      shards_[post.to]->step(BatchReceived{std::move(post.batch)}, now_, more);
      apply_effects(post.to, std::move(more));
    }
  }

  // Advances the time and sends every shard a Tick.
  void advance(std::int64_t ms) {
    now_.instant_ms += ms;
    for (ShardIndex index = 0; index < shards_.size(); ++index) step(index, Tick{});
  }
  // Holds batches between shards back until release().
  void hold_batches() { holds_batches_ = true; }
  void release() {
    holds_batches_ = false;
    for (SendToShard& post : std::exchange(held_batches_, {})) step(post.to, BatchReceived{std::move(post.batch)});
  }

  // Connects a client with one open channel.
  SessionId connect(ShardIndex index, broker::session::ClientAddress address = {"client", true, "127.0.0.1"}) {
    const SessionId session(index * 1000ull + ++last_session_);
    shard_of_[session] = index;
    step(index, ClientConnected{session, std::move(address)});
    ByteBuffer bytes;
    bytes.append(amqp::kProtocolHeader);
    append_method_text(bytes, 0,
                       "connection.start-ok mechanism='PLAIN' response='\\x00guest\\x00guest' "
                       "client-properties={capabilities={connection.blocked=true}}");
    append_method_text(bytes, 0, "connection.tune-ok channel-max=10 frame-max=131072");
    append_method_text(bytes, 0, "connection.open virtual-host='/'");
    append_method_text(bytes, 1, "channel.open");
    step(index, ClientBytes{session, bytes.view()});
    take_output(session);
    return session;
  }
  void send(SessionId session, std::string_view method, ChannelNumber channel = 1) {
    ByteBuffer bytes;
    REQUIRE(append_method_text(bytes, channel, method));
    step(shard_of(session), ClientBytes{session, bytes.view()});
  }
  void publish(SessionId session, std::string_view key, std::string_view body, const std::string& exchange = {}) {
    ByteBuffer bytes;
    append_method_text(bytes, 1, "basic.publish exchange='" + exchange + "' routing-key='" + std::string(key) + "'");
    amqp::append_content_header_frame(bytes, 1, body.size(), amqp::kNoProperties);
    amqp::append_body_frame(bytes, 1, body);
    step(shard_of(session), ClientBytes{session, bytes.view()});
  }

  std::uint64_t ready_messages(ShardIndex index) const {
    std::uint64_t ready = 0;
    const QueueHost& host = shards_[index]->queues();
    host.for_each([&](QueueId queue) { ready += host.queue(queue).stats().ready; });
    return ready;
  }

  // Returns what a client was sent: names of methods, and bodies in quotes.
  std::string take_output(SessionId session) {
    std::string text;
    for (std::string& word : std::exchange(output_[session], {})) text += (text.empty() ? "" : " ") + word;
    return text;
  }
  bool is_closed(SessionId session) { return *closed_.insert(session, false).first; }
  bool is_reading(SessionId session) { return *reads_.insert(session, true).first; }

 private:
  void apply_effects(ShardIndex index, ShardEffects effects) {
    for (SendToShard& post : effects.shard_batches) {
      if (holds_batches_)
        held_batches_.push_back(std::move(post));
      else
        batches_.push_back(std::move(post));
    }
    for (MoveSession& move : effects.moves) moves_.push_back(std::move(move));
    for (const SetReading& reading : effects.readings) reads_[reading.session] = reading.on;
    for (const CloseSocket& close : effects.closes) closed_[close.session] = true;
    for (WriteSocket& write : effects.writes) {
      record_output(write);
      step(index, ClientBytesSent{write.session, write.output.size(), std::move(write.output)});
    }
  }
  void record_output(const WriteSocket& write) {
    amqp::FrameReader reader;
    reader.set_frame_max(0);
    reader.feed(write.output.bytes().view());
    amqp::Frame frame;
    while (reader.next(frame) == amqp::FrameReader::ReadStatus::frame) {
      std::vector<std::string>& words = output_[write.session];
      if (frame.is(amqp::FrameType::method)) words.emplace_back(amqp::method_name(amqp::method_id(frame.payload)));
      if (frame.is(amqp::FrameType::body)) words.push_back("'" + std::string(frame.payload) + "'");
    }
  }

  Now now_{1000, 1'700'000'000};
  std::vector<std::unique_ptr<Shard>> shards_;
  std::deque<SendToShard> batches_;
  std::vector<SendToShard> held_batches_;
  bool holds_batches_ = false;
  std::deque<MoveSession> moves_;
  FlatMap<SessionId, ShardIndex> shard_of_;
  FlatMap<SessionId, std::vector<std::string>> output_;
  FlatMap<SessionId, bool> closed_;
  FlatMap<SessionId, bool> reads_;
  std::uint64_t last_session_ = 0;
};

}  // namespace warren::shard::testing
