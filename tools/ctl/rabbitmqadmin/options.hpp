// The options of rabbitmqadmin, from its command line and its configuration file.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "tools/ctl/node/http_client.hpp"

namespace warren::ctl::rabbitmqadmin {

// One option, with its names on the command line and in the file.
struct OptionRow {
  char letter;               // the short option; 0 if there is none
  std::string_view name;     // the long option without "--"; empty if only the configuration file can set it
  std::string_view key;      // the option's key in the configuration file and in `Settings`
  std::string_view value;    // the value's placeholder in the help; empty if the option is a flag
  std::string_view purpose;  // the text in the help; empty if the option is not supported
  std::string_view flag_value = "True";
};
// Returns all options, in the order of the help.
std::span<const OptionRow> option_rows();

// The values of options by their keys, not yet checked.
using Settings = std::map<std::string, std::string, std::less<>>;

// A command line, split into its options and the other words.
struct CommandLine {
  Settings settings;
  std::vector<std::string> words;
};
// Splits a command line into options and other words. Options may appear anywhere before "--", and long options may be
// abbreviated. Fails if an option is unknown or ambiguous, lacks its value, or is a flag with a value. Not thread-safe,
// because it uses getopt_long().
Result<CommandLine, std::string> split_command_line(const std::vector<std::string>& words);

// Returns the settings of one section of a configuration file, together with those of [DEFAULT]. Fails if a line is
// invalid, if one of these keys is unknown, or if a section other than "default" is missing.
Result<Settings, std::string> read_section(std::string_view file, std::string_view section);

enum class Format : std::uint8_t { table, tsv, long_form, kvp, bash, raw_json, pretty_json };

// The validated options of rabbitmqadmin, with defaults applied.
struct Options {
  NodeUrl node;
  std::int64_t timeout_ms = 0;
  std::string vhost;          // the --vhost value; if empty, listings and definitions cover all vhosts
  std::string default_vhost;  // the vhost for commands that act on a single vhost
  bool is_quiet = false;
  Format format = Format::table;
  std::optional<std::int64_t> depth;  // how deeply nested columns are shown; unset for the usual columns
  std::string sort;
  bool is_reversed = false;
  std::string warning;  // printed before the command runs, if a setting has no effect
};
// Validates the settings and applies the defaults. Fails if a value is invalid, or if an option is not supported.
Result<Options, std::string> check_settings(const Settings& settings);

}  // namespace warren::ctl::rabbitmqadmin
