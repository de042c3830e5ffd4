#include "manage/definitions/line_index.hpp"

#include <utility>

namespace warren::manage {

void LineIndex::write(std::string_view part) {
  constexpr std::size_t kKeyBytesMax = 32;
  for (const char c : part) {
    if (c == '\n') ++line_;
    if (!is_in_string_) {
      if (c > ' ') on_token(c);
    } else if (!std::exchange(is_escaped_, false)) {
      is_escaped_ = c == '\\';
      is_in_string_ = c != '"';
      if (is_in_string_ && depth_ == 1 && key_.size() < kKeyBytesMax) key_ += c;
    }
  }
}

void LineIndex::on_token(char c) {
  if (expects_element_) lines_[key_].push_back(line_);
  if (c == '{' || c == '[') ++depth_;
  if (c == '}' || c == ']') --depth_;
  expects_element_ = depth_ == 2 && (c == '[' || c == ',');
  is_in_string_ = c == '"';
  if (is_in_string_ && depth_ == 1) key_.clear();
}

std::uint32_t LineIndex::line_of(std::string_view list, std::size_t element) const {
  const auto found = lines_.find(list);
  return found == lines_.end() || element >= found->second.size() ? 0 : found->second[element];
}

}  // namespace warren::manage
