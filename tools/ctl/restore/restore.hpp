// The commands restore_queue and restore_vhost: the tool reads the saved data itself, and sends it to a running node.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "manage/protocol/request.hpp"

namespace warren::ctl {

struct RestoreEnvironment {
  std::function<manage::AdminResult(const manage::OperationRequest&)> request;
  std::function<void(std::string_view)> show_progress;
};

struct RestoreReport {
  JsonList rows;                  // the command's output: one row per queue
  std::vector<std::string> gaps;  // descriptions, for the operator, of what was not restored
  bool has_added_vhost = false;   // the restore created the vhost, which has no permissions yet
};

// Runs restore_queue or restore_vhost with these arguments. An error does not undo what was already restored.
Result<RestoreReport, manage::AdminError> restore_into_cluster(const JsonMap& arguments,
                                                               const RestoreEnvironment& environment);

}  // namespace warren::ctl
