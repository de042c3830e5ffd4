// One shard of a node whose catalog has a second node. Tests look at what the shard sends to that node.
#pragma once

#include <doctest/doctest.h>

#include <memory>
#include <string>
#include <utility>

#include "amqp/frame_reader.hpp"
#include "amqp/frame_writer.hpp"
#include "amqp/methods.hpp"
#include "base/password.hpp"
#include "shard/shard.hpp"
#include "tests/broker/session/method_reader.hpp"

namespace warren::shard::testing {

inline constexpr NodeId kOtherNode{2};

class SingleShard {
 public:
  SingleShard() : SingleShard(hash_password("guest", 1)) {}
  // The queue "far" is on the other node; with `has_own_queue`, "near" is on this one.
  explicit SingleShard(const std::string& guest_hash, bool has_own_queue = false, const access::LoginRules& logins = {},
                       const std::vector<broker::Command>& more_definitions = {}) {
    ShardSettings settings;
    settings.session.logins = logins;
    settings.memory_high_watermark_bytes = 1 << 30;
    settings.initial_commands = broker::default_definitions(guest_hash);
    settings.initial_commands.emplace_back(broker::AddNode{"n1", broker::NodeKind::disc, "h", 1});
    settings.initial_commands.emplace_back(broker::AddNode{"n2", broker::NodeKind::disc, "h", 2});
    settings.initial_commands.emplace_back(broker::NodeUp{kOtherNode, 9, "h", 2});
    broker::DeclareQueue declare;
    declare.queue.vhost = VhostId(1);
    declare.queue.name = "far";
    declare.queue.durable = true;
    declare.queue.owner = kOtherNode;
    settings.initial_commands.emplace_back(declare);
    declare.queue.name = "near";
    declare.queue.owner = settings.identity.self;
    if (has_own_queue) settings.initial_commands.emplace_back(declare);
    settings.initial_commands.insert(settings.initial_commands.end(), more_definitions.begin(), more_definitions.end());
    shard = std::make_unique<Shard>(std::move(settings));
    step(Tick{});
  }

  // Returns the effects of one input, but adds what clients are sent to `sent_methods`.
  ShardEffects step(ShardInput input) {
    ShardEffects effects;
    shard->step(std::move(input), now, effects);
    for (WriteSocket& write : std::exchange(effects.writes, {})) {
      record_output(write.output.bytes().view());
      ShardEffects more;
      shard->step(ClientBytesSent{write.session, write.output.size(), std::move(write.output)}, now, more);
    }
    return effects;
  }
  ShardEffects advance(Instant ms) {
    now.instant_ms += ms;
    return step(Tick{});
  }

  SessionId connect() {
    const SessionId session(++last_session_);
    step(ClientConnected{session, {"client", true, "127.0.0.1"}});
    ByteBuffer bytes;
    bytes.append(amqp::kProtocolHeader);
    using broker::session::testing::append_method_text;
    append_method_text(bytes, 0, "connection.start-ok mechanism='PLAIN' response='\\x00guest\\x00guest'");
    append_method_text(bytes, 0, "connection.tune-ok channel-max=10 frame-max=131072");
    append_method_text(bytes, 0, "connection.open virtual-host='/'");
    append_method_text(bytes, 1, "channel.open");
    append_method_text(bytes, 1, "confirm.select");
    step(ClientBytes{session, bytes.view()});
    sent_methods.clear();
    return session;
  }
  void send(SessionId session, std::string_view method) {
    ByteBuffer bytes;
    broker::session::testing::append_method_text(bytes, 1, std::string(method));
    step(ClientBytes{session, bytes.view()});
  }
  ShardEffects publish(SessionId session, std::string_view queue, std::string_view body) {
    ByteBuffer bytes;
    broker::session::testing::append_method_text(bytes, 1, "basic.publish routing-key='" + std::string(queue) + "'");
    amqp::append_content_header_frame(bytes, 1, body.size(), std::string_view("\0\0", 2));
    amqp::append_body_frame(bytes, 1, body);
    return step(ClientBytes{session, bytes.view()});
  }

  std::unique_ptr<Shard> shard;
  Now now{1000, 1'700'000'000, 0};
  std::string sent_methods;

 private:
  void record_output(std::string_view bytes) {
    amqp::FrameReader reader;
    reader.set_frame_max(0);
    reader.feed(bytes);
    amqp::Frame frame;
    while (reader.next(frame) == amqp::FrameReader::ReadStatus::frame)
      if (frame.is(amqp::FrameType::method))
        sent_methods +=
            (sent_methods.empty() ? "" : " ") + std::string(amqp::method_name(amqp::method_id(frame.payload)));
  }

  std::uint64_t last_session_ = 0;
};

}  // namespace warren::shard::testing
