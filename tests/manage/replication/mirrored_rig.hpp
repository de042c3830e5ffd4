// A fixture in which both nodes run and every queue is mirrored.
#pragma once

#include <string>

#include "tests/manage/core/ask.hpp"

namespace warren::manage::testing {

class MirroredAdminFixture : public AdminFixture {
 public:
  MirroredAdminFixture() {
    apply(broker::NodeUp{NodeId(2), 8, "h", 2, {}, kFeatureLevel});
    broker::PolicyDefinition policy;
    policy.name = "ha";
    policy.pattern = "^q";
    policy.definition.set("ha-mode", "all");
    apply(broker::SetPolicy{"/", policy});
  }

  // Sets whether the queue's mirror is in sync. It is for a new queue.
  void set_in_sync(std::string_view name, bool on) {
    const broker::QueueDefinition& one = queue(name);
    const NodeId mirror = one.mirrors.front();
    apply(broker::SetInSync{one.ref.id, one.ref.epoch, one.mirrors_version, mirror, on});
  }
};

inline JsonMap queue_argument(std::string name) { return JsonMap{{"queue", std::move(name)}}; }

}  // namespace warren::manage::testing
