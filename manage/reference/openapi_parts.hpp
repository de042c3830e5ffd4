// The parts of the OpenAPI file that describe the requests and the responses of one route.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/text/json.hpp"
#include "manage/http/routes.hpp"

namespace warren::manage {

// The form of a route's response body for status 200.
enum class BodyForm : std::uint8_t {
  paged_list,    // objects with the fields of the columns; with the parameter `page`, one page of them
  list,          // such objects, without pagination
  object,        // one such object
  whole_object,  // one such object, on which the parameter `columns` has no effect
  rows,          // the rows of the handler, with the names of the columns
  row,           // one such row
  health,        // the result of a health check
  unknown,       // any JSON
};
BodyForm body_form(const Route& route);

// Returns {"$ref": "#/components/SECTION/NAME"}.
JsonMap component_link(std::string_view section, std::string_view name);

// Splits a path at its slashes.
std::vector<std::string_view> path_segments(std::string_view path);
// Returns "name" for the segment "{name}", or an empty string for a fixed segment.
std::string_view parameter_in(std::string_view segment);

// Returns an id that is unique among all routes, such as "list_queues_by_vhost" or "get_queue".
std::string operation_id(const Route& route);
// The name of the schema of the route's objects, such as "Queue". Requires: has_schema() for its operation.
std::string schema_name(const Route& route);

// The parameters in path, query and headers. `shown_path`: the route's path, perhaps with other names in its braces.
JsonList openapi_parameters(const Route& route, std::string_view shown_path);
// Returns an empty map if the route reads no body.
JsonMap openapi_request_body(const Route& route);
// The components to which openapi_parameters() refers.
JsonMap openapi_shared_parameters();

// The status codes with which the route can succeed.
std::set<unsigned> success_codes(const Route& route);
// Returns the route's responses, keyed by status code.
JsonMap openapi_responses(const Route& route);
// The components to which openapi_responses() refers.
JsonMap openapi_shared_responses();
JsonMap openapi_schemas();

// Whether the fields of the operation's objects are known.
bool has_schema(const Operation& operation);
// The schemas of a value that is not null, and of a list.
JsonMap kind_schema(FieldKind kind);
JsonMap list_schema(JsonMap element);

}  // namespace warren::manage
