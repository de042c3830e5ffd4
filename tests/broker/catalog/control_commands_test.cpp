#include "broker/catalog/control_commands.hpp"

#include <doctest/doctest.h>

#include "broker/catalog/assignment/partitions.hpp"
#include "broker/catalog/catalog.hpp"
#include "broker/queue/arguments.hpp"
#include "broker/queue/former_arguments.hpp"
#include "broker/queue/queue_types.hpp"

namespace warren::control_commands_test {

using namespace warren::broker;
using amqp::Table;
using amqp::Void;

// One node with the queue "q".
struct ControlledQueue {
  explicit ControlledQueue(Table arguments = Table(), FeatureLevel level = kFeatureLevel) {
    REQUIRE(catalog.apply(AddVhost{"/"}).ok());
    const AddNode node{"a", broker::NodeKind::disc, "h", 1, 0, level};
    REQUIRE(catalog.apply(node).ok());
    REQUIRE(catalog.apply(NodeUp{NodeId(1), 1, "", 0, {}, level}).ok());
    declared.vhost = catalog.find_vhost("/")->id;
    declared.name = "q";
    declared.durable = true;
    declared.owner = NodeId(1);
    declared.type = declared_type(arguments, QueueType::classic);
    declared.arguments = std::move(arguments);
    REQUIRE(catalog.apply(DeclareQueue{declared}).ok());
  }

  const QueueDefinition& queue() const { return *catalog.find_queue(declared.vhost, "q"); }
  // Returns the text of the error, or an empty one.
  std::string run(const Command& command) {
    const auto result = catalog.apply(command);
    return result ? std::string() : result.error().text;
  }
  std::string update(const std::string& name, amqp::Value value) {
    return run(UpdateQueue{queue().ref.id, {{{name, std::move(value)}}}});
  }
  bool accepts(Table arguments) const {
    QueueDefinition wanted = declared;
    wanted.arguments = std::move(arguments);
    return !check_equivalence(queue(), wanted, "/");
  }

