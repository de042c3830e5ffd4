// Parses multipart/form-data, which browsers use to upload files (RFC 7578).
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "base/result.hpp"

namespace warren::manage {

using FormFields = std::map<std::string, std::string, std::less<>>;

// Whether the content type is multipart/form-data.
bool is_form(std::string_view content_type);
// Returns the content of each field by name; the last of several equal names wins. The error is a human-readable
// message. Requires: is_form().
Result<FormFields, std::string> read_form(std::string_view content_type, std::string_view body);

}  // namespace warren::manage
