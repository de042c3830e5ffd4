// Names the queue for which a shard is working, in case the process aborts (docs/guides/troubleshooting.md).
#pragma once

#include <fmt/core.h>

#include <string>

#include "base/abort_note.hpp"
#include "broker/catalog/catalog.hpp"
#include "broker/catalog/checks.hpp"

namespace warren::shard {

class ServedQueue final : public AbortNote {
 public:
  // Requires: the catalog outlives this.
  ServedQueue(const broker::Catalog& catalog, QueueId queue) : catalog_(catalog), queue_(queue) {}

  std::string text() const override {
    const broker::QueueDefinition* queue = catalog_.queue(queue_);
    const broker::VhostDefinition* vhost = queue == nullptr ? nullptr : catalog_.vhost(queue->vhost);
    return fmt::format("serving {}; if this repeats, start the node with --suspend-queue {}",
                       vhost == nullptr ? "a deleted queue" : broker::describe_queue(queue->name, vhost->name),
                       queue_.value);
  }

 private:
  const broker::Catalog& catalog_;
  QueueId queue_;
};

}  // namespace warren::shard
