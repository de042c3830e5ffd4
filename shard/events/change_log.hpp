// Log lines about changes of the catalog that concern nodes and mirrors.
#pragma once

#include "base/ids.hpp"
#include "base/log_line.hpp"
#include "broker/catalog/catalog.hpp"

namespace warren::shard {

// Returns the lines for the changes of one command, up to a limit. `self`: this node, which does not report itself. The
// words about other nodes are RabbitMQ's.
LogLines change_log_lines(const broker::Catalog& catalog, const broker::CatalogChanges& applied, NodeId self);

}  // namespace warren::shard
