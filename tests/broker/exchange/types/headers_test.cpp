#include "broker/exchange/types.hpp"

#include <string>
#include <vector>

#include "tests/broker/catalog/world.hpp"

namespace warren::broker {
namespace {

using amqp::Table;

struct Row {
  std::string name;
  Table binding;
  Table headers;
  bool matches;
};

const std::vector<Row> kTable{
    {"all is the default, and holds", table({{"a", 1}, {"b", "x"}}), table({{"b", "x"}, {"a", 1}}), true},
    {"all is the default, and one is missing", table({{"a", 1}, {"b", "x"}}), table({{"a", 1}}), false},
    {"all, one differs", table({{"x-match", "all"}, {"a", 1}, {"b", "x"}}), table({{"a", 1}, {"b", "y"}}), false},
    {"any, one holds", table({{"x-match", "any"}, {"a", 1}, {"b", "x"}}), table({{"a", 2}, {"b", "x"}}), true},
    {"any, none holds", table({{"x-match", "any"}, {"a", 1}, {"b", "x"}}), table({{"a", 2}}), false},
    {"all skips x- arguments", table({{"x-match", "all"}, {"x-k", 1}, {"a", 1}}), table({{"a", 1}}), true},
    {"any skips x- arguments", table({{"x-match", "any"}, {"x-k", 1}}), table({{"x-k", 1}}), false},
    {"all-with-x counts them", table({{"x-match", "all-with-x"}, {"x-k", 1}, {"a", 1}}), table({{"a", 1}}), false},
    {"all-with-x finds them", table({{"x-match", "all-with-x"}, {"x-k", 1}}), table({{"x-k", 1}}), true},
    {"any-with-x finds them", table({{"x-match", "any-with-x"}, {"x-k", 1}}), table({{"x-k", 1}}), true},
    {"void asks for presence", table({{"a", amqp::Void{}}}), table({{"a", "whatever"}}), true},
    {"void, and it is absent", table({{"a", amqp::Void{}}}), table({{"b", 1}}), false},
    {"integers of all widths", table({{"a", std::int8_t{5}}}), table({{"a", std::int64_t{5}}}), true},
    {"unsigned and signed", table({{"a", std::uint32_t{5}}}), table({{"a", std::int16_t{5}}}), true},
    {"strings and byte arrays", table({{"a", "x"}}), table({{"a", amqp::ByteArray{"x"}}}), true},
    {"a bool is no integer", table({{"a", true}}), table({{"a", 1}}), false},
    {"a bool and the same bool", table({{"a", true}}), table({{"a", true}}), true},
    {"tables by structure", table({{"a", table({{"k", 1}})}}), table({{"a", table({{"k", 1}})}}), true},
    {"arrays by structure", table({{"a", amqp::Array{1, 2}}}), table({{"a", amqp::Array{2, 1}}}), false},
    {"a double is no integer", table({{"a", 1}}), table({{"a", 1.0}}), false},
    {"a timestamp and the same timestamp", table({{"a", amqp::Timestamp{9}}}), table({{"a", amqp::Timestamp{9}}}),
     true},
    {"all of nothing holds", table({}), table({}), true},
    {"any of nothing does not", table({{"x-match", "any"}}), table({{"a", 1}}), false},
    {"names are case-sensitive", table({{"A", 1}}), table({{"a", 1}}), false},
};

bool matches(const Table& binding, const Table& headers) {
  CatalogFixture world;
  world.declare_exchange("h", "headers");
  world.declare_queue("q");
  world.bind("h", "q", "ignored", binding);
  return !world.route_with_headers("h", headers, "key").empty();
}

std::string match_error(amqp::Value match) {
  CatalogFixture world;
  world.declare_queue("q");
  const ClientError refusal =
      world.expect_error(world.queue_binding("amq.headers", "q", "", table({{"x-match", std::move(match)}})));
  CHECK(refusal.code == amqp::ReplyCode::precondition_failed);
  return refusal.text;
}

}  // namespace

TEST_CASE("each of the 24 header cases matches as written") {
  CHECK(kTable.size() == 24);
  for (const Row& row : kTable) {
    CAPTURE(row.name);
    CHECK(matches(row.binding, row.headers) == row.matches);
  }
}

TEST_CASE("a message without headers is routed like one with an empty table") {
  CatalogFixture world;
  world.declare_exchange("h", "headers");
  world.declare_queue("everything");
  world.declare_queue("something");
  world.bind("h", "everything");
  world.bind("h", "something", "", table({{"a", 1}}));
  CHECK(world.route("h", "key") == Names{"everything"});
}

TEST_CASE("bindings that share conditions match in their order, also after some are removed") {
  CatalogFixture world;
  world.declare_exchange("h", "headers");
  const std::vector<Table> arguments{table({{"a", 1}, {"b", 2}}), table({{"a", 1}, {"b", 2}}),
                                     table({{"x-match", "any"}, {"b", 2}, {"a", 1}, {"a", 1}}),
                                     table({{"a", amqp::Void{}}}), table({})};
  Names queues{"q0", "q1", "q2", "q3", "q4"};
  for (std::size_t i = 0; i < queues.size(); ++i) {
    world.declare_queue(queues[i]);
    world.bind("h", queues[i], "", arguments[i]);
  }
  CHECK(world.route_with_headers("h", table({{"b", 2}})) == Names{"q2", "q4"});
  for (; !queues.empty(); queues.erase(queues.begin())) {
    CHECK(world.route_with_headers("h", table({{"b", 2}, {"a", 1}})) == queues);
    world.apply(DeleteQueue{world.catalog().find_queue(world.catalog().find_vhost("/")->id, queues.front())->ref.id});
  }
  CHECK(world.route_with_headers("h", table({{"a", 1}})).empty());
}

TEST_CASE("the last value counts if a header occurs twice") {
  CHECK(matches(table({{"a", 2}}), table({{"a", 1}, {"a", 2}})));
  CHECK_FALSE(matches(table({{"a", 1}}), table({{"a", 1}, {"a", 2}})));
}

TEST_CASE("a message with many headers matches like one with few") {
  constexpr int kMany = 300;
  Table headers;
  for (int i = 0; i < kMany; ++i) headers.entries.emplace_back("h" + std::to_string(i), amqp::Value(0));
  for (int i = 0; i < kMany; ++i) headers.entries.emplace_back("h" + std::to_string(i), amqp::Value(i));
  for (int i = 0; i < kMany; ++i) {
    CHECK(matches(table({{"h" + std::to_string(i), i}}), headers));
    CHECK_FALSE(matches(table({{"h" + std::to_string(i), i + 1}}), headers));
    CHECK_FALSE(matches(table({{"g" + std::to_string(i), amqp::Void{}}}), headers));
  }
}

TEST_CASE("a value of each field type matches the same value") {
  const std::vector<amqp::Value> values{true,
                                        std::int8_t{-1},
                                        std::uint8_t{1},
                                        std::int16_t{-2},
                                        std::uint16_t{2},
                                        std::int32_t{-3},
                                        std::uint32_t{3},
                                        std::int64_t{-4},
                                        0.5f,
                                        2.5,
                                        amqp::Decimal{2, 314},
                                        "text",
                                        amqp::ByteArray{"bytes"},
                                        amqp::Timestamp{1'589'673'600},
                                        amqp::Array{1, "x", amqp::Timestamp{7}},
                                        table({{"k", amqp::Timestamp{7}}, {"l", amqp::Array{1}}})};
  for (std::size_t wanted = 0; wanted < values.size(); ++wanted)
    for (std::size_t held = 0; held < values.size(); ++held) {
      CAPTURE(amqp::print(values[wanted]));
      CAPTURE(amqp::print(values[held]));
      CHECK(matches(table({{"a", values[wanted]}}), table({{"a", values[held]}})) == (wanted == held));
    }
}

TEST_CASE("a timestamp matches the integer with the same number of seconds") {
  CHECK(matches(table({{"a", std::int64_t{9}}}), table({{"a", amqp::Timestamp{9}}})));
  CHECK_FALSE(matches(table({{"a", std::int64_t{9000}}}), table({{"a", amqp::Timestamp{9}}})));
}

TEST_CASE("values in tables and arrays compare by value, and names in any order") {
  CHECK(matches(table({{"a", table({{"k", 1}, {"l", "x"}})}}),
                table({{"a", table({{"l", "x"}, {"k", std::int8_t{1}}})}})));
  CHECK(matches(table({{"a", amqp::Array{1}}}), table({{"a", amqp::Array{std::int64_t{1}}}})));
}

TEST_CASE("floats compare with floats of either width") {
  CHECK(matches(table({{"a", 0.5f}}), table({{"a", 0.5}})));
  CHECK_FALSE(matches(table({{"a", 0.5f}}), table({{"a", 0.25}})));
}

TEST_CASE("an invalid x-match is refused with RabbitMQ's text") {
  CHECK(match_error("some") ==
        "Invalid x-match field value <<\"some\">>; expected all, any, all-with-x, or any-with-x");
  CHECK(match_error(1) == "Invalid x-match field type signedint (value 1); expected longstr");
}

TEST_CASE("bindings can be added and removed") {
  CatalogFixture world;
  world.declare_exchange("h", "headers");
  world.declare_queue("q");
  world.bind("h", "q", "", table({{"a", 1}}));
  world.bind("h", "q", "", table({{"a", 2}}));
  world.apply(Unbind{world.queue_binding("h", "q", "", table({{"a", 1}}))});
  CHECK(world.route_with_headers("h", table({{"a", 1}})).empty());
  CHECK(world.route_with_headers("h", table({{"a", 2}})) == Names{"q"});
}

}  // namespace warren::broker
