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

  // Returns a progress line for each of the queues with the most work, and a line with the totals. Time estimates are
  // based on the progress since earlier calls.
  std::string draw(const JsonList& rows, std::int64_t now_ms);

 private:
  // The rate at which the number of remaining messages falls.
  struct Rate {
    std::int64_t left = 0;
    std::int64_t at_ms = 0;
    double per_s = 0;  // messages per second, as a moving average
  };

  std::string line(const std::string& name, std::int64_t moved, std::int64_t left, std::string_view remark,
                   std::int64_t now_ms);

  std::map<std::string, Rate> rates_;  // the rate of each progress line, by the line's name
};

}  // namespace warren::ctl
