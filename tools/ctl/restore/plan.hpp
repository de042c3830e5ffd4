// Chooses what a restore adds to a running cluster. It changes no definition that exists there. No I/O.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/text/json.hpp"

namespace warren::ctl {

struct RestoredQueue {
  std::string saved_name;
  std::string name;  // the queue's name in the cluster
  bool is_new = true;
};

struct RestorePlan {
  std::vector<RestoredQueue> queues;
  std::vector<std::string> reserved_names;  // requested queues that are skipped because their names are reserved
  // The definitions to import. The bindings must exist before the messages, which may soon be dead-lettered.
  JsonMap definitions;
};

// Chooses the queues and definitions to restore. `saved` and `present` are the vhost's exported definitions in the
// saved data and in the cluster; `present` is nullopt if the cluster lacks the vhost. `only` selects one queue; without
// it, all durable queues and exchanges are restored.
RestorePlan plan_restore(const JsonMap& saved, const std::optional<JsonMap>& present,
                         const std::optional<RestoredQueue>& only);

}  // namespace warren::ctl
