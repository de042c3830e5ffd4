#include <doctest/doctest.h>

#include "manage/protocol/operation_lists.hpp"

namespace warren::manage {

TEST_CASE("operations on users, vhosts and permissions need an administrator and a running broker") {
  for (const Operation& operation : tenant_operations()) {
    CAPTURE(operation.name);
    CHECK((operation.required_tag == RequiredTag::administrator || operation.name == "list_vhosts"));
    CHECK(operation.app == AppState::running);
  }
}

TEST_CASE("operations on permissions, limits and tracing take a vhost, except those of one user") {
  for (const Operation& operation : tenant_operations()) {
    CAPTURE(operation.name);
    const bool of_user = operation.name.starts_with("list_user");
    CHECK(operation.takes_vhost ==
          (operation.name.starts_with("trace_") || operation.name == "restart_vhost" ||
           (!of_user && (operation.name.ends_with("permissions") || operation.name.ends_with("vhost_limits")))));
  }
}

}  // namespace warren::manage
