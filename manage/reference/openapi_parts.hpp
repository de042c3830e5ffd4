// The parts of the OpenAPI file that describe the requests and the responses of one route.
#pragma once

#include <string>
#include <string_view>

#include "base/text/json.hpp"
#include "manage/http/routes.hpp"

namespace warren::manage {

// The form of the body that a route has with status 200.
enum class BodyForm : std::uint8_t {
  paged_list,    // objects with the fields of the columns; with the parameter `page`, one page of them
  list,          // the same without pages
  object,        // one such object
  whole_object,  // the same, but the parameter `columns` has no effect
  rows,          // the rows of the handler, with the names of the columns
  row,           // one such row
  health,        // the result of a check
  unknown,       // any JSON
};
BodyForm body_form(const Route& route);

// {"$ref": "#/components/SECTION/NAME"}
JsonMap component_link(std::string_view section, std::string_view name);

// The parameters in query and headers.
JsonList openapi_parameters(const Route& route);
// Empty: the route reads no body.
JsonMap openapi_request_body(const Route& route);
// The components to which openapi_parameters() refers.
JsonMap openapi_shared_parameters();

// By status code.
JsonMap openapi_responses(const Route& route);
// The components to which openapi_responses() refers.
JsonMap openapi_shared_responses();
JsonMap openapi_schemas();

}  // namespace warren::manage
