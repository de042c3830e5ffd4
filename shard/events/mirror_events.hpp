// Describes changes of a queue's owner and mirrors, and of the state of nodes, as events and as log lines.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/log_line.hpp"
#include "broker/catalog/catalog.hpp"

namespace warren::shard {

struct MirrorEvent {
  std::string_view key;       // routing key of the event
  NodeId node;                // the affected mirror or the new owner; unset if the event is about the whole queue
  std::string_view log_text;  // log text; "{}" stands for the node's name
};

// Returns the node's name, even if `applied` has just removed the node from `catalog`.
std::string_view node_name_during(const broker::Catalog& catalog, const broker::CatalogChanges& applied, NodeId node);

std::vector<MirrorEvent> mirror_events(const broker::OwnerChanged& change);
// Returns the events for a change of a queue's mirrors. `change` holds the previous state, `queue` the current one.
std::vector<MirrorEvent> mirror_events(const broker::MirrorsChanged& change, const broker::QueueDefinition& queue);

// Returns a limited number of log lines about the owner and mirror changes that one catalog command made.
std::vector<std::string> mirror_log_lines(const broker::Catalog& catalog, const broker::CatalogChanges& applied);

// Returns a limited number of log lines about the node and queue changes that one catalog command made. Nodes going up
// or down are reported in RabbitMQ's wording, except for this node, `self`.
LogLines change_log_lines(const broker::Catalog& catalog, const broker::CatalogChanges& applied, NodeId self);

}  // namespace warren::shard
