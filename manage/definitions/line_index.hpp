// Finds the line numbers of definitions in a file, for error messages. The JSON library does not keep them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace warren::manage {

// Records the line on which each list element begins, in a JSON object whose values are lists. The results are
// meaningful only if the text is valid JSON.
class LineIndex {
 public:
  // Reads the next part of the text.
  void write(std::string_view part);
  // Returns the 1-based line on which an element of a list begins, or 0 if it is unknown.
  std::uint32_t line_of(std::string_view list, std::size_t element) const;

 private:
  void on_token(char c);

  // Line numbers, keyed by list and indexed by element.
  std::map<std::string, std::vector<std::uint32_t>, std::less<>> lines_;
  std::string key_;  // the last string in the outermost object
  std::uint32_t line_ = 1;
  int depth_ = 0;
  bool is_in_string_ = false;
  bool is_escaped_ = false;
  bool expects_element_ = false;
};

}  // namespace warren::manage