  Catalog catalog;
  QueueDefinition declared;
};

TEST_CASE("an updated queue accepts declarations with its old and its new arguments, and no others") {
  ControlledQueue world(Table{{{"x-max-length", 10}, {"x-message-ttl", 100}}});
  CHECK(world.run(UpdateQueue{world.queue().ref.id, {{{"x-max-length", 20}, {"x-message-ttl", Void()}}}}).empty());
  CHECK(world.queue().arguments == Table{{{"x-max-length", 20}}});
  CHECK(world.accepts(world.declared.arguments));
  CHECK(world.accepts({{{"x-max-length", 20}}}));
  CHECK_FALSE(world.accepts({{{"x-max-length", 30}}}));
  CHECK_FALSE(world.accepts({}));
}

TEST_CASE("after many updates a queue still accepts the declared value and the latest ones") {
  ControlledQueue world;
  for (int limit = 1; limit <= 100; ++limit) REQUIRE(world.update("x-max-length", limit).empty());
  CHECK(are_former_arguments(world.queue().controls->former_arguments));
  CHECK(world.accepts({}));
  CHECK(world.accepts({{{"x-max-length", 93}}}));
  CHECK_FALSE(world.accepts({{{"x-max-length", 92}}}));
}

TEST_CASE("a rate is the same in every encoding") {
  const ControlledQueue world(Table{{{"x-delivery-rate", 0.1}}});
  for (const amqp::Value& rate : {amqp::Value(0.1F), amqp::Value("0.1"), amqp::Value(amqp::Decimal{1, 1})})
    CHECK(world.accepts({{{"x-delivery-rate", rate}}}));
  CHECK_FALSE(world.accepts({{{"x-delivery-rate", 1}}}));
}

TEST_CASE("a refused update names its reason and changes nothing") {
  ControlledQueue world(Table{{{"x-max-priority", 5}}});
  const Revision before = world.catalog.revision();
  const auto is_refused = [&](const std::string& name, amqp::Value value, std::string_view reason) {
    const std::string error = world.run(UpdateQueue{world.queue().ref.id, {{{"x-max-length", 1}, {name, value}}}});
    CAPTURE(error);
    CHECK(error.find(reason) != std::string::npos);
  };
  is_refused("x-queue-type", "quorum", "convert_queue");
  is_refused("x-max-priority", Void(), "stored by priority");
  is_refused("x-partitions", 2, "set_partitions");
  is_refused("x-single-active-consumer", true, "consumers rely on it");
  is_refused("x-mesage-ttl", Void(), "did you mean 'x-message-ttl'?");
  is_refused("x-max-age", "1D", "a classic queue does not support it");
  is_refused("x-message-ttl", -1, "-1 is out of range");
  is_refused("x-delivery-rate", 0, "deliveries per second");
  is_refused("x-delivery-rate", "nan", "deliveries per second");
  is_refused("x-dead-letter-routing-key", "k", "requires x-dead-letter-exchange");
  is_refused("x-overflow", "reject", "one of drop-head, reject-publish, reject-publish-dlx");
  is_refused("x-expires", "60s", "an integer");
  CHECK(world.catalog.revision() == before);
}

TEST_CASE("an update may repeat fixed arguments, and remove unknown ones") {
  ControlledQueue world(Table{{{"x-max-priority", 5}, {"x-mesage-ttl", 1}}});
  CHECK(world.update("x-queue-type", "classic").empty());
  CHECK(world.update("x-max-priority", 5).empty());
  CHECK(world.update("x-mesage-ttl", Void()).empty());
  CHECK(world.queue().arguments == Table{{{"x-max-priority", 5}}});
}

TEST_CASE("all partitions get the controls, including later ones, and share the rate") {
  ControlledQueue world(Table{{{"x-partitions", 2}}});
  const QueueId id = world.queue().ref.id;
  CHECK(world.update("x-delivery-rate", 100).empty());
  CHECK(world.run(SetPaused{id, 7}).empty());
  CHECK(world.run(SetPartitions{id, 4}).empty());
  for_each_partition(world.catalog, world.queue(), [&](const QueueDefinition& partition) {
    QueueSettings settings = settings_of(partition, nullptr);
    add_partition_settings(world.catalog, partition, settings);
    CHECK(settings.is_paused);
    CHECK(settings.delivery_rate == 25.0);
  });
  CHECK_FALSE(world.update("x-expires", 1000).empty());
}

TEST_CASE("a second pause keeps the time of the first") {
  ControlledQueue world;
  for (const std::uint64_t since_s : {7U, 9U}) CHECK(world.run(SetPaused{world.queue().ref.id, since_s}).empty());
  CHECK(world.queue().controls->paused_at_s == 7);
}

TEST_CASE("a stream can be neither paused nor limited to a rate") {
  ControlledQueue world(Table{{{"x-queue-type", "stream"}}});
  CHECK_FALSE(world.run(SetPaused{world.queue().ref.id, 7}).empty());
  CHECK_FALSE(world.update("x-delivery-rate", 1).empty());
  CHECK(world.update("x-max-age", "1D").empty());
}

TEST_CASE("no control is used while a node of the previous release is a member") {
  ControlledQueue world(Table{{{"x-queue-type", "quorum"}, {"x-delivery-limit", 3}}}, kOldestPeerLevel);
  const QueueId id = world.queue().ref.id;
  CHECK_FALSE(world.update("x-max-length", 1).empty());
  CHECK_FALSE(world.run(SetPaused{id, 7}).empty());
  CHECK(world.run(ConvertQueue{id, QueueType::classic}).find("queue_controls") != std::string::npos);
  CHECK_FALSE(check_controls_supported(world.catalog, world.declared));
  world.declared.type = QueueType::classic;
  CHECK(check_controls_supported(world.catalog, world.declared));
}

}  // namespace warren::control_commands_test
