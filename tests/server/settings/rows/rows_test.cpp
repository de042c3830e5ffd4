#include "server/settings/rows/rows.hpp"

#include <doctest/doctest.h>

#include <set>
#include <string>

namespace warren::rows_test {

using namespace warren::server;

TEST_CASE("no setting has two rows") {
  std::set<std::string> names;
  for (const SettingGroup& group : setting_groups())
    for (const SettingRow& row : group.rows) {
      const std::string name = std::string(group.prefix).append(row.name);
      CAPTURE(name);
      CHECK(names.insert(name).second);
    }
}

}  // namespace warren::rows_test
