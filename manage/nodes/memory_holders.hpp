// Finds out who holds the memory of a shard whose node is short of it, for the rule memory_holder of doctor.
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

// Sums by vhost, because a thousand small holders are as bad as a large one, and names the largest of each.
class MemoryHolders {
 public:
  // The messages that a queue or mirror has in memory. A body that several queues share counts in each.
  void add_queue(const broker::QueueDefinition& queue, std::uint64_t bytes);
  // The memory that closing the connection would free. `name`: empty if the connection is on another node.
  void add_connection(VhostId vhost, const SessionRef& session, std::string_view name, std::uint64_t bytes);
  // Reports each use by a vhost that reaches `bytes_min`, and its definitions likewise.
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

  // The text of the result completes the phrase "uses memory for".
  static Problem describe(const ConnectionUse& use, const broker::Catalog& catalog);

  std::map<VhostId, QueueUse> queues_;
  std::map<VhostId, ConnectionUse> connections_;
};

}  // namespace warren::manage
