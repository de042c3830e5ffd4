#include "manage/shovels/link_rows.hpp"

#include <doctest/doctest.h>

#include "broker/catalog/catalog.hpp"

namespace warren::manage {

TEST_CASE("a link is reported by its node and by the node that was asked, and listed once") {
  const broker::Catalog catalog;
  const shovel::Plan plan{.key = {.vhost = "/", .name = "s"}};
  const ShardQuery query{.kind = QueryKind::shovels, .vhost = {}, .columns = {"name", "state"}, .user = "asked"};
  Rows rows;
  for (const std::string_view node : {"asked", "runner", "third"})
    add_link_rows(query, {catalog, node, {plan, node == "runner"}, nullptr, plan}, rows);
  CHECK(rows.size() == 2);
  merge_link_rows(rows);
  REQUIRE(rows.size() == 1);
  CHECK(to_json(rows[0].cells) == R"({"name":"s","state":"starting"})");
}

TEST_CASE("a restart through one vhost does not reach the link of another") {
  const shovel::LinkKey key{.vhost = "own", .name = "s"};
  for (const std::string vhost : {"own", "other"})
    CHECK(is_restarted_by({.kind = QueryKind::link_restart, .vhost = vhost, .columns = {}, .name = id_of(key)}, key) ==
          (vhost == "own"));
}

}  // namespace warren::manage
