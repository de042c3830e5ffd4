// Converts the values of a request to the parameter types that its operation declares.
#pragma once

#include <string_view>
#include <vector>

#include "manage/protocol/operation.hpp"

namespace warren::manage {

// An argument or option.
struct Parameter {
  std::string_view name;
  ValueType type = ValueType::text;
  bool is_required = false;
  std::string_view api_name = {};  // the name in the HTTP API, if it differs
  AcceptedValues accepted = {};
};

// The arguments, the options and the vhost of the operation.
std::vector<Parameter> parameters_of(const Operation& operation);

// Converts a value from an HTTP request to the parameter's type. The error names the parameter.
Result<JsonValue, AdminError> typed_value(const Parameter& parameter, const JsonValue& value);

// Converts command-line words to the types that the operation declares. Requires: check_arguments() accepts them.
Result<JsonMap, AdminError> typed_words(const Operation& operation, const JsonMap& words);

// Splits a comma-separated string such as "a, b", dropping empty parts.
JsonList split_list(std::string_view text);

}  // namespace warren::manage
