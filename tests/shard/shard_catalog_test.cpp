// Definitions on their way through the controller shard to its WAL and to the other shards.
#include <doctest/doctest.h>

#include "broker/catalog/assignment/epoch_numbers.hpp"
#include "broker/catalog/codec/catalog_snapshot.hpp"
#include "broker/catalog/codec/command_codec.hpp"
#include "tests/broker/session/surroundings.hpp"
#include "tests/shard/disk_node.hpp"
#include "tests/shard/shard_group.hpp"

namespace warren::shard_catalog_test {

using namespace warren::shard;
using namespace warren::shard::testing;

namespace {

// A ram node that has joined a cluster. The test plays its leader.
struct Follower {
  static constexpr NodeId kLeader{1};
  static constexpr NodeId kSelf{2};

  explicit Follower(FeatureLevel level = kFeatureLevel) {
    ShardSettings settings;
    settings.identity.feature_level = level;
    settings.identity.self = kSelf;
    settings.identity.kind = broker::NodeKind::ram;
    settings.identity.bootstraps = false;
    shard = std::make_unique<Shard>(std::move(settings));
  }

  ShardEffects receive(raft::MessageBody body) {
    const raft::RaftMessage message{{.from = kLeader, .generation = 1, .term = 1, .incarnation = 1, .member_id = 1},
                                    std::move(body)};
    const cluster::ControlMessage control = cluster::EncodedRaftMessage{raft::encode(message)};
    ShardEffects effects;
    shard->step(ControlReceived{kLeader, encode(control)}, {1000, 1'700'000'000}, effects);
    return effects;
  }
  // The snapshot ends at index 5.
  ShardEffects install(const std::string& catalog) {
    const std::string bytes = encode(cluster::ControllerSnapshot{{}, catalog});
    const raft::Configuration members({{kLeader, cluster::kDiscMember, true, 1}});
    return receive(raft::InstallSnapshot{{1, 5}, raft::encode(members), bytes.size(), 0, bytes});
  }
  static raft::Entry entry(raft::Index index, std::string command) {
    cluster::LogCommand logged;
    logged.proposer = kLeader;
    logged.incarnation = 1;
    logged.seq = index;
    logged.command = std::move(command);
    return {{1, index}, cluster::kDefinitions, encode(logged)};
  }

  std::unique_ptr<Shard> shard;
};

}  // namespace

TEST_CASE("a node stops at a committed command that it cannot decode, and applies no later one") {
  Follower node;
  CHECK(node.install(broker::catalog_snapshot(broker::Catalog())).fatal_error == "");
  std::vector<raft::Entry> entries{Follower::entry(6, broker::encode(broker::AddVhost{"before"})),
                                   Follower::entry(7, "\xff"),
                                   Follower::entry(8, broker::encode(broker::AddVhost{"after"}))};
  SUBCASE("of an unknown type") {}
  SUBCASE("in an unknown envelope") { entries[1].command = "\xff"; }
  const ShardEffects effects = node.receive(raft::AppendEntries{{1, 5}, 8, entries});
  CHECK(effects.fatal_error.find("the committed command at log index 7") != std::string::npos);
  CHECK(effects.control_messages.empty());
  CHECK(node.receive(raft::AppendEntries{{1, 8}, 8, {}}).fatal_error == effects.fatal_error);
  CHECK(node.shard->catalog().find_vhost("before") != nullptr);
  CHECK(node.shard->catalog().find_vhost("after") == nullptr);
}

TEST_CASE("a node stops at a snapshot that it cannot decode completely, and does not acknowledge it") {
  std::string catalog = broker::catalog_snapshot(broker::Catalog());
  SUBCASE("of an unknown version") { catalog.front() = 99; }
  SUBCASE("with a record of an unknown kind") {
    ++catalog[4];  // the lowest byte of the number of records
    catalog += std::string("\0\0\0\1\x3f\0\0\0\0", 9);
  }
  const ShardEffects effects = Follower().install(catalog);
  CHECK(effects.fatal_error.find("the snapshot at log index 5") != std::string::npos);
  CHECK(effects.control_messages.empty());
}

TEST_CASE("a node stops when a command or a snapshot commits a feature level above its own") {
  const broker::AddNode add{.name = "n1", .kind = broker::NodeKind::disc, .host = "h", .feature_level = 3};
  broker::Catalog catalog;
  const std::string empty = broker::catalog_snapshot(catalog);
  REQUIRE(catalog.apply(add).ok());
  for (const FeatureLevel own : {FeatureLevel{2}, FeatureLevel{3}}) {
    Follower node(own);
    node.install(empty);
    for (const std::string& error :
         {node.receive(raft::AppendEntries{{1, 5}, 6, {Follower::entry(6, broker::encode(add))}}).fatal_error,
          Follower(own).install(broker::catalog_snapshot(catalog)).fatal_error}) {
      CHECK(error.empty() == (own == 3));
      CHECK(error.starts_with("controller: this node has feature level 2, but the cluster has committed level 3") ==
            (own == 2));
    }
  }
}

TEST_CASE("a durable definition is applied on all shards when it is durable") {
  DiskNode node(2);
  const SessionId client = node.connect(1);
  node.hold_syncs(true);
  node.send(client, "queue.declare queue='q' durable=1");
  CHECK(node.take_output(client) == "");
  CHECK(node.shard(0).catalog().find_queue(node.shard(0).catalog().find_vhost("/")->id, "q") == nullptr);
  CHECK(node.shard(1).catalog().find_queue(node.shard(1).catalog().find_vhost("/")->id, "q") == nullptr);
  CHECK(node.queue_count() == 0);
  node.hold_syncs(false);
  CHECK(node.take_output(client) == "queue.declare-ok");
  CHECK(node.shard(1).queue_count() == 1);
}

TEST_CASE("a transient definition waits only for earlier durable ones") {
  DiskNode node(2);
  const SessionId client = node.connect(1);
  node.hold_syncs(true);
  node.send(client, "queue.declare queue='t'");
  CHECK(node.take_output(client) == "queue.declare-ok");
  node.send(client, "exchange.declare exchange='x' type='fanout' durable=1");
  const SessionId other = node.connect(0);
  node.send(other, "queue.declare queue='u'");
  CHECK(node.take_output(other) == "");
  node.hold_syncs(false);
  CHECK(node.take_output(client) == "exchange.declare-ok");
  CHECK(node.take_output(other) == "queue.declare-ok");
}

TEST_CASE("a definition that another client has just made is confirmed only when every shard has it") {
  const char* const kMethods[][3] = {
      {"queue.declare queue='new'", "", "queue.declare-ok"},
      {"queue.declare queue='new'", " passive=1", "queue.declare-ok"},
      {"exchange.declare exchange='x' type='fanout'", "", "exchange.declare-ok"},
      {"exchange.declare exchange='x' type='fanout'", " passive=1", "exchange.declare-ok"},
      {"queue.bind queue='q' exchange='amq.direct' routing-key='new'", "", "queue.bind-ok"},
      {"queue.unbind queue='q' exchange='amq.direct' routing-key='old'", "", "queue.unbind-ok"},
      {"queue.delete queue='q'", "", "queue.delete-ok"}};
  for (const auto& row : kMethods) {
    const std::string method = row[0], repeated = method + row[1], reply = row[2];
    CAPTURE(repeated);
    ShardGroup node(2);
    const SessionId first = node.connect(0), second = node.connect(0);
    node.send(first, "queue.declare queue='q'");
    node.send(first, "queue.bind queue='q' exchange='amq.direct' routing-key='old'");
    node.hold_batches();
    node.send(first, method);
    node.send(second, repeated);
    CHECK(node.take_output(second) == "");
    node.release();
    CHECK(node.take_output(second) == reply);
  }
}

TEST_CASE("a shard that knows that all have its catalog confirms an existing definition by itself") {
  ShardGroup node(2);
  const SessionId client = node.connect(1);
  node.send(client, "exchange.declare exchange='x' type='fanout'");
  node.hold_batches();
  node.send(client, "exchange.declare exchange='x' type='fanout'");
  CHECK(node.take_output(client) == "exchange.declare-ok exchange.declare-ok");
}

TEST_CASE("a snapshot closes the connections that its commands would have closed") {
  ShardGroup node(2);
  const SessionId client = node.connect(1);
  broker::CatalogImage present;
  REQUIRE(present.read_snapshot(broker::catalog_snapshot(node.shard(0).catalog())));
  broker::Catalog next;
  (void)present.restore(next);
  std::string expected = "connection.close";
  SUBCASE("nothing has changed") { expected.clear(); }
  SUBCASE("the user is deleted") { REQUIRE(next.apply(broker::DeleteUser{"guest"}).ok()); }
  SUBCASE("the vhost is deleted") { REQUIRE(next.apply(broker::DeleteVhost{"/"}).ok()); }
  SUBCASE("the node is drained") { REQUIRE(next.apply(broker::SetDraining{NodeId(1), true}).ok()); }
  SUBCASE("the id of the vhost belongs to another one") {
    const broker::NodeDefinition self = *next.node(NodeId(1));
    const VhostId id = next.find_vhost("/")->id;
    next.reset();
    for (const broker::Command& command : broker::default_definitions(hash_password("guest", 1), {.vhost = "other"}))
      REQUIRE(next.apply(command).ok());
    REQUIRE(next.apply(broker::AddNode{self.name, self.kind, self.host, self.cluster_port}).ok());
    REQUIRE(next.apply(broker::NodeUp{self.id, self.incarnation, self.host, self.cluster_port}).ok());
    REQUIRE(next.find_vhost("other")->id == id);
  }
  const auto image = std::make_shared<broker::CatalogImage>();
  REQUIRE(image->read_snapshot(broker::catalog_snapshot(next)));
  ShardBatch batch;
  batch.catalog_image = image;
  node.step(1, BatchReceived{std::move(batch)});
  CHECK(node.take_output(client) == expected);
}

TEST_CASE("a requested snapshot of many definitions takes several steps, and includes the changes made meanwhile") {
  DiskNode node(1);
  const SessionId client = node.connect(0);
  for (int number = 0; number < 5000; ++number)
    node.send(client, "exchange.declare type='direct' exchange='x" + std::to_string(number) + "'");
  node.step(0, TakeSnapshot{});
  node.advance(0);
  REQUIRE(node.snapshot == nullptr);
  node.send(client, "exchange.delete exchange='x4999'");
  for (int step = 0; step < 1000 && node.snapshot == nullptr; ++step) node.advance(0);

  REQUIRE(node.snapshot != nullptr);
  cluster::ControllerSnapshot content;
  REQUIRE(decode(*node.snapshot, content));
  CHECK((content.catalog == broker::catalog_snapshot(node.shard(0).catalog())));
}

TEST_CASE("a forced recovery gives its own epochs and queue ids, on every shard and after a restart") {
  DiskNode node(2);
  const QueueId last = node.shard(0).catalog().counters().queue;
  node.step(0, ForceRecovery{});
  const QueueId raised = node.shard(0).catalog().counters().queue;
  CHECK(raised > last);
  for (const bool again : {false, true}) {
    if (again) node.restart(2);
    for (const ShardIndex shard : {ShardIndex{0}, ShardIndex{1}}) {
      CHECK(node.shard(shard).catalog().counters().epoch_offset == broker::epoch_offset_of(NodeId(1)));
      CHECK(node.shard(shard).catalog().counters().queue == raised);
    }
  }
}

TEST_CASE("one of several shards starts its queues before it follows another generation, also without recovered ones") {
  broker::session::testing::SessionFixture cluster;
  const NodeId other = cluster.add_node("n2");
  broker::QueueDefinition queue;
  queue.vhost = cluster.catalog.find_vhost("/")->id;
  queue.name = "q";
  queue.owner = broker::session::testing::kNode;
  queue.durable = true;
  queue.declared_on = 1;
  cluster.apply(broker::DeclareQueue{queue});
  (void)cluster.catalog.start_generation({other, 7, {}, {}});
  const auto image = std::make_shared<broker::CatalogImage>();
  REQUIRE(image->read_snapshot(broker::catalog_snapshot(cluster.catalog)));
  for (const std::size_t recovered_queues : {1, 0}) {
    ShardSettings settings;
    settings.identity.incarnation = 99;  // not registered
    settings.shard = 1;
    settings.shards = 2;
    settings.queues.resize(recovered_queues);
    Shard shard(std::move(settings));
    ShardBatch batch;
    batch.catalog_image = image;
    ShardEffects effects;
    shard.step(BatchReceived{std::move(batch)}, cluster.now, effects);
    CHECK(shard.queue_count() == 1);
  }
}

TEST_CASE("an event that a node detects before its queues run is published once they do") {
  DiskNode node;
  const SessionId client = node.connect(0);
  // With another member the controller must commit that this node is up, which takes an fsync.
  node.step(0, AdminProposal{1, "guest", broker::AddNode{"n2", broker::NodeKind::disc, "h", 2, 0, kFeatureLevel}});
  node.send(client, "queue.declare queue='e' durable=1");
  node.send(client, "queue.bind queue='e' exchange='amq.rabbitmq.event' routing-key='alarm.set'");
  node.advance(1000);
  CHECK(node.take_output(client) == "queue.declare-ok queue.bind-ok");
  node.hold_syncs(true);
  node.restart(1);
  node.step(0, ResourceUsage{1000, 1, ResourceLimits{0, 0}});
  REQUIRE(node.queue_count() == 0);
  node.hold_syncs(false);
  REQUIRE(node.queue_count() == 1);
  const Shard& shard = node.shard(0);
  const broker::Catalog& catalog = shard.catalog();
  const QueueId queue = catalog.find_queue(catalog.find_vhost("/")->id, "e")->ref.id;
  CHECK(shard.queues().queue(queue).stats().ready == 1);
}

}  // namespace warren::shard_catalog_test
