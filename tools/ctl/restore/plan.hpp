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
  // For import_definitions. The bindings must precede the messages, which may soon become dead letters.
  JsonMap definitions;
};

// `saved` and `present` are the exported definitions of one vhost each; `present` is nullopt if the cluster lacks the
// vhost. `only` selects one queue; without it, all durable queues and exchanges are restored.
RestorePlan plan_restore(const JsonMap& saved, const std::optional<JsonMap>& present,
                         const std::optional<RestoredQueue>& only);

}  // namespace warren::ctl
