#include "manage/listings/feature_rows.hpp"

#include "tests/manage/listings/surroundings.hpp"

namespace warren::manage::testing {
namespace {

bool is_used(const AdminFixture& rig, std::string_view feature) {
  for (const JsonValue& row : deprecated_feature_rows(rig.catalog, true, {"name"}))
    if (text_of(*row.if_object(), "name") == feature) return true;
  return false;
}

}  // namespace

TEST_CASE("all feature flags are enabled, and those of missing queue types are not listed") {
  const AdminFixture rig;
  const JsonList rows = feature_flag_rows({"name", "state"}, rig.catalog);
  for (const JsonValue& row : rows) CHECK(text_of(*row.if_object(), "state") == "enabled");
  CHECK(is_feature_flag("maintenance_mode_status"));
  CHECK_FALSE(is_feature_flag("stream_queue"));
}

TEST_CASE("a feature is unavailable until the catalog has committed its level") {
  const broker::Catalog without_members;
  CHECK(text_of(*feature_flag_rows({"state"}, without_members).back().if_object(), "state") == "unavailable");
}

TEST_CASE("deprecated features are in use if the definitions have them") {
  AdminFixture rig;
  CHECK(deprecated_feature_rows(rig.catalog, false, {"name"}).size() > 3);
  CHECK(is_used(rig, "ram_node_type"));
  CHECK_FALSE(is_used(rig, "transient_nonexcl_queues"));
  rig.declare_on(NodeId(1), "temporary", false);
  CHECK(is_used(rig, "transient_nonexcl_queues"));
  CHECK_FALSE(is_used(rig, "classic_queue_mirroring"));
  broker::PolicyDefinition policy;
  policy.name = "ha";
  policy.pattern = ".*";
  policy.definition.set("ha-mode", std::string_view("all"));
  rig.apply(broker::SetPolicy{"/", policy});
  CHECK(is_used(rig, "classic_queue_mirroring"));
}

}  // namespace warren::manage::testing
