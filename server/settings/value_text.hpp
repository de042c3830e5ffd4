// The text of a setting, option or environment variable, through which its parser reports the values that it accepts.
#pragma once

#include <concepts>
#include <string>
#include <string_view>
#include <utility>

namespace warren::server {

struct ValueText {
  // Converts implicitly, for callers that need no error message.
  template <std::convertible_to<std::string_view> Text>
  ValueText(const Text& given, std::string* report_to = nullptr) : text(given), expected(report_to) {}

  // Reports the valid values, as the words that follow "must be". Returns false, which the parser then returns.
  bool reject(std::string valid_values) const {
    if (expected != nullptr) *expected = std::move(valid_values);
    return false;
  }
  // Appends to the description of valid values after a parser has failed, for a caller that accepts additional values.
  // Always returns false.
  bool add_to_expected(std::string_view more) const {
    if (expected != nullptr) expected->append(more);
    return false;
  }
  // Returns the error message for the setting `name`. Requires: `expected` is not null, and a parser has failed.
  std::string error(std::string_view name) const {
    return std::string(name).append(" must be ").append(*expected).append(", but is '").append(text).append("'");
  }

  std::string_view text;
  std::string* expected;  // receives the description of the valid values; may be null
};

}  // namespace warren::server
