// A link that the catalog defines, and the node that must run it.
#pragma once

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "base/ids.hpp"
#include "shovel/definitions/definitions.hpp"

namespace warren::shovel {

enum class LinkKind : std::uint8_t { shovel, exchange, queue, migration };

// The identity of a link, the same on all nodes.
struct LinkKey {
  LinkKind kind = LinkKind::shovel;
  std::string vhost = {};
  std::string name = {};      // the name of the link's parameter, or of the federated exchange or queue
  std::string upstream = {};  // the upstream's name; only for federation links
  // The exchange or queue at the upstream; for a migration, the group of queues that this link moves.
  std::string source = {};

  friend auto operator<=>(const LinkKey&, const LinkKey&) = default;
};

// A queue that has collected messages for an earlier definition of a shovel, with the binding that it had.
struct FormerQueue {
  std::string name;
  std::string exchange;
  std::string key;
};

struct Plan {
  LinkKey key;
  NodeId node = {};           // the node that must run the link; unset if no node can
  std::uint64_t version = 0;  // identifies the link's configuration; the link restarts when it changes
  std::uint64_t parameter_id = 0;
  // The link's definition, or a string that says why the link cannot run.
  std::variant<std::string, ShovelDefinition, Upstream, MigrationDefinition> definition = {};
  std::vector<QueueId> queues = {};  // for a migration, the queues that this link moves, in ascending order
  // The node that holds the only replica of a queue at one of the link's ends, if there is such a queue. While that
  // node is cut off, the link can move no messages on any other node.
  NodeId bound_to = {};
  // The queue at the source that collects an exchange's messages for this link alone; empty if there is none.
  std::string own_queue = {};
  // The queues that a shovel must empty at its source, oldest first. They may be gone already. The supervisor sets
  // them, because the catalog stores only the current definition.
  std::vector<FormerQueue> former_queues = {};

  // Returns the link's settings, or null if it cannot run.
  const LinkSettings* settings() const {
    if (const auto* shovel = std::get_if<ShovelDefinition>(&definition)) return shovel;
    if (const auto* upstream = std::get_if<Upstream>(&definition)) return upstream;
    return std::get_if<MigrationDefinition>(&definition);
  }
};

}  // namespace warren::shovel
