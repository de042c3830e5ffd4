// What an import has created, what existed already, and what it has skipped.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "base/text/json.hpp"

namespace warren::manage {

class ImportReport {
 public:
  // Warnings beyond this number are counted but not stored.
  static constexpr std::size_t kWarningsMax = 1000;

  // Counts one definition. `list`: its key in the file, such as "queues".
  void count(std::string_view list, bool has_existed);
  // Records that a definition does not take effect as written. `text` names the definition and the reason.
  void warn(std::string text);

  // Returns the warnings. If some were dropped, a final entry says how many.
  std::vector<std::string> warnings() const;
  // Returns a map with "warnings", and with "created", "replaced" and "existing" (left unchanged), each of which counts
  // definitions by their list in the file, such as "queues".
  JsonMap to_map() const;

 private:
  JsonMap created_;
  JsonMap replaced_;
  JsonMap existing_;
  std::vector<std::string> warnings_;
  std::size_t warning_count_ = 0;
};

}  // namespace warren::manage
