#include "manage/http/lists/counted_list.hpp"

#include <algorithm>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "manage/access/access_rows.hpp"
#include "manage/core/catalog_scan.hpp"
#include "manage/core/count_cells.hpp"
#include "manage/http/lists/page_selection.hpp"
#include "manage/http/routes.hpp"
#include "manage/protocol/names.hpp"

namespace warren::manage {
namespace {

using ObjectKey = PageSelection::Key;

ObjectKey key_of(const JsonMap& cells) {
  return {std::string(text_of(cells, "vhost")), std::string(text_of(cells, "name"))};
}

bool is_key(std::string_view column) { return column == "vhost" || column == "name"; }

// An object that no shard has counted gets the counters of the row without a name.
AdminResult add_counts(const SampleRanges& samples, const Rows& rows, JsonList objects) {
  if (samples.exceed_limit(objects.size())) return too_many_samples();
  std::map<ObjectKey, JsonValue> sums;
  JsonMap zero;
  for (const Row& row : rows) {
    if (row.cells.contains("name"))
      add_cells(sums[key_of(row.cells)], row.cells);
    else
      zero = row.cells;
  }
  for (JsonValue& value : objects) {
    JsonMap& object = value.get_object();
    const auto found = sums.find(key_of(object));
    const JsonMap& counts = found == sums.end() ? zero : found->second.get_object();
    for (const auto& [name, counter] : counts)
      if (!is_key(name)) object[name] = counter;
  }
  return JsonValue(std::move(objects));
}

// Ends with the objects and their counters. Every shard counts what its own clients do.
RequestStep count_objects(ShardQuery query, JsonList listed) {
  if (listed.empty()) return AdminResult(JsonList{});
  const auto objects = std::make_shared<JsonList>(std::move(listed));
  ShardQueryStep step{std::move(query)};
  step.next_step = [objects, samples = step.query.samples](Rows rows, const JsonMap&, const AdminContext&) {
    const bool takes_long = (objects->size() + rows.size()) * samples.most() > limits::kShortRowsMax;
    const auto counts = std::make_shared<Rows>(std::move(rows));
    return compute_result(takes_long,
                          [samples, counts, objects] { return add_counts(samples, *counts, std::move(*objects)); });
  };
  return step;
}

// Ends with the rows of those objects that still exist, in the order of the keys.
RequestStep list_named(ShardQuery query, const std::vector<ObjectKey>& keys, const ColumnNames& columns,
                       const broker::Catalog& catalog) {
  const bool is_of_vhosts = query.kind == QueryKind::vhost_counts;
  JsonList objects;
  for (const auto& [vhost_name, name] : keys) {
    const broker::VhostDefinition* vhost = catalog.find_vhost(is_of_vhosts ? name : vhost_name);
    if (vhost == nullptr) continue;
    if (is_of_vhosts)
      objects.emplace_back(vhost_cells(catalog, *vhost, columns));
    else if (const broker::Exchange* exchange = catalog.find_exchange(vhost->id, name))
      objects.emplace_back(exchange_row(catalog, *exchange, columns).cells);
    query.names.push_back(name);
  }
  std::ranges::sort(query.names);
  return count_objects(std::move(query), std::move(objects));
}

// Adds the names of all objects that the caller may see to the selection.
RequestStep select_names(const ApiRequest& request, const ShardQuery& query,
                         const std::shared_ptr<PageSelection>& selection, const AdminContext& context) {
  const auto may_open = [caller = request.caller](const std::string& vhost) {
    return !caller.vhosts || caller.vhosts->contains(vhost);
  };
  if (query.kind == QueryKind::vhost_counts)
    return list_by_vhost(context, [selection, may_open, sees_all = request.caller.sees_all_clients](
                                      const broker::Catalog&, const broker::VhostDefinition& vhost) {
      if (sees_all || may_open(vhost.name)) selection->add({}, vhost.name);
      return JsonList();
    });
  CatalogScan scan{.exchanges = exchanges_in(context.catalog, query.vhost)};
  scan.on_exchange = [selection, may_open, only = request.vhost](CatalogScan&, const broker::Exchange& exchange,
                                                                 const AdminContext& now) {
    const std::string& vhost = now.catalog.vhost(exchange.definition.vhost)->name;
    if ((only.empty() || vhost == only) && may_open(vhost)) selection->add(vhost, exchange.definition.name);
  };
  return run_scan(std::move(scan), context);
}

RequestStep list_page(const ApiRequest& request, const ShardQuery& query, const ColumnNames& columns,
                      const AdminContext& context) {
  Result<PageSelection, AdminError> read = PageSelection::read(request.query);
  if (!read) return AdminResult(std::move(read.error()));
  const auto selection = std::make_shared<PageSelection>(*std::move(read));
  const auto add_numbers = [selection](AdminResult rows) -> RequestStep {
    if (!rows) return rows;
    JsonMap page = selection->numbers();
    page["items"] = std::move(*rows);
    return AdminResult(std::move(page));
  };
  const auto list_selected = [=](const AdminContext& now) -> RequestStep {
    Result<std::vector<ObjectKey>, AdminError> keys = selection->take_keys();
    if (!keys) return AdminResult(std::move(keys.error()));
    return and_then(list_named(query, *keys, columns, now.catalog), add_numbers);
  };
  return and_then(select_names(request, query, selection, context),
                  [list_selected](const AdminResult&) { return LaterStep{list_selected}; });
}

}  // namespace

// The counters of a vhost visit all its queues, which a list of names can do without.
bool is_counted_list(const ApiRequest& request) {
  const std::string_view operation = request.route->operation->name;
  const bool wants_only_names =
      request.path.empty() && parameter(request.query, "columns") == "name" && !request.query.contains("sort");
  return (operation == "list_vhosts" || operation == "list_exchanges") && !wants_only_names;
}

RequestStep counted_list_step(const ApiRequest& request, JsonMap arguments, const SampleRanges& samples,
                              const AdminContext& context) {
  const Operation& operation = *request.route->operation;
  ShardQuery query{operation.name == "list_vhosts" ? QueryKind::vhost_counts : QueryKind::exchange_counts, {}, {}};
  query.samples = samples;
  query.vhost = text_of(request.path, "vhost");
  if (context.app_running && request.path.contains("name")) {
    const std::string_view name = text_of(request.path, "name");
    const bool is_default = query.kind == QueryKind::exchange_counts && name == kDefaultExchangeName;
    query.name = is_default ? "" : name;
    return list_named(query, {{query.vhost, query.name}}, columns_in(arguments), context.catalog);
  }
  if (context.app_running && PageSelection::applies(request.query))
    return list_page(request, query, columns_in(arguments), context);
  return and_then(first_step(operation, std::move(arguments), context), [query](AdminResult listed) -> RequestStep {
    if (!listed) return listed;
    return count_objects(query, std::move(listed->as_array()));
  });
}

}  // namespace warren::manage
