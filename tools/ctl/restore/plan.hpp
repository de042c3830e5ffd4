// Chooses what a restore adds to a running cluster. It changes no definition that exists there. No I/O.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/text/json.hpp"

namespace warren::ctl {

struct RestoredQueue {
  std::string saved_name;
  std::string name;  // in the cluster
  bool is_new = true;
};

struct RestorePlan {
  std::vector<RestoredQueue> queues;
  std::vector<std::string> reserved_names;  // of wanted queues that cannot be declared, and are left out
  // For import_definitions. The bindings must precede the messages, which may soon become dead letters.
  JsonMap definitions;
};

// `saved` and `present` are the exported definitions of one vhost each; none: the cluster lacks that vhost.
// `only`: the one queue that is wanted; none: all durable queues and exchanges are.
RestorePlan plan_restore(const JsonMap& saved, const std::optional<JsonMap>& present,
                         const std::optional<RestoredQueue>& only);

}  // namespace warren::ctl
