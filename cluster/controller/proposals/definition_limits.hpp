// Limits on the number of definitions in a cluster, with RabbitMQ's error texts, and on each vhost's definition memory.
#pragma once

#include <cstdint>
#include <optional>

#include "broker/catalog/catalog.hpp"
#include "broker/client_error.hpp"

namespace warren::cluster {

// The limits that the operator has configured; nullopt means no limit. Each node checks the changes that its own
// clients and operators request.
struct DefinitionLimits {
  std::optional<std::uint32_t> vhosts = {};
  std::optional<std::uint32_t> queues = {};
  std::optional<std::uint32_t> exchanges = {};  // the maximum number of exchanges, including the predeclared ones
  // The maximum memory for the definitions of one vhost. Consumers cannot free that memory, so without this limit one
  // tenant could keep the memory alarm raised on all nodes permanently.
  std::optional<std::uint64_t> vhost_bytes = {};
};

// The default for DefinitionLimits::vhost_bytes. Each shard holds a copy of the catalog, and a snapshot holds another.
// Together these copies may take half of the memory watermark.
std::uint64_t default_vhost_bytes(std::uint64_t watermark_bytes, std::size_t shards);

// Applies the limits to a follow-up part of a multi-part command. Such a part cannot be rejected, so it is returned in
// a form that adds nothing to a vhost that has reached its limit.
broker::Command with_limits(const DefinitionLimits& limits, broker::Command part, const broker::Catalog& catalog);

// Returns an error if the command would create an object beyond a limit, or if a log entry cannot hold its fields.
std::optional<broker::ClientError> check_limits(const DefinitionLimits& limits, const broker::Command& command,
                                                const broker::Catalog& catalog);

}  // namespace warren::cluster
