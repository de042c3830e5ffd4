#include "base/limits.hpp"
#include "tests/broker/catalog/world.hpp"

namespace warren::broker {
namespace {

using amqp::ReplyCode;

DeclareExchange declare(ExchangeDefinition wanted) { return {std::move(wanted)}; }

}  // namespace

TEST_CASE("declaring an exchange again changes nothing") {
  CatalogFixture world;
  CHECK(count_changes<ExchangeCreated>(world.declare_exchange("x", "topic")) == 1);
  const ExchangeId id = world.exchange_record("x").definition.id;
  const Revision before = world.catalog().revision();
  CHECK(world.declare_exchange("x", "topic").empty());
  CHECK(world.catalog().revision() == before);
  CHECK(world.exchange_record("x").definition.id == id);
  CHECK(world.catalog().exchange(id) == &world.exchange_record("x"));
}

TEST_CASE("a declared exchange has the requested properties, but not the requested id") {
  CatalogFixture world;
  ExchangeDefinition wanted = world.exchange_definition("x", "fanout", table({{"k", 1}}));
  wanted.id = ExchangeId(999);
  wanted.durable = wanted.internal = wanted.auto_delete = true;
  world.apply(declare(wanted));
  const ExchangeDefinition& stored = world.exchange_record("x").definition;
  CHECK(stored.id != ExchangeId(999));
  CHECK(stored.durable);
  CHECK(stored.internal);
  CHECK(stored.auto_delete);
  CHECK(stored.arguments == wanted.arguments);
}

TEST_CASE("amq.direct can be declared only with its own properties") {
  CatalogFixture world;
  ExchangeDefinition wanted = world.exchange_definition("amq.direct", "direct");
  CHECK(world.expect_error(declare(wanted)).text ==
        "inequivalent arg 'durable' for exchange 'amq.direct' in vhost '/': received 'false' but current is 'true'");
  wanted.durable = true;
  CHECK(world.apply(declare(wanted)).empty());
}

TEST_CASE("the default exchange cannot be declared, and the type is checked first") {
  CatalogFixture world;
  CHECK(world.expect_error(declare(world.exchange_definition("", "direct"))).code == ReplyCode::access_refused);
  CHECK(world.expect_error(declare(world.exchange_definition("", "nonesuch"))).code == ReplyCode::precondition_failed);
}

TEST_CASE("exchanges with a reserved name cannot be deleted, whether or not they exist") {
  CatalogFixture world;
  CHECK(world.expect_error(DeleteExchange{world.vhost(), ""}).text ==
        "operation not permitted on the default exchange");
  CHECK(world.expect_error(DeleteExchange{world.vhost(), "amq.direct"}).text ==
        "deletion of system exchange 'amq.direct' in vhost '/' not allowed");
  CHECK(world.expect_error(DeleteExchange{world.vhost(), "amq.nonexistent"}).code == ReplyCode::access_refused);
}

TEST_CASE("deleting a missing exchange changes nothing") {
  CatalogFixture world;
  const Revision before = world.catalog().revision();
  CHECK(world.apply(DeleteExchange{world.vhost(), "x"}).empty());
  CHECK(world.catalog().revision() == before);
}

TEST_CASE("an exchange is in use only as the source of a binding") {
  CatalogFixture world;
  world.declare_exchange("x", "fanout");
  world.declare_exchange("y", "fanout");
  world.bind_exchange("x", "y");
  const ClientError refusal = world.expect_error(DeleteExchange{world.vhost(), "x", true});
  CHECK(refusal.code == ReplyCode::precondition_failed);
  CHECK(refusal.text == "exchange 'x' in vhost '/' in use");
  CHECK(deleted_exchanges(world.apply(DeleteExchange{world.vhost(), "y", true})) == Names{"y"});
  CHECK(deleted_exchanges(world.apply(DeleteExchange{world.vhost(), "x", true})) == Names{"x"});
}

TEST_CASE("deleting an exchange deletes the bindings from it and to it, and its id is not reused") {
  CatalogFixture world;
  world.declare_queue("q");
  world.declare_exchange("x", "topic");
  world.bind("x", "q", "a");
  world.bind("x", "q", "b");
  world.bind_exchange("amq.topic", "x", "#");
  world.bind_exchange("x", "x", "loop");
  const ExchangeId id = world.exchange_record("x").definition.id;
  const auto changes = world.apply(DeleteExchange{world.vhost(), "x"});
  CHECK(count_changes<BindingDeleted>(changes) == 4);
  CHECK(std::holds_alternative<ExchangeDeleted>(changes.back()));
  CHECK(world.catalog().exchange(id) == nullptr);
  CHECK(world.catalog().binding_count() == 0);
  CHECK(world.catalog().bindings_of(world.queue_id("q")).empty());
  CHECK(world.exchange_record("amq.topic").outgoing_count == 0);
  CHECK(world.route("amq.topic", "a").empty());
  world.declare_exchange("x", "topic");
  CHECK(world.exchange_record("x").definition.id > id);
}

TEST_CASE("an auto-delete exchange is deleted with its last unbind") {
  CatalogFixture world;
  world.declare_queue("q");
  world.declare_auto_delete_exchange("x", "direct");
  world.bind("x", "q", "a");
  world.bind("x", "q", "b");
  CHECK(deleted_exchanges(world.apply(Unbind{world.queue_binding("x", "q", "a")})).empty());
  CHECK(world.apply(Unbind{world.queue_binding("x", "q", "none")}).empty());
  CHECK(deleted_exchanges(world.apply(Unbind{world.queue_binding("x", "q", "b")})) == Names{"x"});
  CHECK_FALSE(world.has_exchange("x"));
}

TEST_CASE("an auto-delete exchange is deleted with the last queue bound to it") {
  CatalogFixture world;
  world.declare_queue("q1");
  world.declare_queue("q2");
  world.declare_auto_delete_exchange("x", "fanout");
  world.bind("x", "q1");
  world.bind("x", "q1", "again");
  world.bind("x", "q2");
  CHECK(deleted_exchanges(world.delete_queue("q1")).empty());
  CHECK(deleted_exchanges(world.delete_queue("q2")) == Names{"x"});
}

TEST_CASE("deleting a destination exchange deletes the auto-delete exchanges bound to it, along the whole chain") {
  CatalogFixture world;
  for (const char* name : {"a", "b", "c"}) world.declare_auto_delete_exchange(name, "fanout");
  world.declare_exchange("d", "fanout");
  world.bind_exchange("a", "b");
  world.bind_exchange("b", "c");
  world.bind_exchange("c", "d");
  CHECK(deleted_exchanges(world.apply(DeleteExchange{world.vhost(), "d"})) == Names{"d", "c", "b", "a"});
  CHECK(world.catalog().binding_count() == 0);
}

TEST_CASE("deleting one exchange in a cycle of auto-delete exchanges deletes all of them") {
  CatalogFixture world;
  for (const char* name : {"a", "b", "c"}) world.declare_auto_delete_exchange(name, "fanout");
  world.bind_exchange("a", "b");
  world.bind_exchange("b", "c");
  world.bind_exchange("c", "a");
  CHECK(deleted_exchanges(world.apply(DeleteExchange{world.vhost(), "b"})) == Names{"b", "a", "c"});
}

TEST_CASE("a very long chain of auto-delete exchanges can be deleted") {
  CatalogFixture world;
  constexpr int kLength = 20000;
  for (int i = 0; i <= kLength; ++i) world.declare_auto_delete_exchange("x" + std::to_string(i), "fanout");
  for (int i = 0; i < kLength; ++i) world.bind_exchange("x" + std::to_string(i), "x" + std::to_string(i + 1));
  const auto changes = world.apply(DeleteExchange{world.vhost(), "x" + std::to_string(kLength)});
  CHECK(deleted_exchanges(changes).size() == kLength + 1);
}

TEST_CASE("one command deletes a bounded number of an exchange's bindings, and the next one continues") {
  CatalogFixture world;
  world.declare_queue("q");
  world.declare_exchange("source", "fanout");
  world.declare_auto_delete_exchange("x", "topic");
  world.bind_exchange("source", "x");
  for (std::size_t i = 0; i < limits::kRemovedPerCommandMax; ++i) world.bind("x", "q", std::to_string(i));
  const DeleteExchange command{world.vhost(), "x"};
  CHECK(world.apply(command).size() == limits::kRemovedPerCommandMax);
  CHECK(world.has_exchange("x"));
  CHECK(world.catalog().rest_of(command).has_value());
  CHECK(world.apply(command).size() == 2);
  CHECK_FALSE(world.has_exchange("x"));
  CHECK_FALSE(world.catalog().rest_of(command).has_value());
}

TEST_CASE("an auto-delete exchange that was never bound stays") {
  CatalogFixture world;
  world.declare_queue("q");
  world.declare_auto_delete_exchange("x", "direct");
  world.apply(Unbind{world.queue_binding("x", "q", "none")});
  world.delete_queue("q");
  CHECK(world.has_exchange("x"));
}

TEST_CASE("losing an inbound binding does not delete an auto-delete exchange") {
  CatalogFixture world;
  world.declare_exchange("source", "fanout");
  world.declare_auto_delete_exchange("x", "fanout");
  world.bind_exchange("source", "x");
  world.apply(Unbind{world.exchange_binding("source", "x")});
  CHECK(world.has_exchange("x"));
  world.bind_exchange("source", "x");
  world.apply(DeleteExchange{world.vhost(), "source"});
  CHECK(world.has_exchange("x"));
}

}  // namespace warren::broker
