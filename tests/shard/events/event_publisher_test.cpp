#include "shard/events/event_publisher.hpp"

#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "base/limits.hpp"
#include "tests/broker/catalog/world.hpp"

namespace warren::shard {
namespace {

using broker::Names;
using broker::table;

constexpr Now kNow{.instant_ms = 7, .wall_s = 1'700'000'000};

// A catalog whose changes are published as events.
class PublisherFixture {
 public:
  broker::CatalogFixture catalog;

  // Binds the queue "events" with this key. Drops the events of the binding itself.
  void subscribe(std::string key) {
    if (!catalog.has_queue("events")) catalog.declare_queue("events");
    catalog.bind("amq.rabbitmq.event", "events", std::move(key));
  }
  void apply(const broker::Command& command, std::string_view user = "guest") {
    event_publisher_.emit({catalog.apply(command)}, user, kNow);
  }
  void emit(const cluster::NodeEvent& happening) { event_publisher_.emit(happening, "me@h", kNow); }
  broker::Command declare(std::string name) { return broker::DeclareQueue{catalog.queue_definition(std::move(name))}; }

  std::vector<broker::MessageRef> messages() {
    std::vector<broker::MessageRef> messages;
    for (broker::AddressedCommand& addressed : std::exchange(queue_commands_, {}))
      messages.push_back(std::get<broker::Enqueue>(addressed.command).message);
    return messages;
  }
  // Routing keys of the events since the last call.
  Names take_keys() {
    Names keys;
    for (const broker::MessageRef& message : messages()) keys.emplace_back(message->routing_key());
    return keys;
  }
  // Requires: exactly one event since the last call.
  amqp::Table take_headers() {
    const auto published = messages();
    REQUIRE(published.size() == 1);
    auto properties = amqp::decode_properties(published.front()->properties());
    REQUIRE(properties.ok());
    return properties->headers;
  }

 private:
  broker::Router router_{catalog.catalog()};
  std::vector<broker::AddressedCommand> queue_commands_;
  std::vector<broker::HistoryMessage> history_messages_;
  InternalPublisher publisher_{catalog.catalog(), router_, catalog.rng(), queue_commands_, history_messages_};
  EventPublisher event_publisher_{catalog.catalog(), publisher_};
};

constexpr std::int64_t kNowMs = kNow.wall_s * 1000;

}  // namespace

TEST_CASE("no event is published without a subscriber") {
  PublisherFixture fixture;
  fixture.apply(fixture.declare("q"));
  fixture.emit(cluster::PeerReachability{"b@h", true});
  fixture.subscribe("queue.created");
  fixture.apply(broker::DeleteQueue{fixture.catalog.queue_id("q")});
  CHECK(fixture.messages().empty());
}

TEST_CASE("an event is a persistent message without a body, with a timestamp") {
  PublisherFixture fixture;
  fixture.subscribe("#");
  fixture.apply(fixture.declare("q"));
  const auto published = fixture.messages();
  REQUIRE(published.size() == 1);
  CHECK(published.front()->exchange() == "amq.rabbitmq.event");
  CHECK(published.front()->routing_key() == "queue.created");
  CHECK(published.front()->body().empty());
  CHECK(published.front()->traits().persistent);
  amqp::PropertiesView properties;
  REQUIRE(amqp::scan_properties(published.front()->properties(), properties));
  CHECK(properties.persistent());
  CHECK(properties.timestamp == 1'700'000'000);
}

TEST_CASE("an event about a queue has its properties and its owner") {
  PublisherFixture fixture;
  fixture.subscribe("#");
  broker::QueueDefinition queue = fixture.catalog.queue_definition("q", {SessionId(9), NodeId(1), 2});
  queue.durable = true;
  queue.arguments = table({{"x-max-length", 5}});
  fixture.apply(broker::DeclareQueue{queue});
  CHECK(fixture.take_headers() == table({{"arguments", table({{"x-max-length", 5}})},
                                         {"auto_delete", false},
                                         {"durable", true},
                                         {"exclusive", true},
                                         {"name", "q"},
                                         {"owner_pid", "<1.2.9>"},
                                         {"timestamp_in_ms", kNowMs},
                                         {"user_who_performed_action", "guest"},
                                         {"vhost", "/"}}));
  fixture.apply(broker::DeleteExclusiveQueues{{SessionId(9), NodeId(1), 2}}, "");
  CHECK(
      fixture.take_headers() ==
      table(
          {{"name", "q"}, {"timestamp_in_ms", kNowMs}, {"user_who_performed_action", "rmq-internal"}, {"vhost", "/"}}));
}

TEST_CASE("arguments that are nested too deep for a header are left out") {
  PublisherFixture fixture;
  fixture.subscribe("#");
  broker::QueueDefinition queue = fixture.catalog.queue_definition("q");
  for (int depth = 0; depth < limits::kTableDepthMax + 2 && amqp::is_encodable(queue.arguments); ++depth)
    queue.arguments = table({{"deeper", std::exchange(queue.arguments, {})}});
  queue.arguments = std::move(*queue.arguments.entries.front().second.get<amqp::Table>());
  REQUIRE(amqp::is_encodable(queue.arguments));
  fixture.apply(broker::DeclareQueue{queue});
  CHECK(fixture.take_headers().find("arguments")->get<amqp::Table>()->empty());
}

TEST_CASE("4.12 an event about an exchange has its type") {
  PublisherFixture fixture;
  fixture.subscribe("exchange.*");
  fixture.apply(broker::DeclareExchange{fixture.catalog.exchange_definition("x", "fanout")});
  CHECK(fixture.take_headers() == table({{"arguments", amqp::Table()},
                                         {"auto_delete", false},
                                         {"durable", false},
                                         {"internal", false},
                                         {"name", "x"},
                                         {"timestamp_in_ms", kNowMs},
                                         {"type", "fanout"},
                                         {"user_who_performed_action", "guest"},
                                         {"vhost", "/"}}));
  fixture.apply(broker::DeleteExchange{fixture.catalog.vhost(), "x"});
  CHECK(*fixture.take_headers().find("name")->text() == "x");
}

TEST_CASE("4.12 an event about a binding has its source and destination, even if they were deleted") {
  PublisherFixture fixture;
  fixture.subscribe("binding.*");
  fixture.catalog.declare_queue("q");
  fixture.catalog.declare_exchange("x", "fanout");
  fixture.apply(fixture.catalog.queue_binding("amq.direct", "q", "k"));
  amqp::Table headers = fixture.take_headers();
  const amqp::Table wanted = table({{"arguments", amqp::Table()},
                                    {"destination_kind", "queue"},
                                    {"destination_name", "q"},
                                    {"routing_key", "k"},
                                    {"source_kind", "exchange"},
                                    {"source_name", "amq.direct"},
                                    {"timestamp_in_ms", kNowMs},
                                    {"user_who_performed_action", "guest"},
                                    {"vhost", "/"}});
  CHECK(headers == wanted);
  fixture.apply(broker::DeleteQueue{fixture.catalog.queue_id("q")});
  CHECK(fixture.take_headers() == wanted);
  fixture.apply(fixture.catalog.exchange_binding("amq.direct", "x", "k"));
  CHECK(fixture.take_keys() == Names{"binding.created"});
  fixture.apply(broker::DeleteExchange{fixture.catalog.vhost(), "x"});
  headers = fixture.take_headers();
  CHECK(*headers.find("destination_name")->text() == "x");
  CHECK(*headers.find("destination_kind")->text() == "exchange");
}

TEST_CASE("4.12 the events of one command are published in order, also for other vhosts") {
  PublisherFixture fixture;
  fixture.subscribe("#");
  fixture.catalog.declare_queue("q");
  fixture.catalog.declare_auto_delete_exchange("x", "fanout");
  fixture.catalog.bind("x", "q");
  fixture.apply(broker::DeleteQueue{fixture.catalog.queue_id("q")});
  CHECK(fixture.take_keys() == Names{"binding.deleted", "queue.deleted", "exchange.deleted"});
  fixture.apply(broker::AddVhost{"other"});
  Names made(7, "exchange.created");
  made.emplace_back("vhost.created");
  CHECK(fixture.take_keys() == made);
  fixture.apply(broker::DeleteVhost{"other"});
  const auto published = fixture.messages();
  REQUIRE(published.size() == 8);
  CHECK(published.back()->routing_key() == "vhost.deleted");
  CHECK(*amqp::decode_properties(published.front()->properties())->headers.find("vhost")->text() == "other");
}

TEST_CASE("4.12 events about vhosts have their name") {
  PublisherFixture fixture;
  fixture.subscribe("vhost.*");
  const amqp::Table wanted =
      table({{"name", "other"}, {"timestamp_in_ms", kNowMs}, {"user_who_performed_action", "guest"}});
  fixture.apply(broker::AddVhost{"other"});
  CHECK(fixture.take_headers() == wanted);
  fixture.apply(broker::DeleteVhost{"other"});
  CHECK(fixture.take_headers() == wanted);
}

TEST_CASE("4.12 created, changed and deleted users cause events without passwords") {
  PublisherFixture fixture;
  fixture.subscribe("user.#");
  const amqp::Table wanted =
      table({{"name", "bob"}, {"timestamp_in_ms", kNowMs}, {"user_who_performed_action", "guest"}});
  fixture.apply(broker::PutUser{{"bob", "h1", {}}});
  CHECK(fixture.take_headers() == wanted);
  fixture.apply(broker::PutUser{{"bob", "h2", {"management", "monitoring"}}});
  CHECK(fixture.take_keys() == Names{"user.password.changed", "user.tags.set"});
  fixture.apply(broker::PutUser{{"bob", "h2", {"management"}}});
  CHECK(*fixture.take_headers().find("tags")->get<amqp::Array>() == amqp::Array{"management"});
  fixture.apply(broker::PutUser{{"bob", "", {"management"}}});
  CHECK(fixture.take_keys() == Names{"user.password.cleared"});
  fixture.apply(broker::DeleteUser{"bob"});
  CHECK(fixture.take_keys() == Names{"user.deleted"});
  fixture.apply(broker::PutUser{{"eve", "h", {"administrator"}}});
  CHECK(fixture.take_keys() == Names{"user.created", "user.tags.set"});
}

TEST_CASE("4.12 permissions cause events when they are set and cleared") {
  PublisherFixture fixture;
  fixture.subscribe("permission.*");
  fixture.apply(broker::AddVhost{"other"});
  fixture.apply(broker::PutUser{{"bob", "h", {}}});
  fixture.apply(broker::SetPermission{"other", "bob", "c", "w", "r"});
  CHECK(fixture.take_headers() == table({{"configure", "c"},
                                         {"read", "r"},
                                         {"timestamp_in_ms", kNowMs},
                                         {"user", "bob"},
                                         {"user_who_performed_action", "guest"},
                                         {"vhost", "other"},
                                         {"write", "w"}}));
  fixture.apply(broker::DeleteVhost{"other"});
  CHECK(
      fixture.take_headers() ==
      table(
          {{"timestamp_in_ms", kNowMs}, {"user", "bob"}, {"user_who_performed_action", "guest"}, {"vhost", "other"}}));
  fixture.apply(broker::SetPermission{"/", "bob", "", "", ""});
  fixture.apply(broker::DeleteUser{"bob"});
  CHECK(fixture.take_keys() == Names{"permission.created", "permission.deleted"});
}

TEST_CASE("4.12 topic permissions and limits of vhosts cause events") {
  PublisherFixture fixture;
  fixture.apply(broker::PutUser{{"bob", "h", {}}});
  fixture.subscribe("#");
  fixture.apply(broker::SetTopicPermission{"/", "bob", "amq.topic", "w", "r"});
  CHECK(fixture.take_headers() == table({{"exchange", "amq.topic"},
                                         {"read", "r"},
                                         {"timestamp_in_ms", kNowMs},
                                         {"user", "bob"},
                                         {"user_who_performed_action", "guest"},
                                         {"vhost", "/"},
                                         {"write", "w"}}));
  fixture.apply(broker::ClearTopicPermission{"/", "bob", ""});
  fixture.apply(broker::SetVhostLimits{"/", {{}, 5u}});
  fixture.apply(broker::SetVhostLimits{"/", {}});
  CHECK(fixture.take_keys() == Names{"topic.permission.deleted", "vhost.limits.set", "vhost.limits.cleared"});
}

TEST_CASE("parameters and limits of users cause events without the value of the parameter") {
  PublisherFixture fixture;
  fixture.apply(broker::PutUser{{"bob", "h", {}}});
  fixture.subscribe("#");
  fixture.apply(broker::SetParameter{"/", "shovel", "s", "{}"});
  CHECK(fixture.take_headers() == table({{"component", "shovel"},
                                         {"name", "s"},
                                         {"timestamp_in_ms", kNowMs},
                                         {"user_who_performed_action", "guest"},
                                         {"vhost", "/"}}));
  fixture.apply(broker::ClearParameter{"/", "shovel", "s"});
  fixture.apply(broker::SetParameter{"", "", "g", "1"});
  fixture.apply(broker::SetUserLimits{"bob", {5u, {}}});
  fixture.apply(broker::SetUserLimits{"bob", {}});
  fixture.apply(broker::SetVhostMetadata{"/", {"d", {}, {}}});
  CHECK(fixture.take_keys() == Names{"parameter.cleared", "parameter.set", "user.limits.set", "user.limits.cleared"});
}

TEST_CASE("changes of the event exchange's own bindings are published to it") {
  PublisherFixture fixture;
  fixture.catalog.declare_queue("q");
  fixture.apply(fixture.catalog.queue_binding("amq.rabbitmq.event", "q", "#"));
  CHECK(fixture.take_keys() == Names{"binding.created"});
  fixture.apply(broker::DeleteVhost{"/"});
  CHECK(fixture.messages().empty());
}

TEST_CASE("added, removed, started and stopped nodes cause events with their names") {
  PublisherFixture fixture;
  fixture.subscribe("#");
  fixture.apply(broker::AddNode{"w1", broker::NodeKind::disc, "h", 1});
  fixture.apply(broker::NodeUp{NodeId(1), 5, "h", 1});
  fixture.apply(broker::SetDraining{NodeId(1), true});
  fixture.apply(broker::SetDraining{NodeId(1), false});
  fixture.apply(broker::NodeDown{NodeId(1), 5});
  CHECK(fixture.take_keys() ==
        Names{"node.added", "node.up", "maintenance.draining", "maintenance.revived", "node.down"});
  fixture.apply(broker::RemoveNode{NodeId(1)});
  CHECK(*fixture.take_headers().find("node")->text() == "w1");
}

TEST_CASE("policies cause events when they are set and cleared, with separate keys for operator policies") {
  PublisherFixture fixture;
  fixture.subscribe("#");
  broker::SetPolicy set{"/", {}};
  set.policy.name = "p";
  set.policy.pattern = "^q";
  set.policy.definition = table({{"max-length", std::int64_t{2}}});
  fixture.apply(set);
  const amqp::Table headers = fixture.take_headers();
  CHECK(*headers.find("name")->text() == "p");
  CHECK(*headers.find("pattern")->text() == "^q");
  CHECK(*headers.find("apply-to")->text() == "all");
  CHECK(*headers.find("vhost")->text() == "/");
  set.policy.kind = broker::PolicyKind::operators;
  fixture.apply(set);
  fixture.apply(broker::ClearPolicy{"/", broker::PolicyKind::operators, "p"});
  fixture.apply(broker::ClearPolicy{"/", broker::PolicyKind::user, "p"});
  CHECK(fixture.take_keys() == Names{"operator.policy.set", "operator.policy.cleared", "policy.cleared"});
}

TEST_CASE("changes of a queue's mirrors cause events with the affected node") {
  PublisherFixture fixture;
  fixture.subscribe("queue.#");
  for (const char* name : {"a", "b"}) fixture.apply(broker::AddNode{name, broker::NodeKind::disc, "h", 1});
  for (const std::uint32_t node : {1u, 2u}) fixture.apply(broker::NodeUp{NodeId(node), 5, "h", 1});
  broker::QueueDefinition queue = fixture.catalog.queue_definition("q");
  queue.owner = NodeId(1);
  fixture.apply(broker::DeclareQueue{queue});
  CHECK(fixture.take_keys() == Names{"queue.created"});
  broker::SetPolicy set{"/", {}};
  set.policy.name = "ha";
  set.policy.pattern = "^q";
  set.policy.definition = table({{"ha-mode", "all"}});
  fixture.apply(set);
  fixture.apply(fixture.catalog.catalog().rest_of(set).value());
  const amqp::Table added = fixture.take_headers();
  CHECK(*added.find("name")->text() == "q");
  CHECK(*added.find("node")->text() == "b");
  const broker::QueueDefinition& q = *fixture.catalog.catalog().queue(fixture.catalog.queue_id("q"));
  fixture.apply(broker::SyncMirrors{q.ref.id, true});
  fixture.apply(broker::SyncMirrors{q.ref.id, false});
  fixture.apply(broker::SetInSync{q.ref.id, q.ref.epoch, q.mirrors_version, NodeId(2), true});
  CHECK(fixture.take_keys() == Names{"queue.sync.started", "queue.sync.cancelled", "queue.mirror.synchronised"});
  fixture.apply(broker::TransferOwner{q.ref.id, q.ref.epoch, NodeId(2)});
  const broker::ClearPolicy clear{"/", broker::PolicyKind::user, "ha"};
  fixture.apply(clear);
  fixture.apply(fixture.catalog.catalog().rest_of(clear).value());
  CHECK(fixture.take_keys() ==
        Names{"queue.owner.changed", "queue.mirror.added", "queue.mirror.synchronised", "queue.mirror.removed"});
}

TEST_CASE("node events are published like those of commands, and a rejected change names its user") {
  PublisherFixture fixture;
  fixture.subscribe("#");
  fixture.emit(cluster::PeerReachability{"b@h", false});
  CHECK(fixture.take_headers() == table({{"node", "b@h"},
                                         {"observer", "me@h"},
                                         {"timestamp_in_ms", kNowMs},
                                         {"user_who_performed_action", "rmq-internal"}}));
  fixture.emit(cluster::DefinitionRejected{"no disc", "bob", 2});
  CHECK(fixture.take_headers() == table({{"more", std::int64_t{2}},
                                         {"node", "me@h"},
                                         {"reason", "no disc"},
                                         {"timestamp_in_ms", kNowMs},
                                         {"user", "bob"},
                                         {"user_who_performed_action", "bob"}}));
  fixture.emit(cluster::AlarmChange{"disk", true});
  CHECK(fixture.take_keys() == Names{"alarm.set"});
}

}  // namespace warren::shard
