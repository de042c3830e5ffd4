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
  // Further warnings are only counted.
  static constexpr std::size_t kWarningsMax = 1000;

  // `list`: the key in the file, such as "queues".
  void count(std::string_view list, bool has_existed);
  // For a definition that is not in effect as the file has it. The text names it and the reason.
  void warn(std::string text);

  // Returns the warnings. Beyond the limit, a last one counts the rest.
  std::vector<std::string> warnings() const;
  // Returns "created", "replaced" and "existing" (left as they are), which have a count for each list, and "warnings".
  JsonMap to_map() const;

 private:
  JsonMap created_;
  JsonMap replaced_;
  JsonMap existing_;
  std::vector<std::string> warnings_;
  std::size_t warning_count_ = 0;
};

}  // namespace warren::manage
