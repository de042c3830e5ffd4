// Records the steps that an auth backend takes, for explain_login.
#pragma once

#include <fmt/format.h>

#include <cstddef>
#include <string>
#include <utility>
#include <vector>

namespace warren::auth {

// A list of trace lines. Formats nothing unless it is enabled. A line must never contain a password or a token.
class Trace {
 public:
  static constexpr std::size_t kLinesMax = 500;

  explicit Trace(bool is_on) : is_on_(is_on) {}

  template <class... Values>
  void add(fmt::format_string<Values...> format, Values&&... values) {
    if (is_on_ && lines_.size() < kLinesMax) lines_.push_back(fmt::format(format, std::forward<Values>(values)...));
  }

  bool is_on() const { return is_on_; }
  std::vector<std::string> take() { return std::move(lines_); }

 private:
  bool is_on_;
  std::vector<std::string> lines_;
};

}  // namespace warren::auth
