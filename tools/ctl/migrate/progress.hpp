// Draws the progress of a migration from the rows of migration_status.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "base/text/json.hpp"

namespace warren::ctl {

class MigrationProgress {
 public:
  static constexpr std::size_t kQueuesShownMax = 12;

  // Returns a line for each of the queues with the most work, and one for all. Time estimates use earlier calls.
  std::string draw(const JsonList& rows, std::int64_t now_ms);

 private:
  // How fast a number of remaining messages falls.
  struct Rate {
    std::int64_t left = 0;
    std::int64_t at_ms = 0;
    double per_s = 0;  // a moving average
  };

  std::string line(const std::string& name, std::int64_t moved, std::int64_t left, std::string_view remark,
                   std::int64_t now_ms);

  std::map<std::string, Rate> rates_;  // by the name of the line
};

}  // namespace warren::ctl
