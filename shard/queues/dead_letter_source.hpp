// The facts about a queue that are needed to publish its dead letters.
#pragma once

#include <string>

#include "base/ids.hpp"
#include "broker/queue/settings.hpp"

namespace warren::shard {

// Outlives the queue that it describes, which may move or be deleted while its dead messages wait in DeadLetterLines.
struct DeadLetterSource {
  VhostId vhost;
  std::string queue_name;
  broker::DeadLetterTarget target;
};

}  // namespace warren::shard
