// The description of the HTTP API in the format OpenAPI 3.1. It says only what the rows of the operations and
// manage/http know.
#pragma once

#include <string>

namespace warren::manage {

// The whole file, as JSON.
std::string openapi_text();

}  // namespace warren::manage
