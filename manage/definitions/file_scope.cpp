#include "manage/definitions/file_scope.hpp"

#include <fmt/core.h>

#include <algorithm>

namespace warren::manage {
namespace {

// Returns what shows that the file is for more than one vhost; empty: nothing does.
std::string find_other_scope(const JsonMap& file, std::span<const DefinitionList> lists) {
  std::string_view first;
  for (const DefinitionList& list : lists)
    for (const JsonValue& definition : list_of(file, list.name)) {
      if (!list.in_vhost) return fmt::format("it contains '{}'", list.name);
      const std::string_view vhost = definition.is_object() ? text_of(definition.get_object(), "vhost") : "";
      if (first.empty()) first = vhost;
      if (!vhost.empty() && vhost != first)
        return fmt::format("it names the virtual hosts '{}' and '{}'", first, vhost);
    }
  return {};
}

}  // namespace

std::string check_scope(const JsonMap& file, std::span<const DefinitionList> lists, bool is_for_one_vhost) {
  const bool is_export = file.contains("rabbit_version");
  const auto counts = [&](const DefinitionList& list) {
    const JsonValue* value = file.if_contains(list.name);
    return value != nullptr && !value->is_null() && (is_export || *value != JsonValue(JsonList()));
  };
  if (std::ranges::none_of(lists, counts))
    return "the file contains no definitions: expected lists such as 'users', 'queues' or 'exchanges'";
  const std::string sign = is_for_one_vhost ? find_other_scope(file, lists) : "";
  if (sign.empty()) return {};
  return fmt::format(
      "this file is for a whole cluster, because {}. Import it without a target virtual host, or export only one "
      "virtual host",
      sign);
}

}  // namespace warren::manage
