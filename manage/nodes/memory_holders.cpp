#include "manage/nodes/memory_holders.hpp"

#include <fmt/core.h>

namespace warren::manage {
namespace {

constexpr std::uint64_t kBytesPerMegabyte = 1'000'000;

}  // namespace

void MemoryHolders::Use::add(std::string_view name, std::uint64_t more) {
  bytes += more;
  if (more <= largest_bytes) return;
  largest_bytes = more;
  largest_name = name;
}

void MemoryHolders::add_queue(const broker::QueueDefinition& queue, std::uint64_t bytes) {
  if (bytes != 0) queues_[queue.vhost].add(queue.name, bytes);
}

void MemoryHolders::add_connection(VhostId vhost, std::string_view name, std::uint64_t bytes) {
  if (bytes != 0) connections_[vhost].add(name, bytes);
}

void MemoryHolders::report(const broker::Catalog& catalog, std::string_view node, std::uint64_t bytes_min,
                           ProblemList& problems) const {
  catalog.for_each_vhost([&](const broker::VhostDefinition& vhost) {
    const auto add = [&](std::uint64_t bytes, const std::string& purpose, const char* advice,
                         std::vector<ProblemObject> objects) {
      if (bytes < bytes_min) return;
      NodeProblems(node, problems).add("memory_holder", Severity::notice, [&] {
        return Problem{fmt::format("Vhost '{}' uses {} MB on one worker thread of node {} for {}.", vhost.name,
                                   bytes / kBytesPerMegabyte, node, purpose),
                       {{advice}},
                       vhost.name,
                       false,
                       objects};
      });
    };
    if (const auto use = queues_.find(vhost.id); use != queues_.end())
      add(use->second.bytes, fmt::format("messages, with the largest share in queue '{}'", use->second.largest_name),
          "Consume or purge the messages.", {{ProblemObject::Type::queue, use->second.largest_name, vhost.name}});
    if (const auto use = connections_.find(vhost.id); use != connections_.end())
      add(use->second.bytes,
          fmt::format("incomplete messages and transactions, with the largest share on connection '{}'",
                      use->second.largest_name),
          "Close the connection.", {{ProblemObject::Type::connection, use->second.largest_name}});
    add(catalog.topology_bytes(vhost.id), "definitions", "Delete unneeded queues, exchanges and bindings.", {});
  });
}

}  // namespace warren::manage
