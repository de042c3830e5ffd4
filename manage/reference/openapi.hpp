// Generates the OpenAPI 3.1 description of the HTTP API, solely from the operation table and manage/http.
#pragma once

#include <string>

namespace warren::manage {

// Returns the complete OpenAPI description of the HTTP API, as JSON.
std::string openapi_text();

}  // namespace warren::manage
