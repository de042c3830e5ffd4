// Collects printed lines in one string.
#pragma once

#include <string>
#include <string_view>

#include "tools/logdump/text.hpp"

namespace warren::logdump::testing {

struct PrintedLines {
  std::string text;
  Print print = [this](std::string_view line) { (text += line) += '\n'; };
};

inline broker::MessageRef sample_message(std::string_view body = "hello") {
  return broker::make_message("ex", "a.key", std::string_view("\0\0", 2), body, {.priority = 2, .persistent = true});
}

}  // namespace warren::logdump::testing
