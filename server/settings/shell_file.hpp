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
  std::function<std::optional<std::string>(const std::string& name)> get;  // nothing: not set
  std::function<void(const std::string& name, std::string value, int line)> set;
  std::function<void(const std::string& name, int line)> skip = [](const std::string&, int) {
  };  // an assignment has no effect
};

// Knows quotes, backslashes, comments, "export", $NAME, ${NAME} and ${NAME:-default}. Any other statement has no
// effect. Returns a notice for each of those, which begins with the number of its line and has no value. A quote
// or bracket that is never closed would swallow the following lines, and gives an error of the same form.
Result<std::vector<std::string>, std::string> read_shell_file(std::string_view text, const ShellVariables& variables);

}  // namespace warren::server
