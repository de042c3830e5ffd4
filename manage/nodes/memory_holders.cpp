#include "manage/nodes/memory_holders.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <functional>
#include <utility>

#include "manage/core/columns.hpp"
#include "manage/core/rules.hpp"

namespace warren::manage {
namespace {

constexpr std::uint64_t kBytesPerMegabyte = 1'000'000;

}  // namespace

void MemoryHolders::add_queue(const broker::QueueDefinition& queue, std::uint64_t bytes) {
  if (bytes == 0) return;
  QueueUse& use = queues_[queue.vhost];
  use.bytes += bytes;
  if (bytes <= use.largest_bytes) return;
  use.largest_bytes = bytes;
  use.largest_name = queue.name;
}

void MemoryHolders::add_connection(VhostId vhost, const SessionRef& session, std::string_view name,
                                   std::uint64_t bytes) {
  if (bytes == 0) return;
  ConnectionUse& use = connections_[vhost];
  use.bytes += bytes;
  use.each.try_emplace(session, Connection{std::string(name)}).first->second.bytes += bytes;
}

Problem MemoryHolders::describe(const ConnectionUse& use, const broker::Catalog& catalog) {
  std::vector<std::pair<SessionRef, Connection>> largest(std::min(use.each.size(), kNamedConnectionsMax));
  const auto bytes_of = [](const auto& one) { return one.second.bytes; };
  std::ranges::partial_sort_copy(use.each, largest, std::greater(), bytes_of, bytes_of);
  Problem problem{"connections: their unacked messages, unread output, incomplete messages and transactions.", {}};
  Remedy close{"Close the largest connections. Their unacked messages will be requeued."};
  close.loss = "their exclusive queues and uncommitted transactions";
  for (const auto& [session, connection] : largest) {
    // The smaller ones are probably bystanders.
    if (connection.bytes < largest.front().second.bytes / 4) break;
    const std::string pid = session_pid(node_name(catalog, session.node), session.id);
    problem.text += fmt::format(" Connection '{}' holds {} MB.", connection.name.empty() ? pid : connection.name,
                                connection.bytes / kBytesPerMegabyte);
    if (!connection.name.empty()) problem.objects.push_back({ProblemObject::Type::connection, connection.name});
    close.commands.push_back(ctl_command({"close_connection"}, {pid, "it holds too much memory"}));
  }
  problem.remedies.push_back(std::move(close));
  return problem;
}

void MemoryHolders::report(const broker::Catalog& catalog, std::string_view node, std::uint64_t bytes_min,
                           ProblemList& problems) const {
  catalog.for_each_vhost([&](const broker::VhostDefinition& vhost) {
    const auto add = [&](std::uint64_t bytes, const auto& describe_purpose) {
      if (bytes < bytes_min) return;
      NodeProblems(node, problems).add("memory_holder", Severity::notice, [&] {
        Problem problem = describe_purpose();
        problem.text = fmt::format("Vhost '{}' uses {} MB on one worker thread of node {} for {}", vhost.name,
                                   bytes / kBytesPerMegabyte, node, problem.text);
        problem.vhost = vhost.name;
        return problem;
      });
    };
    if (const auto use = queues_.find(vhost.id); use != queues_.end())
      add(use->second.bytes, [&] {
        const std::string& queue = use->second.largest_name;
        return Problem{.text = fmt::format("messages, with the largest share in queue '{}'.", queue),
                       .remedies = {{"Consume or purge the messages."}},
                       .objects = {{ProblemObject::Type::queue, queue, vhost.name}}};
      });
    if (const auto use = connections_.find(vhost.id); use != connections_.end())
      add(use->second.bytes, [&] { return describe(use->second, catalog); });
    add(catalog.topology_bytes(vhost.id), [] {
      return Problem{"definitions.", {{"Delete unneeded queues, exchanges and bindings."}}};
    });
  });
}

}  // namespace warren::manage
