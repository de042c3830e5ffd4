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
  paged_list,    // a list of objects with the columns' API fields, or one page of it if the parameter `page` is given
  list,          // a list of objects with the columns' API fields, without pagination
  object,        // one object with the columns' API fields
  whole_object,  // like `object`, but the parameter `columns` has no effect
  rows,          // the handler's rows, keyed by column name
  row,           // one row of the handler, keyed by column name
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

// Returns the route's path, query and header parameters. `shown_path`: the path as documented, whose {placeholders} may
// be named differently from the route's.
JsonList openapi_parameters(const Route& route, std::string_view shown_path);
// Describes the route's request body. Returns an empty map if the route reads no body.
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
// Return the schema of a non-null value of this kind, and the schema of a list of `element`.
JsonMap kind_schema(FieldKind kind);
JsonMap list_schema(JsonMap element);

}  // namespace warren::manage
