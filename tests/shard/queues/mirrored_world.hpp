// A host whose queues another node mirrors. The test sends that node's responses.
#pragma once

#include <doctest/doctest.h>

#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "tests/shard/queues/host_fixture.hpp"

namespace warren::shard::testing {

inline constexpr NodeId kLocalNode{1};
inline constexpr NodeId kPeerNode{2};

struct MirroredHostFixture : QueueHostFixture {
  MirroredHostFixture() {
    apply(broker::AddNode{"a@h", broker::NodeKind::disc, "h", 1, 0, kFeatureLevel});
    apply(broker::AddNode{"b@h", broker::NodeKind::disc, "h", 2, 0, kFeatureLevel});
    for (const NodeId node : {kLocalNode, kPeerNode}) apply(broker::NodeUp{node, 7, "h", 1, {}, kFeatureLevel});
    broker::PolicyDefinition policy;
    policy.name = "ha";
    policy.pattern = ".*";
    policy.definition.set("ha-mode", "all");
    apply(broker::SetPolicy{"/", policy});
  }

  QueueId host_queue(std::string_view name, NodeId owner = kLocalNode) {
    broker::QueueDefinition queue;
    queue.vhost = catalog.find_vhost("/")->id;
    queue.name = std::string(name);
    queue.owner = owner;
    apply(broker::DeclareQueue{queue});
    const QueueId id = catalog.find_queue(queue.vhost, name)->ref.id;
    reconcile(id);
    return id;
  }
  void reconcile(QueueId id) {
    host.reconcile(*catalog.queue(id), kLocalNode, now, effects);
    end_batch();
  }
  void receive(QueueId id, mirror::ReplicationBody content) {
    mirror::ReplicationMessage message{catalog.queue(id)->ref, std::move(content)};
    host.on_replication(kPeerNode, message, now, effects);
    end_batch();
  }
  // The mirror says that it has nothing, and acks what it is sent.
  void run_catch_up(QueueId id) {
    const mirror::ReplicationId serial =
        std::get<mirror::StartReplication>(outbound_replication.back().message.content).replication_id;
    receive(id, mirror::MirrorPositions{serial});
    receive(id, mirror::ReplicationAck{
                    serial, std::get<mirror::ReplicationBatch>(outbound_replication.back().message.content).number});
  }
  void run(QueueId id, broker::QueueCommand command) {
    CHECK(QueueHostFixture::run(catalog.queue(id)->ref, std::move(command)));
  }
  // The last message of this type that was sent.
  template <class Content>
  const Content& last_sent() const {
    const Content* found = nullptr;
    for (const mirror::OutboundReplication& outbound : outbound_replication)
      if (const auto* content = std::get_if<Content>(&outbound.message.content)) found = content;
    REQUIRE(found != nullptr);
    return *found;
  }
};

}  // namespace warren::shard::testing
