// The table of all settings that a configuration file may contain.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "server/settings/value_text.hpp"

namespace warren::server {

struct Settings;

struct SettingValue : ValueText {
  std::string_view item = {};    // the text that replaces the row's placeholder: "bob" in "loopback_users.bob"
  bool first = true;             // this is the list's first item, so it replaces the default list
  std::string* fault = nullptr;  // receives the whole error for a value that is too long to quote; may be null
};

struct SettingRow {
  enum class Use : std::uint8_t { applied, ignored, rejected };

  // The name in rabbitmq.conf. A part in capitals is a placeholder for any text, "*" for any number of parts.
  std::string_view name;
  // The type of the value, for the help text: "integer", "bytes", ... It follows "must be" in the error message if
  // `parse` does not report the valid values itself.
  std::string_view kind;
  // The help text; empty for an old name of another setting. For a setting that is not applied, the reason.
  std::string_view description;
  // Parses the value into `settings`. Returns false for an invalid value. Null if the setting is not applied.
  bool (*parse)(const SettingValue& value, Settings& settings);
  Use use = Use::applied;
};

// Rows whose names begin with the same prefix.
struct SettingGroup {
  std::string_view prefix;
  std::span<const SettingRow> rows;
  bool documented = true;  // false if the rows repeat those of another group
};

// All settings, in the order of the documentation.
std::vector<SettingGroup> setting_groups();

struct FoundSetting {
  const SettingRow* row;
  std::string_view item;  // the text that matched the row's placeholder: "bob" in "loopback_users.bob"
};
std::optional<FoundSetting> find_setting(std::string_view name);

// Returns the most similar known setting name, or an empty string if none is similar.
std::string similar_setting(std::string_view name);

}  // namespace warren::server
