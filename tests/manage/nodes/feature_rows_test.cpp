#include "manage/nodes/feature_rows.hpp"

#include "tests/manage/core/surroundings.hpp"

namespace warren::manage::testing {
namespace {

bool is_used(const AdminFixture& fixture, std::string_view feature) {
  for (const JsonValue& row : deprecated_feature_rows(fixture.catalog, true, {"name"}))
    if (text_of(*row.if_object(), "name") == feature) return true;
  return false;
}

}  // namespace

TEST_CASE("all feature flags are enabled, and those of missing queue types are not listed") {
  const AdminFixture fixture;
  const JsonList rows = feature_flag_rows({"name", "state"}, fixture.catalog);
  for (const JsonValue& row : rows) CHECK(text_of(*row.if_object(), "state") == "enabled");
  CHECK(is_feature_flag("maintenance_mode_status"));
  CHECK_FALSE(is_feature_flag("khepri_db"));
}

TEST_CASE("a feature is unavailable until the catalog has committed its level") {
  const broker::Catalog without_members;
  CHECK(text_of(*feature_flag_rows({"state"}, without_members).back().if_object(), "state") == "unavailable");
}

TEST_CASE("deprecated features are in use if the definitions have them") {
  AdminFixture fixture;
  CHECK(deprecated_feature_rows(fixture.catalog, false, {"name"}).size() > 3);
  CHECK(is_used(fixture, "ram_node_type"));
  CHECK_FALSE(is_used(fixture, "transient_nonexcl_queues"));
  fixture.declare_on(NodeId(1), "temporary", false);
  CHECK(is_used(fixture, "transient_nonexcl_queues"));
  CHECK_FALSE(is_used(fixture, "classic_queue_mirroring"));
  broker::PolicyDefinition policy;
  policy.name = "ha";
  policy.pattern = ".*";
  policy.definition.set("ha-mode", std::string_view("all"));
  fixture.apply(broker::SetPolicy{"/", policy});
  CHECK(is_used(fixture, "classic_queue_mirroring"));
}

}  // namespace warren::manage::testing
