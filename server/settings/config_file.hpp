// Configuration files: 'name = value' lines as in rabbitmq.conf with comments after '#', or Erlang terms.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "server/settings/source.hpp"

namespace warren::server {

struct Settings;

struct ConfigFile {
  enum class Format : std::uint8_t {
    // As in RabbitMQ, the text is parsed as Erlang terms if it begins like a term, and otherwise as 'name = value'
    // lines.
    by_content,
    erlang_arguments,  // Erlang arguments such as "-rabbit heartbeat 10", from the variable `name`
  };

  std::string name;
  std::string text;
  Format format = Format::by_content;
};

// Applies the settings of all files. A later line takes precedence over an earlier one for the same setting. `source`
// provides the files that lines include, and the variables that they name. Settings without effect add a line to
// Settings::notices, even if there is an error. The error lists each invalid line, with its file, line number and
// reason.
Result<Done, std::string> apply_config(const std::vector<ConfigFile>& files, Settings& settings,
                                       const SettingsSource& source = {});

// Sets one setting by its name. The error is a message for the operator.
Result<Done, std::string> apply_setting(Settings& settings, std::string_view name, std::string_view value);

}  // namespace warren::server
