#include "broker/catalog/binding_identity.hpp"
#include "tests/broker/catalog/world.hpp"

#include <set>

namespace warren::broker {
namespace {

using amqp::ReplyCode;

std::size_t size(const auto& bindings) {
  std::size_t count = 0;
  for ([[maybe_unused]] const Binding& binding : bindings) ++count;
  return count;
}

}  // namespace

TEST_CASE("bind reports a missing exchange or queue, the source first") {
  CatalogFixture world;
  world.declare_queue("q");
  const ClientError queue = world.expect_error(world.queue_binding("amq.direct", "nq"));
  CHECK(queue.code == ReplyCode::not_found);
  CHECK(queue.text == "no queue 'nq' in vhost '/'");
  CHECK(world.expect_error(world.queue_binding("nx", "q")).text == "no exchange 'nx' in vhost '/'");
  CHECK(world.expect_error(world.queue_binding("nx", "nq")).text == "no exchange 'nx' in vhost '/'");
}

TEST_CASE("the default exchange cannot be bound or unbound, on either end") {
  CatalogFixture world;
  world.declare_queue("q");
  for (const Bind& bind : {world.queue_binding("", "q"), world.exchange_binding("", "amq.topic"),
                           world.exchange_binding("amq.topic", ""), world.queue_binding("", "missing")}) {
    CHECK(world.expect_error(bind).text == "operation not permitted on the default exchange");
    CHECK(world.expect_error(Unbind{bind}).code == ReplyCode::access_refused);
  }
  CHECK(world.expect_error(world.exchange_binding("amq.topic", "nx")).text == "no exchange 'nx' in vhost '/'");
  CHECK(world.apply(Unbind{world.exchange_binding("nx", "amq.topic")}).empty());
}

TEST_CASE("unbinding a missing binding changes nothing") {
  CatalogFixture world;
  world.declare_queue("q");
  const Revision before = world.catalog().revision();
  CHECK(world.apply(Unbind{world.queue_binding("amq.direct", "q", "k")}).empty());
  CHECK(world.apply(Unbind{world.queue_binding("amq.direct", "nq", "k")}).empty());
  CHECK(world.apply(Unbind{world.queue_binding("nx", "q", "k")}).empty());
  CHECK(world.catalog().revision() == before);
}

TEST_CASE("the same key with other arguments is another binding, and unbind removes exactly one") {
  CatalogFixture world;
  world.declare_queue("q");
  const amqp::Table one = table({{"a", 1}, {"b", "x"}});
  const amqp::Table other = table({{"a", 2}, {"b", "x"}});
  CHECK(world.bind("amq.direct", "q", "k", one).size() == 1);
  CHECK(world.bind("amq.direct", "q", "k", other).size() == 1);
  CHECK(world.bind("amq.direct", "q", "k").size() == 1);
  CHECK(world.catalog().binding_count() == 3);
  world.apply(Unbind{world.queue_binding("amq.direct", "q", "k", one)});
  CHECK(world.catalog().find_binding(world.queue_binding("amq.direct", "q", "k", one)) == nullptr);
  CHECK(world.catalog().find_binding(world.queue_binding("amq.direct", "q", "k", other)) != nullptr);
  CHECK(world.catalog().find_binding(world.queue_binding("amq.direct", "q", "k")) != nullptr);
  CHECK(world.route("amq.direct", "k") == Names{"q"});
}

TEST_CASE("the order of a binding's arguments does not matter, their types do") {
  CatalogFixture world;
  world.declare_queue("q");
  world.bind("amq.direct", "q", "k", table({{"a", 1}, {"b", "x"}, {"c", true}}));
  CHECK(world.bind("amq.direct", "q", "k", table({{"c", true}, {"b", "x"}, {"a", 1}})).empty());
  CHECK(world.bind("amq.direct", "q", "k", table({{"a", std::int64_t{1}}, {"b", "x"}, {"c", true}})).size() == 1);
  CHECK(world.apply(Unbind{world.queue_binding("amq.direct", "q", "k", table({{"b", "x"}, {"a", 1}, {"c", true}}))})
            .size() == 1);
}

TEST_CASE("a queue and an exchange with the same name and number are different destinations") {
  CatalogFixture world;
  world.declare_queue("same");
  world.declare_exchange("same", "fanout");
  world.bind("amq.fanout", "same");
  world.bind_exchange("amq.fanout", "same");
  CHECK(world.catalog().binding_count() == 2);
  world.apply(Unbind{world.exchange_binding("amq.fanout", "same")});
  CHECK(world.catalog().find_binding(world.queue_binding("amq.fanout", "same")) != nullptr);
}

TEST_CASE("bindings are listed at both ends in order of creation") {
  CatalogFixture world;
  world.declare_queue("q");
  world.declare_exchange("x", "direct");
  for (const char* key : {"c", "a", "b"}) world.bind("x", "q", key);
  world.bind_exchange("x", "amq.topic", "d");
  std::string keys;
  for (const Binding& binding : world.exchange_record("x").outgoing) keys += binding.definition.routing_key;
  CHECK(keys == "cabd");
  keys.clear();
  for (const Binding& binding : world.catalog().bindings_of(world.queue_id("q")))
    keys += binding.definition.routing_key;
  CHECK(keys == "cab");
  CHECK(world.exchange_record("x").outgoing_count == 4);
  CHECK(world.exchange_record("amq.topic").incoming_count == 1);
  CHECK(size(world.exchange_record("amq.topic").incoming) == 1);
  CHECK(size(world.catalog().bindings_of(QueueId(999))) == 0);
}

TEST_CASE("a BindingCreated change contains the fields of the binding") {
  CatalogFixture world;
  world.declare_queue("q");
  const auto created = world.bind("amq.direct", "q", "k", table({{"a", 1}}));
  const auto& change = std::get<BindingCreated>(created[0]);
  CHECK(change.number == 1);
  const BindingDefinition& binding = change.binding;
  CHECK(binding.source == world.exchange_record("amq.direct").definition.id);
  CHECK(binding.kind == DestinationKind::queue);
  CHECK(binding.destination == world.queue_id("q").value);
  CHECK(binding.routing_key == "k");
  CHECK(binding.arguments.size() == 1);
}

TEST_CASE("bindings whose arguments differ only in types or in nested order have different hashes") {
  const std::vector<amqp::Value> values{std::int8_t{1},
                                        std::int64_t{1},
                                        amqp::Decimal{1, 10},
                                        amqp::Decimal{2, 100},
                                        amqp::ByteArray{std::string(10'000, 'x') + 'a'},
                                        amqp::ByteArray{std::string(10'000, 'x') + 'b'},
                                        table({{"a", 1}, {"b", 2}}),
                                        table({{"b", 2}, {"a", 1}})};
  std::set<std::uint64_t> hashes;
  for (const amqp::Value& value : values) {
    BindingDefinition binding;
    binding.arguments.set("argument", value);
    hashes.insert(hash_binding(binding));
  }
  CHECK(hashes.size() == values.size());
}

}  // namespace warren::broker
