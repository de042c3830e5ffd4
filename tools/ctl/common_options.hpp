// The options that every command accepts.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "manage/protocol/operation.hpp"
#include "tools/ctl/invocation.hpp"

namespace warren::ctl {

// An option as given on the command line: "--name", "--name=value", "-x", "-x=value".
struct ParsedOption {
  std::string name;   // the option's name without leading dashes, with each '-' replaced by '_'
  std::string value;  // the text after '='
  bool has_value = false;
  bool is_short = false;

  bool is(const manage::Option& option) const {
    return is_short ? option.letter != 0 && name.size() == 1 && name[0] == option.letter : name == option.name;
  }
};

// Parses one word as an option. Returns nullopt if it is not an option; "-" and "--" are not.
std::optional<ParsedOption> parse_option(std::string_view word);

const std::vector<manage::Option>& common_options();
// Whether the overview and shell completion offer this common option. A command's own help lists all of them.
bool is_shown_option(const manage::Option& option);

// The --vhost option. Commands that take no virtual host accept and ignore it.
inline constexpr manage::Option kVhostOption{"vhost", 'p', "vhost", "the virtual host; default: '/'"};

// Sets a common option. Returns an error message if its value is invalid.
std::optional<std::string> set_common(const manage::Option& option, const std::string& value, CommonOptions& common);

}  // namespace warren::ctl
