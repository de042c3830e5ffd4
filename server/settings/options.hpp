// Options of the command line.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.hpp"
#include "server/settings/value_text.hpp"

namespace warren::server {

struct Settings;

struct OptionRow {
  std::string_view name;
  std::string_view value;  // describes the option's value in the help text
  std::string_view description;
  // Parses the option's value into `settings`. For an invalid value, reports the valid values and returns false.
  bool (*parse)(const ValueText& value, Settings& settings);
  bool is_common = true;  // --help lists the option, so its line must fit into 80 columns
};

using Options = std::vector<std::pair<const OptionRow*, std::string>>;

// Splits the command-line arguments, excluding argv[0], into options and their values. Returns an error message for an
// unknown option.
Result<Options, std::string> parse_options(const std::vector<std::string>& arguments);

// Applies the options to `settings`. Returns an error message for an invalid value.
Result<Done, std::string> apply_options(const Options& options, Settings& settings);

enum class OptionSet : std::uint8_t { common, all };

// Returns one line for each option, for the help text.
std::string options_help(OptionSet listed = OptionSet::all);

}  // namespace warren::server
