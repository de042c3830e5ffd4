// Changes of a queue's owner and mirrors, as events and as log lines.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "broker/catalog/catalog.hpp"

namespace warren::shard {

struct MirrorEvent {
  std::string_view key;       // routing key of the event
  NodeId node;                // the affected mirror or the new owner; none: the event is about the queue
  std::string_view log_text;  // log text; "{}" stands for the node's name
};

std::vector<MirrorEvent> mirror_events(const broker::OwnerChanged& change);
// `change` has the former state, `queue` the current one.
std::vector<MirrorEvent> mirror_events(const broker::MirrorsChanged& change, const broker::QueueDefinition& queue);

// Log lines for the changes of one command, up to a limit.
std::vector<std::string> mirror_log_lines(const broker::Catalog& catalog, const broker::CatalogChanges& applied);

}  // namespace warren::shard
