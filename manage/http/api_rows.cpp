#include "manage/http/api_rows.hpp"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "base/work_budget.hpp"
#include "manage/http/lists/page.hpp"
#include "manage/http/rates.hpp"
#include "manage/http/routes.hpp"
#include "manage/protocol/names.hpp"
#include "manage/topology/binding_keys.hpp"

namespace warren::manage {
namespace {

// Longer lists leave out the rates of idle objects, which would double their memory.
constexpr std::size_t kRatedObjectsMax = 10'000;
// The searches of a filter in a list that is not read in steps: about half a second of another thread.
constexpr std::int64_t kFilterUnitsMax = 50'000'000;

void set_at(JsonMap& object, std::string_view path, JsonValue value) {
  const std::size_t dot = path.find('.');
  if (dot == std::string_view::npos) {
    object[path] = std::move(value);
    return;
  }
  JsonValue& inner = object[path.substr(0, dot)];
  if (inner.if_object() == nullptr) inner = JsonMap{};
  set_at(*inner.if_object(), path.substr(dot + 1), std::move(value));
}

using ColumnPaths = std::set<std::string_view>;

// Visits each field once, so the work does not grow with the number of columns. If a column is absent, the objects that
// would contain it are kept empty. A list stands for each of its objects. `prefix`: the path of the object and a dot.
JsonMap take_columns(JsonMap& from, const std::string& prefix, const ColumnPaths& columns) {
  JsonMap selected;
  for (auto& [name, value] : from) {
    std::string path = prefix + std::string(name);
    if (!columns.contains(path)) {
      const auto inner = columns.lower_bound(path += '.');
      if (!value.is_structured() || inner == columns.end() || !inner->starts_with(path)) continue;
      const auto select = [&](JsonValue& one) {
        one = one.is_object() ? JsonValue(take_columns(one.get_object(), path, columns)) : JsonValue();
      };
      if (value.is_array())
        std::ranges::for_each(value.get_array(), select);
      else
        select(value);
    }
    selected[name] = std::move(value);
  }
  return selected;
}

bool is_visible(const ApiRequest& request, const JsonMap& object) {
  const std::string_view vhost = text_of(object, "vhost");
  const ApiCaller& caller = request.caller;
  if (!caller.vhosts) return true;
  const auto is_own = [&caller](const JsonMap& client) {
    return text_of(client, "user") == caller.user && text_of(client, "auth_backend") == caller.auth_backend;
  };
  const std::string_view path = request.route->path;
  if (path.starts_with("/api/connections") || path.starts_with("/api/channels") || path.ends_with("/connections") ||
      path.ends_with("/channels"))
    return caller.sees_all_clients || is_own(object);
  if (find_at(object, "channel_details.user") != nullptr)
    return caller.sees_all_clients || is_own(map_of(object, "channel_details"));
  if (request.route->operation->name == "list_vhosts")
    return caller.sees_all_clients || caller.vhosts->contains(std::string(text_of(object, "name")));
  if (caller.sees_all_clients && path.starts_with("/api/vhost-limits")) return true;
  return !object.contains("vhost") || caller.vhosts->contains(std::string(vhost));
}

// Whether the object has the values that the path of the request names. The destination of bindings is a queue or an
// exchange according to the path.
bool matches_path(const ApiRequest& request, const JsonMap& object) {
  const std::string_view path = request.route->path;
  const bool to_queue = path.find("/q/") != std::string_view::npos || path.starts_with("/api/queues/");
  const bool to_exchange = path.find("}/e/") != std::string_view::npos;
  const JsonValue* type = object.if_contains("destination_type");
  if (type != nullptr && (to_queue || to_exchange) && *type != JsonValue(to_queue ? "queue" : "exchange")) return false;
  return std::ranges::all_of(request.path, [&object](const auto& wanted) {
    const JsonValue* value = find_at(object, wanted.key());
    const std::string_view text = *wanted.value().if_string();
    if (value == nullptr || *value == wanted.value()) return true;
    if (wanted.key() == "properties_key") return is_same_key(*value->if_string(), text);
    const bool is_exchange = wanted.key() == "source" || wanted.key() == "name" || wanted.key() == "destination";
    return is_exchange && text == kDefaultExchangeName && value->if_string() != nullptr && value->if_string()->empty();
  });
}

// Whether one of two paths such as "a.b" is part of the other one.
bool overlaps(std::string_view a, std::string_view b) {
  if (a.size() > b.size()) std::swap(a, b);
  return b.starts_with(a) && (b.size() == a.size() || b[a.size()] == '.');
}

// Null sorts as zero.
double number_in(const JsonValue* value) {
  if (value == nullptr) return 0;
  if (const bool* flag = value->if_bool()) return *flag ? 1 : 0;
  return value->is_number() ? value->to_number<double>() : 0;
}

}  // namespace

bool is_less(const JsonValue* a, const JsonValue* b) {
  const auto* text_a = a == nullptr ? nullptr : a->if_string();
  const auto* text_b = b == nullptr ? nullptr : b->if_string();
  if (text_a != nullptr && text_b != nullptr) return *text_a < *text_b;
  if ((text_a != nullptr) != (text_b != nullptr)) return text_b != nullptr;
  return number_in(a) < number_in(b);
}

JsonValue parsed_value(const JsonValue& text) {
  const auto* json = text.if_string();
  if (json == nullptr) return {};
  Result<JsonValue, std::string> value = read_trusted_json(*json);
  return value ? std::move(*value) : JsonValue();
}

JsonValue parsed_json(const JsonValue& text) {
  JsonValue value = parsed_value(text);
  return value.if_object() == nullptr ? JsonValue(JsonMap{}) : value;
}

JsonMap api_object(ColumnSpecs columns, const JsonMap& row) {
  if (std::empty(columns)) return row;
  JsonMap object(std::min(columns.size(), row.size()) * 5 / 4);  // with room for rates
  for (const ColumnSpec& column : columns) {
    const JsonValue* cell = column.field.empty() ? nullptr : row.if_contains(column.name);
    if (cell == nullptr) continue;
    JsonValue value = column.convert == nullptr ? *cell : column.convert(*cell);
    if (!column.omits_null || !value.is_null()) set_at(object, column.field, std::move(value));
  }
  return object;
}

std::vector<std::string> columns_of(ColumnSpecs columns) {
  std::vector<std::string> names;
  for (const ColumnSpec& column : columns)
    if (!column.field.empty() && std::ranges::find(names, column.name) == names.end()) names.emplace_back(column.name);
  return names;
}

const JsonValue* find_at(const JsonMap& object, std::string_view path) {
  const std::size_t dot = path.find('.');
  const JsonValue* value = object.if_contains(path.substr(0, dot));
  if (dot == std::string_view::npos || value == nullptr) return value;
  const JsonMap* inner = value->if_object();
  return inner == nullptr ? nullptr : find_at(*inner, path.substr(dot + 1));
}

bool needs_field(std::string_view path, std::string_view field) {
  constexpr std::string_view kDetails = "_details";
  const std::string_view first = path.substr(0, path.find('.'));
  return overlaps(path, field) ||
         (first.ends_with(kDetails) && first.substr(0, first.size() - kDetails.size()) == field);
}

JsonList api_objects(const ApiRequest& request, const JsonList& rows) {
  JsonList objects;
  const CounterDetails details(request);
  for (const JsonValue& row : rows) {
    JsonMap object = api_object(request.route->operation->columns, *row.if_object());
    if (!request.vhost.empty() && object.contains("vhost") && text_of(object, "vhost") != request.vhost) continue;
    if (!is_visible(request, object) || !matches_path(request, object)) continue;
    details.add(object, rows.size() <= kRatedObjectsMax);
    objects.emplace_back(std::move(object));
  }
  return objects;
}

bool selects_hidden_rows(const ApiRequest& request, const JsonList& rows) {
  return !request.caller.sees_all_clients && std::ranges::any_of(rows, [&request](const JsonValue& row) {
    const JsonMap object = api_object(request.route->operation->columns, *row.if_object());
    return matches_path(request, object) && !is_visible(request, object);
  });
}

void sort_objects(JsonList& objects, const QueryParameters& query) {
  const std::string key = parameter(query, "sort");
  const bool reverse = parameter(query, "sort_reverse") == "true";
  if (!key.empty()) {
    std::vector<JsonValue> sorted(std::make_move_iterator(objects.begin()), std::make_move_iterator(objects.end()));
    std::ranges::stable_sort(sorted, [&key](const JsonValue& a, const JsonValue& b) {
      return is_less(find_at(*a.if_object(), key), find_at(*b.if_object(), key));
    });
    objects = JsonList(std::make_move_iterator(sorted.begin()), std::make_move_iterator(sorted.end()));
  }
  if (reverse) std::ranges::reverse(objects);
}

void select_columns(JsonList& objects, const QueryParameters& query) {
  const std::string columns = parameter(query, "columns");
  if (columns.empty()) return;
  ColumnPaths paths;
  for (std::string_view rest = columns; !rest.empty();) {
    const std::size_t end = rest.find(',');
    paths.insert(rest.substr(0, end));
    rest = end == std::string_view::npos ? std::string_view() : rest.substr(end + 1);
  }
  for (JsonValue& object : objects) object = take_columns(object.get_object(), {}, paths);
}

Result<JsonMap, AdminError> page_of(JsonList objects, const QueryParameters& query) {
  const Result<Page, AdminError> page = Page::read(query);
  if (!page) return page.error();
  const Result<NameFilter, AdminError> filter = NameFilter::read(query);
  if (!filter) return filter.error();
  JsonList matching;
  WorkBudget work;
  work.refill(kFilterUnitsMax);
  for (JsonValue& object : objects) {
    if (work.spent())
      return AdminError{"the regular expression is too expensive to evaluate; use a simpler one",
                        kDataError,
                        "invalid_pagination_parameters",
                        {}};
    if (filter->matches(text_of(*object.if_object(), "name"))) matching.push_back(std::move(object));
  }
  if (auto error = page->check(matching.size())) return *std::move(error);
  sort_objects(matching, query);
  JsonList items;
  for (std::size_t i = page->begin(); i < std::min(matching.size(), page->end()); ++i)
    items.push_back(std::move(matching[i]));
  select_columns(items, query);
  JsonMap found = page->numbers(objects.size(), matching.size());
  found["item_count"] = items.size();
  found["items"] = std::move(items);
  return found;
}

}  // namespace warren::manage
