// Converts the rows of listings to objects of the HTTP API, and selects among them.
#pragma once

#include <string_view>

#include "base/text/json.hpp"
#include "manage/http/api_request.hpp"
#include "manage/http/routes.hpp"

namespace warren::manage {

// Returns the value at a dotted path such as "a.b", or null if it is absent.
const JsonValue* find_at(const JsonMap& object, std::string_view path);
// Whether the value at a path, such as "messages_details.rate", is computed from the field.
bool needs_field(std::string_view path, std::string_view field);

// Parse a cell that contains JSON text. parsed_json() always returns an object, which is empty if the text is not an
// object. parsed_value() returns any value, or null if the text is invalid.
JsonValue parsed_json(const JsonValue& text);
JsonValue parsed_value(const JsonValue& text);

// Whether `a` sorts before `b`. A null pointer is an absent value, which counts as zero.
bool is_less(const JsonValue* a, const JsonValue* b);
// Converts a row to an object with the API's field names. If `columns` is empty, returns the row unchanged.
JsonMap api_object(ColumnSpecs columns, const JsonMap& row);
// Returns the names of the columns that map to API fields, without duplicates.
std::vector<std::string> columns_of(ColumnSpecs columns);
// Converts the rows that match the request's path and are visible to the caller to API objects.
JsonList api_objects(const ApiRequest& request, const JsonList& rows);
// Whether the request's path matches a row that the caller may not see.
bool selects_hidden_rows(const ApiRequest& request, const JsonList& rows);

// Sorts by the query parameter `sort`. Keeps the order if it is absent.
void sort_objects(JsonList& objects, const QueryParameters& query);
// Keeps only the values that the parameter `columns` names.
void select_columns(JsonList& objects, const QueryParameters& query);
// Returns the page that the parameters `page`, `page_size`, `name` and `use_regex` select, with its pagination fields.
// Requires: the parameter `page` is present.
Result<JsonMap, AdminError> page_of(JsonList objects, const QueryParameters& query);

}  // namespace warren::manage
