#include "manage/http/routes.hpp"

#include <doctest/doctest.h>

#include <algorithm>

namespace warren::manage {
namespace {

bool is_argument(const Operation& operation, std::string_view name) {
  return std::ranges::find(operation.arguments, name, &Argument::name) != operation.arguments.end() ||
         std::ranges::find(operation.options, name, &Option::name) != operation.options.end() ||
         (operation.takes_vhost && name == "vhost");
}

}  // namespace

TEST_CASE("every route runs an operation or a step of its own, and uses the arguments of its path") {
  for (const Route& route : routes()) {
    CAPTURE(route.method);
    CAPTURE(route.path);
    const Operation* operation = find_operation(route.operation);
    REQUIRE((operation != nullptr) != (route.run != nullptr));
    if (operation == nullptr) continue;
    for (std::string_view rest = route.path; rest.find('{') != rest.npos;) {
      rest.remove_prefix(rest.find('{') + 1);
      const std::string_view name = rest.substr(0, rest.find('}'));
      CAPTURE(name);
      const bool selects_rows = std::ranges::find(route.fields, name, &ApiField::name) != route.fields.end();
      CHECK((selects_rows || is_argument(*operation, name)));
    }
  }
}

}  // namespace warren::manage
