// The facts about a queue that are needed to publish its dead letters.
#pragma once

#include <string>

#include "broker/queue/settings.hpp"

namespace warren::shard {

// A queue's dead-lettering configuration. It outlives the queue if the queue is deleted before all of its dead messages
// have been published.
struct DeadLetterSettings {
  std::string queue_name;
  broker::DeadLetterTarget target;
  bool needs_confirms = false;  // a persistent message stays until its durable targets have confirmed it
};

}  // namespace warren::shard
