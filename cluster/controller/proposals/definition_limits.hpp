// Limits on the numbers of definitions in a cluster, with the texts of RabbitMQ, and on the memory of those of a vhost.
#pragma once

#include <cstdint>
#include <optional>

#include "broker/catalog/catalog.hpp"
#include "broker/client_error.hpp"

namespace warren::cluster {

// The operator's settings; none: no limit. Each node checks the changes that its own clients and operators request.
struct DefinitionLimits {
  std::optional<std::uint32_t> vhosts = {};
  std::optional<std::uint32_t> queues = {};
  std::optional<std::uint32_t> exchanges = {};  // with the predeclared ones
  // The footprints of the definitions of each vhost. No consumer can free that memory, so without this limit one tenant
  // could hold the memory alarm of all nodes for good.
  std::optional<std::uint64_t> vhost_bytes = {};
};

// The default of DefinitionLimits::vhost_bytes: each shard has a copy of the catalog, and so has a snapshot. Together
// they may take half of the memory watermark.
std::uint64_t default_vhost_bytes(std::uint64_t watermark_bytes, std::size_t shards);

// A further part of a command cannot be refused. Returns it in a form that adds nothing to a vhost which is full.
broker::Command with_limits(const DefinitionLimits& limits, broker::Command part, const broker::Catalog& catalog);

// Returns an error if the command would create an object beyond a limit, or if a log entry cannot hold its fields.
std::optional<broker::ClientError> check_limits(const DefinitionLimits& limits, const broker::Command& command,
                                                const broker::Catalog& catalog);

}  // namespace warren::cluster
