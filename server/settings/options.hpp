// Options of the command line.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.hpp"

namespace warren::server {

struct Settings;

struct OptionRow {
  std::string_view name;
  std::string_view value;  // describes it, as in the help text
  std::string_view description;
  bool (*parse)(std::string_view value, Settings& settings);  // returns false for an invalid value
};

using Options = std::vector<std::pair<const OptionRow*, std::string>>;

// Splits the command line, without the program's name. Returns an error message for an unknown option.
Result<Options, std::string> parse_options(const std::vector<std::string>& arguments);

// Returns an error message for an invalid value.
Result<Done, std::string> apply_options(const Options& options, Settings& settings);

// All options, for the help text.
std::string options_help();

}  // namespace warren::server
