// Finds what is using a shard's memory when its node is short of memory, for the doctor rule memory_holder.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "broker/catalog/catalog.hpp"
#include "manage/core/problem.hpp"

namespace warren::manage {

// Sums a shard's memory use by vhost, because many small queues or connections can use as much as one large one. The
// report names the largest queues or connections of each vhost.
class MemoryHolders {
 public:
  // Adds the in-memory messages of a queue or mirror. A body that several queues share counts for each of them.
  void add_queue(const broker::QueueDefinition& queue, std::uint64_t bytes);
  // Adds the memory that closing the connection would free. `name` is empty if the connection is on another node.
  void add_connection(VhostId vhost, const SessionRef& session, std::string_view name, std::uint64_t bytes);
  // Reports each vhost whose queues, connections or definitions use at least `bytes_min`.
  void report(const broker::Catalog& catalog, std::string_view node, std::uint64_t bytes_min,
              ProblemList& problems) const;

 private:
  static constexpr std::size_t kNamedConnectionsMax = 3;

  struct QueueUse {
    std::uint64_t bytes = 0;
    std::uint64_t largest_bytes = 0;
    std::string largest_name;
  };
  struct Connection {
    std::string name;
    std::uint64_t bytes = 0;
  };
  struct ConnectionUse {
    std::uint64_t bytes = 0;
    std::map<SessionRef, Connection> each;
  };

  // Describes the memory use of a vhost's connections. The problem's text completes the phrase "uses memory for".
  static Problem describe(const ConnectionUse& use, const broker::Catalog& catalog);

  std::map<VhostId, QueueUse> queues_;
  std::map<VhostId, ConnectionUse> connections_;
};

}  // namespace warren::manage
