// The variables RABBITMQ_* that rabbitmq-server reads, from the environment or from rabbitmq-env.conf.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace warren::server {

struct Settings;

// Names are given without the prefix RABBITMQ_.
class Environment {
 public:
  // `get` is std::getenv or a replacement.
  explicit Environment(const char* (*get)(const char* name)) : get_(get) {}

  // Reads a file of NAME=value lines. The environment takes precedence over it. Lines that a shell would have to
  // evaluate add a notice, and have no effect.
  void read_file(std::string_view text, std::string_view file_name, std::vector<std::string>& notices);

  // Returns an empty text if the variable is not set.
  std::string value(std::string_view name) const;

  // Sets what configuration files may change. The node's name is changed only if the operator has not given it. Returns
  // an error message, or an empty text.
  std::string apply_defaults(Settings& settings) const;
  // Sets what takes precedence over configuration files.
  std::string apply_overrides(Settings& settings) const;

 private:
  const char* (*get_)(const char* name);
  std::map<std::string, std::string, std::less<>> from_file_;
};

}  // namespace warren::server
