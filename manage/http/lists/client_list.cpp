#include "manage/http/lists/client_list.hpp"

#include <algorithm>
#include <map>
#include <memory>
#include <utility>

#include "manage/http/api_rows.hpp"
#include "manage/http/lists/page.hpp"
#include "manage/http/responses.hpp"

namespace warren::manage {
namespace {

// The fields that identify a client, and decide who may see it.
constexpr std::string_view kClientFields[] = {"name", "node", "vhost", "user", "auth_backend"};

// Names alone are not unique, because clients of two nodes may use the same loopback addresses.
using ClientKey = std::pair<std::string_view, std::string_view>;

ClientKey client_key(const JsonMap& client) { return {text_of(client, "name"), text_of(client, "node")}; }

// The columns that decide which clients are on a page.
std::vector<std::string> selecting_columns(const ApiRequest& request) {
  const std::string sort = parameter(request.query, "sort");
  std::vector<std::string> columns;
  for (const ColumnSpec& column : request.route->operation->columns) {
    const bool sorts = !sort.empty() && !column.field.empty() && needs_field(sort, column.field);
    const bool is_needed = sorts || std::ranges::count(kClientFields, column.field) != 0;
    if (is_needed && std::ranges::count(columns, column.name) == 0) columns.emplace_back(column.name);
  }
  return columns;
}

// Returns the page with the names and nodes of its items.
AdminResult select_clients(ApiRequest request, Rows rows) {
  JsonList clients;
  for (Row& row : rows) clients.emplace_back(std::move(row.cells));
  request.query.insert_or_assign("columns", "name,node");
  Result<JsonMap, AdminError> page = page_of(api_objects(request, clients), request.query);
  if (!page) return std::move(page.error());
  return JsonValue(*std::move(page));
}

// Replaces the items of the page with their full rows. A client that has left meanwhile is omitted.
AdminResult fill_page(JsonMap page, const Rows& rows) {
  std::map<ClientKey, const JsonMap*> found;
  for (const Row& row : rows) found.emplace(client_key(row.cells), &row.cells);
  JsonList items;
  for (const JsonValue& item : list_of(page, "items"))
    if (const auto row = found.find(client_key(item.get_object())); row != found.end())
      items.emplace_back(*row->second);
  page["items"] = std::move(items);
  return JsonValue(std::move(page));
}

RequestStep query_page(ShardQuery query, AdminResult page) {
  if (!page || list_of(page->get_object(), "items").empty()) return page;
  for (const JsonValue& item : list_of(page->get_object(), "items"))
    query.names.emplace_back(text_of(item.get_object(), "name"));
  std::ranges::sort(query.names);
  ShardQueryStep step{std::move(query)};
  step.arguments = std::move(page->get_object());
  step.next_step = [](const Rows& rows, const JsonMap& selected, const AdminContext&) {
    return fill_page(selected, rows);
  };
  return step;
}

}  // namespace

bool is_client_list(const ApiRequest& request) {
  const std::string_view operation = request.route->operation->name;
  return operation == "list_connections" || operation == "list_channels";
}

RequestStep client_list_step(const ApiRequest& request, ShardQueryStep all) {
  all.query.vhost = text_of(request.path, "vhost");
  all.query.name = text_of(request.path, "connection_details.name");
  if (request.route->respond != respond_list || !request.query.contains("page")) return all;
  ShardQueryStep brief = all;
  brief.query.columns = selecting_columns(request);
  brief.next_step = [request](Rows rows, const JsonMap&, const AdminContext&) {
    const bool takes_long = request.query.contains("use_regex") || rows.size() > limits::kShortRowsMax;
    const auto held = std::make_shared<Rows>(std::move(rows));
    return compute_result(takes_long, [request, held] { return select_clients(request, std::move(*held)); });
  };
  return and_then(std::move(brief),
                  [query = std::move(all.query)](AdminResult page) { return query_page(query, std::move(page)); });
}

}  // namespace warren::manage
