// Changes of a queue's owner and mirrors, and of the nodes that have them, as events and as log lines.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/log_line.hpp"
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

// Returns the lines for the changes of one command, up to a limit. `self`: this node, which does not report itself. The
// words about other nodes are RabbitMQ's.
LogLines change_log_lines(const broker::Catalog& catalog, const broker::CatalogChanges& applied, NodeId self);

}  // namespace warren::shard
