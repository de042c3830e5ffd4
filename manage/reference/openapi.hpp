// Generates the OpenAPI 3.1 description of the HTTP API, solely from the operation table and manage/http.
#pragma once

#include <string>

namespace warren::manage {

// The whole file, as JSON.
std::string openapi_text();

}  // namespace warren::manage
