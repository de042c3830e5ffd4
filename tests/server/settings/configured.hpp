// Settings from the text of a configuration file.
#pragma once

#include <doctest/doctest.h>

#include <string>
#include <string_view>

#include "server/settings/settings.hpp"

namespace warren::server {

inline Settings configured(std::string_view text) {
  Settings settings;
  const auto applied = apply_config({{"file", std::string(text)}}, settings);
  CAPTURE(text);
  INFO((applied.ok() ? std::string() : applied.error()));
  REQUIRE(applied.ok());
  return settings;
}

// Returns the error message.
inline std::string config_error(std::string_view text) {
  Settings settings;
  const auto applied = apply_config({{"file", std::string(text)}}, settings);
  CAPTURE(text);
  REQUIRE_FALSE(applied.ok());
  return applied.error();
}

inline bool is_valid(std::string_view text) {
  Settings settings;
  return apply_config({{"file", std::string(text)}}, settings).ok();
}

}  // namespace warren::server
