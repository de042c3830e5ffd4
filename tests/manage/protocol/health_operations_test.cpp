#include <doctest/doctest.h>

#include "manage/protocol/operation_lists.hpp"

namespace warren::manage {

TEST_CASE("health checks require at most the management tag, and limits require an administrator") {
  for (const Operation& operation : health_operations()) {
    CAPTURE(operation.name);
    if (operation.name == "certificates") {
      CHECK(operation.required_tag == RequiredTag::monitoring);  // it shows paths
      continue;
    }
    const bool sets = operation.name.starts_with("set_");
    const bool asks_of_life = operation.name.ends_with("_running") || operation.name == "check_majority";
    CHECK(operation.required_tag == (sets           ? RequiredTag::administrator
                                     : asks_of_life ? RequiredTag::none
                                                    : RequiredTag::management));
    CHECK(operation.shape == (sets ? ResultShape::nothing : ResultShape::text));
    CHECK(operation.app == (asks_of_life ? AppState::any : AppState::running));
  }
}

}  // namespace warren::manage
