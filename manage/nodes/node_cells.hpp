// A node's process as the HTTP API shows it.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/text/json.hpp"
#include "manage/protocol/status.hpp"

namespace warren::manage {

// A constant added to the reported number of used sockets, because monitoring tools treat 0 as a missing value.
inline constexpr std::uint64_t kListeningSockets = 1;

// The cell with the node's memory breakdown, which has its own path in the HTTP API.
inline constexpr std::string_view kMemoryParts = "memory";

JsonMap node_cells(const ProcessStatus& process);

// Returns the cells of a node in list_cluster_secrets, without its name.
JsonMap secret_cells(const SecretStatus& secrets);

}  // namespace warren::manage
