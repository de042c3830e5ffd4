// A link that the catalog asks for, and the node that must run it.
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
  std::string name = {};      // of its parameter, or of the federated exchange or queue
  std::string upstream = {};  // federation only
  std::string source = {};    // the exchange or queue at the upstream; the part of a migration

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
  NodeId node = {};           // none: no node can run it
  std::uint64_t version = 0;  // when it changes, the link starts again
  std::uint64_t parameter_id = 0;
  // A text says why the link cannot run.
  std::variant<std::string, ShovelDefinition, Upstream, MigrationDefinition> definition = {};
  std::vector<QueueId> queues = {};  // of this part of a migration, ascending
  // The node that has the only copy of a queue at one of its ends; none: there is no such queue. While that node is
  // cut off, the link can move no message on any other node.
  NodeId bound_to = {};
  // The queue at the source that collects an exchange's messages for this link alone; empty: there is none.
  std::string own_queue = {};
  // The queues that a shovel must empty at its source, oldest first. They may be gone already. The supervisor sets
  // them, because the catalog has only the present definition.
  std::vector<FormerQueue> former_queues = {};

  // Null: it cannot run.
  const LinkSettings* settings() const {
    if (const auto* shovel = std::get_if<ShovelDefinition>(&definition)) return shovel;
    if (const auto* upstream = std::get_if<Upstream>(&definition)) return upstream;
    return std::get_if<MigrationDefinition>(&definition);
  }
};

}  // namespace warren::shovel
