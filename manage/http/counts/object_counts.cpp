#include "manage/http/counts/object_counts.hpp"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "manage/http/routes.hpp"
#include "manage/listings/count_cells.hpp"

namespace warren::manage {
namespace {

using ObjectKey = std::pair<std::string, std::string>;

ObjectKey key_of(const JsonMap& cells) {
  return {std::string(text_of(cells, "vhost")), std::string(text_of(cells, "name"))};
}

bool is_key(std::string_view column) { return column == "vhost" || column == "name"; }

// An object that no shard has counted gets the counters of `zero`.
RequestStep add_counts(const Rows& rows, const JsonMap& arguments, const AdminContext& context) {
  std::map<ObjectKey, JsonValue> sums;
  JsonMap zero;
  for (const Row& row : rows) {
    if (!row.cells.contains("name")) {
      zero = row.cells;
      continue;
    }
    add_cells(sums[key_of(row.cells)], row.cells);
  }
  RequestStep listed =
      first_step({std::string(text_of(arguments, "operation")), map_of(arguments, "arguments")}, context);
  auto* result = std::get_if<AdminResult>(&listed);
  JsonList* objects = result == nullptr || !*result ? nullptr : (*result)->if_array();
  if (objects == nullptr) return listed;
  for (JsonValue& value : *objects) {
    JsonMap& object = *value.if_object();
    const auto found = sums.find(key_of(object));
    const JsonMap& counts = found == sums.end() ? zero : *found->second.if_object();
    for (const auto& [name, counter] : counts)
      if (!is_key(name)) object[name] = counter;
  }
  return listed;
}

}  // namespace

bool has_object_counts(std::string_view operation) {
  return operation == "list_vhosts" || operation == "list_exchanges";
}

bool offers_counts(const Route& route) {
  return std::ranges::any_of(
      route.fields, [](const ApiField& field) { return field.name == "message_stats" || field.name == "recv_oct"; });
}

RequestStep object_counts_step(AdminRequest operation, const SampleRanges& samples) {
  ShardQueryStep step;
  step.query.kind = operation.operation == "list_vhosts" ? QueryKind::vhost_counts : QueryKind::exchange_counts;
  step.query.samples = samples;
  step.next_step = add_counts;
  step.arguments = {{"operation", std::move(operation.operation)}, {"arguments", std::move(operation.arguments)}};
  return step;
}

}  // namespace warren::manage
