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
  std::function<std::optional<std::string>(const std::string& name)> get;  // returns nullopt if the variable is not set
  std::function<void(const std::string& name, std::string value, int line)> set;
  std::function<void(const std::string& name, int line)> skip = [](const std::string&, int) {
  };  // called for an assignment that is ignored
};

// Supports quotes, backslashes, comments, "export", $NAME, ${NAME} and ${NAME:-default}. Any other statement is
// ignored, and yields a notice that begins with its line number and contains no values. An unclosed quote or bracket
// would swallow the following lines, so it yields an error of the same form.
Result<std::vector<std::string>, std::string> read_shell_file(std::string_view text, const ShellVariables& variables);

}  // namespace warren::server
