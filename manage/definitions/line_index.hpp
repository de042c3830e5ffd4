// Finds the lines of the definitions in a file, for errors. The JSON library does not keep them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace warren::manage {

// Reads a JSON object whose values are lists. Its results have a meaning only if the text is valid JSON.
class LineIndex {
 public:
  // Reads the next part of the text.
  void write(std::string_view part);
  // The line, counted from 1, in which an element of a list begins; 0: unknown.
  std::uint32_t line_of(std::string_view list, std::size_t element) const;

 private:
  void on_token(char c);

  std::map<std::string, std::vector<std::uint32_t>, std::less<>> lines_;  // by list, then by element
  std::string key_;                                                       // the last string in the outermost object
  std::uint32_t line_ = 1;
  int depth_ = 0;
  bool is_in_string_ = false;
  bool is_escaped_ = false;
  bool expects_element_ = false;
};

}  // namespace warren::manage
