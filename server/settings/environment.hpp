// The variables RABBITMQ_* that rabbitmq-server reads, from the environment or from rabbitmq-env.conf.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "base/secret.hpp"
#include "server/settings/source.hpp"

namespace warren::server {

struct Settings;

// Reads the RABBITMQ_* variables, and records which were read, so that the unused ones can be reported. Functions take
// names without the prefix RABBITMQ_, unless noted otherwise.
class Environment {
 public:
  explicit Environment(SettingsSource source) : source_(std::move(source)) {}

  // Reads a file of NAME=value lines. The process environment takes precedence over the file. Lines that only a shell
  // could evaluate add a notice, and have no effect. Returns an error if such a line sets credentials, the listen
  // address or the configuration files, and for a quote that is never closed.
  Result<Done, std::string> read_file(std::string_view text, std::string_view file_name,
                                      std::vector<std::string>& notices);

  // Returns the variable's value, or an empty string if it is not set.
  std::string value(std::string_view name);
  // Returns the variable's value, or the content of the file named by NAME_FILE, as used for Docker secrets. Returns an
  // error message if both are set, or if that file is empty or unreadable.
  Result<Secret, std::string> secret(std::string_view name);
  // Whether the variable has been read, directly or by a setting that refers to it.
  bool is_used(std::string_view name) const;
  // Like getenv() for any variable's full name, but also finds the variables from the file. The result is valid until
  // the next read_file().
  const char* find(const std::string& full_name);
  // Returns the files and the process environment, without rabbitmq-env.conf. Reading them marks nothing as used.
  const SettingsSource& source() const { return source_; }

  // Applies the variables that configuration files may override. Changes the node's name only if the operator has not
  // given one. Returns an error message, or an empty string.
  std::string apply_defaults(Settings& settings);
  // Applies the variables that take precedence over configuration files.
  std::string apply_overrides(Settings& settings);

  // Adds a notice for each variable that is set but was never read.
  void report_unused(std::vector<std::string>& notices) const;

 private:
  void apply_node_name(Settings& settings);

  struct FileVariable {
    std::string value;
    std::string place;  // "file:line"
  };

  SettingsSource source_;
  std::map<std::string, FileVariable> from_file_;  // the variables from rabbitmq-env.conf, by their name in that file
  std::set<std::string> used_;                     // the full names of the variables that have been read
};

}  // namespace warren::server
