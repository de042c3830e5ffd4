#include "shard/storage/queue_manifest.hpp"

#include <doctest/doctest.h>

#include <memory>
#include <string>

#include "broker/catalog/codec/catalog_image.hpp"

namespace warren::queue_manifest_test {

using namespace warren::broker;
using shard::QueueManifest;

namespace {

constexpr NodeId kDisc{1};
constexpr NodeId kRam{2};

// The catalog of a ram node, and its disk.
struct RamNode {
  RamNode() {
    apply(AddNode{"disc", broker::NodeKind::disc, "h", 1});
    apply(AddNode{"ram", broker::NodeKind::ram, "h", 2});
    apply(NodeUp{kDisc, 1, "h", 1});
    apply(NodeUp{kRam, 2, "h", 2});
  }

  void store(const QueueManifest::Writes& writes) {
    for (const DefinitionWrite& write : writes) {
      disk.apply(write);
      written += write.key + write.value;
    }
  }
  void apply(const Command& command) {
    const auto applied = catalog.apply(command);
    REQUIRE(applied.ok());
    QueueManifest::Writes writes;
    definition_writes(catalog, *applied, writes);
    store(manifest.filter(writes, catalog));
  }
  QueueId declare(const std::string& vhost, const std::string& name, NodeId owner, bool durable = true) {
    apply(AddVhost{vhost});
    DeclareQueue command;
    command.queue.vhost = catalog.find_vhost(vhost)->id;
    command.queue.name = name;
    command.queue.durable = durable;
    command.queue.owner = owner;
    command.queue.declared_on = 3;
    command.queue.arguments.set("x-max-priority", amqp::Value(std::int32_t{4}));
    command.queue.arguments.set("x-dead-letter-exchange", amqp::Value("exchange of " + name));
    apply(command);
    return catalog.find_queue(command.queue.vhost, name)->ref.id;
  }
  std::unique_ptr<Catalog> recover() const {
    auto recovered = std::make_unique<Catalog>();
    (void)disk.restore(*recovered);
    return recovered;
  }

  Catalog catalog;
  QueueManifest manifest{kRam, catalog};
  CatalogImage disk;
  std::string written;
};

}  // namespace

TEST_CASE("a ram node writes the names of its durable queues and their vhosts, and no other name") {
  RamNode node;
  FirstUser user;
  user.vhost = "v";
  user.name = "secret user";
  for (const Command& command : default_definitions("secret hash", user)) node.apply(command);
  const QueueId own = node.declare("v", "own", kRam);
  node.declare("v", "secret transient", kRam, false);
  node.declare("secret vhost", "secret queue", kDisc);
  node.store(node.manifest.replace(node.catalog));
  CHECK(node.written.find("secret") == std::string::npos);
  const auto recovered = node.recover();
  CHECK(recovered->node_count() == 2);
  REQUIRE(recovered->queue(own) != nullptr);
  CHECK(recovered->queue(own)->name == "own");
  CHECK_FALSE(recovered->queue(own)->lacks_arguments);
  CHECK(recovered->queue(own)->arguments == node.catalog.queue(own)->arguments);
  CHECK(recovered->vhost(recovered->queue(own)->vhost)->name == "v");
}

TEST_CASE("recovery on a ram node can place the messages of a queue that the manifest lists for another node") {
  RamNode node;
  const QueueId other = node.declare("v", "other", kDisc);
  const auto recovered = node.recover();
  const QueueDefinition* queue = recovered->queue(other);
  REQUIRE(queue != nullptr);
  CHECK(queue->survives_restart());
  CHECK(queue->declared_on == 3);
  CHECK(queue->arguments.find("x-max-priority") != nullptr);
}

TEST_CASE("a restarted ram node erases the records of what was deleted while it was down") {
  RamNode node;
  const QueueId former = node.declare("v", "q", kRam);
  const QueueManifest restarted(kRam, *node.recover());
  const CatalogImage disk = node.disk;
  node.apply(DeleteVhost{"v"});
  const QueueId present = node.declare("v", "q", kRam);
  node.disk = disk;
  node.manifest = restarted;
  node.store(node.manifest.replace(node.catalog));
  CHECK(node.recover()->queue(former) == nullptr);
  CHECK(node.recover()->queue(present) != nullptr);
}

}  // namespace warren::queue_manifest_test
