// The end of the log in memory, for nodes without a log file.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace warren::server {

struct RecentLog {
  static constexpr std::size_t kBytesMax = 64 << 10;

  std::string text;         // the most recent log lines, each complete; at most kBytesMax
  std::uint64_t begin = 0;  // the number of bytes removed from the front of `text`

  // Appends a line, and drops the oldest lines if the text exceeds kBytesMax. Requires: `line` ends with a line feed.
  void add(std::string_view line) {
    text += line;
    if (text.size() <= kBytesMax) return;
    // Remove a quarter at once, so that not every line moves the text.
    const std::size_t removed = text.find('\n', text.size() - kBytesMax * 3 / 4) + 1;
    text.erase(0, removed);
    begin += removed;
  }

  // Removes the text before `offset`, a byte position in the whole log. Ignores an offset beyond the end, which must
  // come from an earlier process.
  void skip_to(std::uint64_t offset) {
    if (offset > begin + text.size()) return;
    text.erase(0, std::max(offset, begin) - begin);
    begin = std::max(offset, begin);
  }
};

}  // namespace warren::server
