// Reads the assignments of a shell script such as rabbitmq-env.conf, without running commands.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"

namespace warren::server {

struct ShellVariables {
  // Returns a variable's value, or nullopt if it is not set.
  std::function<std::optional<std::string>(const std::string& name)> get;
  std::function<void(const std::string& name, std::string value, int line)> set;
  std::function<void(const std::string& name, int line)> skip = [](const std::string&, int) {
  };  // called for an assignment that is ignored
};

// Passes the script's assignments to `variables`, and returns notices. Supports quotes, backslashes, comments,
// "export", $NAME, ${NAME} and ${NAME:-default}. Any other statement is ignored, and yields a notice that begins with
// its line number and contains no values. An unclosed quote or bracket would swallow the following lines, so it yields
// an error in the same format as a notice.
Result<std::vector<std::string>, std::string> read_shell_file(std::string_view text, const ShellVariables& variables);

}  // namespace warren::server
