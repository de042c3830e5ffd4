// Limits on the numbers of definitions in a cluster, with the texts of RabbitMQ.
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
};

// Returns an error if the command would create an object beyond a limit.
std::optional<broker::ClientError> check_limits(const DefinitionLimits& limits, const broker::Command& command,
                                                const broker::Catalog& catalog);

}  // namespace warren::cluster
