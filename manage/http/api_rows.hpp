// Converts the rows of listings to objects of the HTTP API, and selects among them.
#pragma once

#include <string_view>

#include "base/text/json.hpp"
#include "manage/http/api_request.hpp"
#include "manage/http/routes.hpp"

namespace warren::manage {

// The value at "a.b"; null if it is absent.
const JsonValue* find_at(const JsonMap& object, std::string_view path);
// Whether the value at a path, such as "messages_details.rate", is computed from the field.
bool needs_field(std::string_view path, std::string_view field);

// Convert cells that have JSON text: an object, or any value.
JsonValue parsed_json(const JsonValue& text);
JsonValue parsed_value(const JsonValue& text);

// Whether one value comes before the other. Null is an absent value, which counts as zero.
bool is_less(const JsonValue* a, const JsonValue* b);
// The row with the names of the API. Without columns, the row as it is.
JsonMap api_object(ColumnSpecs columns, const JsonMap& row);
// The columns that have fields, each once.
std::vector<std::string> columns_of(ColumnSpecs columns);
// The rows that the caller may see and that have the values in the path, with the names of their fields.
JsonList api_objects(const ApiRequest& request, const JsonList& rows);
// Whether a row has the values in the path, but the caller may not see it.
bool selects_hidden_rows(const ApiRequest& request, const JsonList& rows);

// Sorts by the parameter `sort`; by default the order stays.
void sort_objects(JsonList& objects, const QueryParameters& query);
// Keeps only the values that the parameter `columns` names.
void select_columns(JsonList& objects, const QueryParameters& query);
// One page with its numbers, as the parameters `page`, `page_size`, `name` and `use_regex` say. Requires: there is a
// parameter `page`.
Result<JsonMap, AdminError> page_of(JsonList objects, const QueryParameters& query);

}  // namespace warren::manage
