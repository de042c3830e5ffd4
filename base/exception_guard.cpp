#include "base/exception_guard.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <cstddef>

namespace warren {

std::string describe_exception(const std::exception& exception) {
  constexpr std::size_t kDescriptionBytesMax = 500;
  std::string description(std::string_view(exception.what()).substr(0, kDescriptionBytesMax));
  const auto is_unprintable = [](char c) { return c < ' ' || c > '~'; };
  std::ranges::replace_if(description, is_unprintable, '?');
  return description;
}

// Not in the category of connections, whose rate limit a client could exhaust to hide this line.
LogLine closed_after_exception(std::string_view connection, std::string_view description) {
  return {fmt::format("{} closed after an unexpected exception: {}. This is a bug in Warren; please report it.",
                      connection, description),
          LogLevel::error};
}

}  // namespace warren
