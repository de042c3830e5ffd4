// Collects the values that the sources of a configuration assign to settings, in any format. Each assignment ends
// as a change of the settings, a notice or an error, unless a later one replaces it.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "server/settings/source.hpp"

namespace warren::server {

struct SettingRow;
struct SettingValue;
struct Settings;

struct Assignment {
  std::string name;  // the setting's name, as in rabbitmq.conf
  std::string value;
  std::string place;           // where the value was assigned: "file:line", or the name of a variable
  bool has_variables = false;  // "$(NAME)" in the value refers to another setting or an environment variable
};

class Assignments {
 public:
  // Adds an assignment, replacing any earlier assignment to the same name.
  void set(Assignment assignment);
  // Removes the earlier assignments to the name, and to all names that extend it with a dot and further parts.
  void erase(std::string_view name);
  void add_error(std::string_view place, std::string_view why);
  void add_notice(std::string notice) { notices_.push_back(std::move(notice)); }

  // Applies the valid assignments and adds the notices, even if there are errors. The error contains one line per
  // invalid assignment, in source order. Call it once.
  Result<Done, std::string> apply(const SettingsSource& source, Settings& settings);

 private:
  struct Entry {
    Assignment assignment;
    std::size_t order = 0;
  };
  // Orders the items of a list by their numbers, and places a list after the setting that disables it.
  struct NumbersInOrder {
    bool operator()(const std::string& a, const std::string& b) const;
  };

  void substitute_variables(const SettingsSource& source);
  // Appends the value with its variables expanded. Returns an error message, or an empty string. `depth`: the nesting
  // level of settings that refer to settings.
  std::string append_value(const Assignment& assignment, const SettingsSource& source, int depth,
                           std::string& out) const;
  void drop_overridden();

  std::map<std::string, Entry, NumbersInOrder> by_name_;
  std::map<std::size_t, std::string> errors_;  // error messages, keyed by their position in the sources
  std::vector<std::string> notices_;
  std::size_t next_order_ = 0;
};

// Parses the value into `settings` with the row's parser. If the value is invalid, reports the valid values through
// `value` and returns false. Requires: the row's `use` is `applied`.
bool parse_setting(const SettingRow& row, std::string_view name, const SettingValue& value, Settings& settings);

// Sets one setting. `last`: the row of the previous call, to recognise the first item of a list. Returns an error
// message, or an empty string.
std::string apply_value(Settings& settings, std::string_view name, std::string_view value, const SettingRow*& last);

}  // namespace warren::server
