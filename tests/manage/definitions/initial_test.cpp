#include "manage/definitions/initial.hpp"

#include "tests/manage/definitions/samples.hpp"

namespace warren::manage::testing {

TEST_CASE("the commands create the definitions of all files in a new catalog") {
  const auto commands = initial_definitions(
      {{"a.json", std::string(kVersion38)},
       {"b.json", R"({"queues": [{"name": "late", "vhost": "orders", "arguments": {"x-max-length": 5}}]})"}},
      2, 7);
  REQUIRE(commands.ok());
  broker::Catalog catalog;
  for (const broker::Command& command : *commands) REQUIRE(catalog.apply(command).ok());
  REQUIRE(catalog.apply(broker::AddNode{"a@h", broker::NodeKind::disc, "h", 1}).ok());
  CHECK(catalog.find_user("guest") == nullptr);
  const VhostId orders = catalog.find_vhost("orders")->id;
  for (const char* name : {"late", "ha.orders"})
    CHECK(catalog.node(catalog.find_queue(orders, name)->owner) != nullptr);
}

TEST_CASE("an error names the file and the definition") {
  const auto invalid = initial_definitions(
      {{"a.json", R"({"vhosts": [{"name": "v"}]})"}, {"b.json", R"({"queues": [{"name": "q"}]})"}}, 1, 7);
  REQUIRE_FALSE(invalid.ok());
  CHECK(invalid.error().starts_with("definitions file b.json: queue 'q': 'vhost' is missing"));
}

}  // namespace warren::manage::testing
