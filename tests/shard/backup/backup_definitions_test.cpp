#include "shard/backup/backup_definitions.hpp"

#include <doctest/doctest.h>

#include "broker/catalog/codec/catalog_image.hpp"
#include "shard/backup/obstacles.hpp"

namespace warren::backup_definitions_test {

using namespace warren::shard;
using namespace warren::broker;

// Node 2 of three owns the quorum queue "kept" and the transient queue "gone". Both are bound.
struct ThreeNodes {
  ThreeNodes() {
    for (const Command& command : default_definitions("hash")) apply(command);
    for (const char* name : {"a", "b", "c"}) {
      apply(AddNode{.name = name, .kind = broker::NodeKind::disc, .host = "localhost"});
      apply(NodeUp{.node = catalog.find_node(name)->id, .incarnation = 1, .host = "localhost"});
    }
    declare("kept", QueueType::quorum);
    declare("gone", QueueType::classic);
  }

  void apply(const Command& command) { REQUIRE(catalog.apply(command).ok()); }
  void declare(const std::string& name, QueueType type) {
    QueueDefinition queue;
    queue.vhost = catalog.find_vhost("/")->id;
    queue.name = name;
    queue.durable = type == QueueType::quorum;
    queue.owner = NodeId(2);
    queue.type = type;
    apply(DeclareQueue{queue});
    apply(Bind{.vhost = queue.vhost, .source = "amq.fanout", .destination = name, .routing_key = "", .arguments = {}});
  }

  Catalog catalog;
};

TEST_CASE_FIXTURE(ThreeNodes, "the first node of a restored cluster holds the only replica of each durable queue") {
  const VhostId vhost = catalog.find_vhost("/")->id;
  const QueueDefinition& before = *catalog.find_queue(vhost, "kept");
  REQUIRE(before.mirrors.size() == 2);
  CatalogImage image;
  for (const DefinitionWrite& write : backup_definitions(all_definition_writes(catalog)).writes) image.apply(write);
  Catalog restored;
  CHECK(image.restore(restored).warnings.empty());
  REQUIRE(restored.apply(AddNode{.name = "other", .kind = broker::NodeKind::disc, .host = "localhost"}).ok());
  const QueueDefinition& after = *restored.find_queue(vhost, "kept");
  CHECK(after.owner == restored.find_node("other")->id);
  CHECK((after.mirrors.empty() && after.in_sync.empty() && after.ref.epoch > before.ref.epoch));
  CHECK((restored.node_count() == 1 && restored.queue_count() == 1 && restored.binding_count() == 1));
}

TEST_CASE_FIXTURE(ThreeNodes, "a backup names its queues with their counts, and those that it lacks with the reason") {
  const BackupDefinitions definitions = backup_definitions(all_definition_writes(catalog));
  const auto& [id, queue] = *definitions.queues.begin();
  CHECK(queue_table(definitions, {{id, 12}}) == "vhost\tname\ttype\tmessages\n/\tkept\tquorum\t12\n");
  Obstacles obstacles;
  obstacles.add("no majority");
  obstacles.add("the owner is down", queue);
  CHECK(obstacles.text() == "\nno majority\nthe owner is down:\n  queue 'kept' in vhost '/'");
}

}  // namespace warren::backup_definitions_test
