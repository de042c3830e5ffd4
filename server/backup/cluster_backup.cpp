#include "server/backup/cluster_backup.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <set>
#include <thread>
#include <utility>

#include "persist/disk/disk_directory.hpp"
#include "server/membership/identity_file.hpp"
#include "shard/backup/obstacles.hpp"
#include "shard/backup/record_stream.hpp"
#include "shard/storage/run_store_job.hpp"

namespace warren::server {
namespace {

// Longer than a failover and its elections.
constexpr std::chrono::seconds kAttemptsTime{15};
// Random, so that two backups that block each other do not meet again.
constexpr std::uint64_t kAttemptPauseMax_ms = 300;
// The stores of the nodes are paused during these two.
constexpr std::chrono::seconds kMarkTimeout{5};
constexpr std::chrono::seconds kCatchUpTimeout{5};
constexpr std::chrono::seconds kReadTimeout{30};
constexpr std::chrono::seconds kEndTimeout{5};
constexpr std::size_t kDefinitionsPerCommit = 4096;

// One attempt. Its destruction ends the parts of the nodes.
class BackupAttempt {
 public:
  // `skipped`: names the queues of which the backup gets only the definitions.
  BackupAttempt(NodeId self, const ClusterAccess& cluster, shard::Obstacles skipped)
      : self_(self), cluster_(cluster), skipped_(std::move(skipped)) {}
  // A node that misses the request ends its part at the next attempt, or by itself within a minute.
  ~BackupAttempt() { (void)cluster_.call(members_, requests_for_open_parts(shard::BackupStep::end), kEndTimeout); }

  // Afterwards either obstacles() has entries, or all owners are ready to send their queues.
  void cut();
  // Commits the queues, and the definitions last, so that an incomplete store defines nothing. After a failure of
  // another node it returns no error, and obstacles() has entries.
  persist::IoResult copy_to(persist::Store& store, const persist::BackupWriter& backup);
  const shard::Obstacles& obstacles() const { return obstacles_; }
  ClusterBackupSummary summary() const;

 private:
  // Returns the errors of the nodes that have not marked.
  std::map<NodeId, std::string> mark();
  void check_owners(const std::string& why_outdated, const std::map<NodeId, std::string>& unmarked);
  void note(NodeId node, const shard::BackupResponse& response);
  void add_queues_of(NodeId node, const std::string& error);
  ClusterAccess::Requests requests_for_open_parts(shard::BackupStep step) const;
  persist::IoResult commit_definitions(persist::Store& store);

  const NodeId self_;
  const ClusterAccess& cluster_;
  const shard::Obstacles skipped_;
  const std::uint64_t id_ = random_identity();
  BackupMembers members_;
  std::set<NodeId> open_parts_;  // nodes that may wait for a further step
  shard::BackupDefinitions definitions_;
  std::map<QueueId, std::uint64_t> counts_;
  shard::Obstacles obstacles_;
};

ClusterAccess::Requests BackupAttempt::requests_for_open_parts(shard::BackupStep step) const {
  ClusterAccess::Requests requests;
  for (const NodeId node : open_parts_) requests[node] = {self_, id_, step};
  return requests;
}

std::map<NodeId, std::string> BackupAttempt::mark() {
  for (const auto& [id, member] : members_.members)
    if (member.is_reachable && member.node.kind != broker::NodeKind::witness) open_parts_.insert(id);
  std::map<NodeId, std::string> unmarked;
  for (const auto& [node, response] :
       cluster_.call(members_, requests_for_open_parts(shard::BackupStep::mark), kMarkTimeout)) {
    // The failure matters only if the node owns a queue.
    if (response.error.empty())
      note(node, response);
    else
      unmarked[node] = response.error;
  }
  return unmarked;
}

void BackupAttempt::cut() {
  std::optional<BackupMembers> members = cluster_.members();
  if (!members) return obstacles_.add("the first worker thread is not responding");
  members_ = *std::move(members);
  std::string why_outdated = members_.why_outdated;
  std::map<NodeId, std::string> unmarked;
  if (why_outdated.empty()) {
    unmarked = mark();
    if (!cluster_.catch_up(kCatchUpTimeout))
      why_outdated = "a majority of the cluster did not confirm that the definitions are current";
  }
  std::optional<CapturedDefinitions> captured = cluster_.definitions();
  // These include every owner that the definitions name, unless it has been removed since.
  members = captured ? cluster_.members() : std::nullopt;
  if (!members) return obstacles_.add("the first worker thread is not responding");
  definitions_ = shard::backup_definitions(std::move(captured->catalog));
  for (const QueueId id : skipped_.queue_ids()) definitions_.queues.erase(id);
  std::ranges::move(captured->registry, std::back_inserter(definitions_.writes));
  for (const auto& [id, member] : members->members) members_.members[id] = member;
  check_owners(why_outdated.empty() ? members->why_outdated : why_outdated, unmarked);
  if (!obstacles_.empty()) return;

  // Nodes without queues end their parts in the same round, so that their stores do not wait for the copying.
  ClusterAccess::Requests requests = requests_for_open_parts(shard::BackupStep::end);
  for (const auto& [id, queue] : definitions_.queues) {
    requests[queue.owner].step = shard::BackupStep::cut;
    requests[queue.owner].queues.push_back(queue.wanted);
  }
  for (const auto& [node, response] : cluster_.call(members_, requests, kReadTimeout)) {
    note(node, response);
    if (requests[node].step == shard::BackupStep::end) open_parts_.erase(node);
  }
}

// An awaited replica is kept only for a repair. If its node is running, the export finds any remaining damage.
void check_last_replicas(const shard::PlacedQueue& queue, const BackupMembers& members, shard::Obstacles& obstacles) {
  for (const shard::PlacedQueue::LastReplica& replica : queue.last_replicas) {
    const auto holder = members.members.find(replica.node);
    if (holder == members.members.end()) continue;
    const broker::NodeDefinition& node = holder->second.node;
    if (node.running && !replica.is_unmerged) continue;
    obstacles.add(fmt::format("messages were lost to data corruption, but node {} may still hold them", node.name),
                  queue);
    if (!node.running) obstacles.set_lasting();
  }
}

void BackupAttempt::check_owners(const std::string& why_outdated, const std::map<NodeId, std::string>& unmarked) {
  if (!why_outdated.empty()) obstacles_.add(why_outdated);
  for (const auto& [id, queue] : definitions_.queues) {
    const auto owner = members_.members.find(queue.owner);
    if (owner == members_.members.end()) {
      obstacles_.add("the owner and its data are gone; delete these queues", queue);
      obstacles_.set_lasting();
      continue;
    }
    const auto& [node, is_reachable] = owner->second;
    if (!node.running) {
      obstacles_.add(fmt::format("the owner, node {}, is down", node.name), queue);
      // Otherwise the queue would have a new owner. But an outdated catalog may only not show that.
      if (why_outdated.empty()) obstacles_.set_lasting();
    } else if (!is_reachable) {
      obstacles_.add(fmt::format("the owner, node {}, is unreachable", node.name), queue);
    } else if (!why_outdated.empty()) {
      obstacles_.add(why_outdated, queue);
    } else if (const auto error = unmarked.find(node.id); error != unmarked.end()) {
      obstacles_.add(fmt::format("node {}: {}", node.name, error->second), queue);
    } else if (!open_parts_.contains(node.id)) {
      obstacles_.add(fmt::format("the owner, node {}, has only just come back online", node.name), queue);
    }
    check_last_replicas(queue, members_, obstacles_);
  }
}

void BackupAttempt::note(NodeId node, const shard::BackupResponse& response) {
  const std::string& name = members_.members.at(node).node.name;
  if (!response.error.empty()) add_queues_of(node, response.error);
  for (const shard::MissingQueue& missing : response.missing) {
    const std::string reason = fmt::format("node {}: {}", name, missing.reason);
    obstacles_.add(reason);
    if (const auto queue = definitions_.queues.find(missing.id); queue != definitions_.queues.end())
      obstacles_.add(reason, queue->second);
  }
  if (response.has_divergent_messages)
    obstacles_.add(fmt::format("node {} is still republishing messages from a network partition", name));
  if (response.is_damaged) obstacles_.set_lasting();
}

void BackupAttempt::add_queues_of(NodeId node, const std::string& error) {
  const std::string reason = fmt::format("node {}: {}", members_.members.at(node).node.name, error);
  for (const auto& [id, queue] : definitions_.queues)
    if (queue.owner == node) obstacles_.add(reason, queue);
}

persist::IoResult BackupAttempt::copy_to(persist::Store& store, const persist::BackupWriter& backup) {
  std::map<NodeId, shard::RecordStreamReader> streams;
  while (!open_parts_.empty()) {
    persist::StoreBatch batch;
    for (const auto& [node, response] :
         cluster_.call(members_, requests_for_open_parts(shard::BackupStep::read), kReadTimeout)) {
      note(node, response);
      if (const auto read = streams[node].read(response.piece, response.is_last_piece, batch); !read)
        add_queues_of(node, read.error());
      if (response.is_last_piece) open_parts_.erase(node);
    }
    if (!obstacles_.empty()) return Done{};
    persist::IoResult outcome = backup.check_progress();
    if (outcome) outcome = store.commit(batch);
    if (!outcome) return outcome;
  }
  for (const auto& [node, stream] : streams) counts_.insert(stream.counts().begin(), stream.counts().end());
  return commit_definitions(store);
}

persist::IoResult BackupAttempt::commit_definitions(persist::Store& store) {
  std::vector<broker::DefinitionWrite>& writes = definitions_.writes;
  while (!writes.empty()) {
    shard::StoreJob job;
    for (; !writes.empty() && job.definitions.size() < kDefinitionsPerCommit; writes.pop_back())
      job.definitions.push_back(std::move(writes.back()));
    if (persist::IoResult committed = shard::run_store_job(job, store); !committed) return committed;
  }
  return Done{};
}

ClusterBackupSummary BackupAttempt::summary() const {
  const auto queues =
      std::ranges::count_if(definitions_.queues, [](const auto& entry) { return entry.second.whole == entry.first; });
  std::uint64_t messages = 0;
  for (const auto& [id, count] : counts_) messages += count;
  std::string totals =
      fmt::format("It contains the definitions and {} durable queues of the cluster. Queues: {}. Messages: {}.",
                  skipped_.empty() ? "all" : "the available", queues, messages);
  if (!skipped_.empty()) totals += "\nThe messages of the following queues were skipped:" + skipped_.text();
  return {std::move(totals), shard::queue_table(definitions_, counts_)};
}

// The store is closed on return.
persist::IoResult write_store(BackupAttempt& attempt, const persist::BackupWriter& backup, const std::string& path) {
  const auto directory = persist::DiskDirectory::open(path);
  if (!directory) return directory.error();
  const auto store = persist::FileStore::open(**directory, path, {});
  if (!store) return store.error();
  return attempt.copy_to(**store, backup);
}

persist::IoError lacking(const BackupNode& node, const shard::Obstacles& obstacles, bool skips_unavailable) {
  if (node.is_cancelled) return {persist::IoErrorKind::failed, "the node is shutting down"};
  const char* advice = skips_unavailable ? "" : "\nUse --skip-unavailable to omit the messages that cannot be read.";
  return {persist::IoErrorKind::failed, "the backup would be incomplete:" + obstacles.text() + advice};
}

}  // namespace

Result<ClusterBackupSummary, persist::IoError> write_cluster_backup(const BackupNode& node,
                                                                    const ClusterAccess& cluster,
                                                                    persist::BackupWriter& backup,
                                                                    bool skips_unavailable) {
  const auto deadline = BackupNode::Clock::now() + kAttemptsTime;
  std::optional<BackupAttempt> attempt;
  shard::Obstacles skipped;
  while (true) {
    attempt.emplace(node.self, cluster, skipped).cut();
    const shard::Obstacles& obstacles = attempt->obstacles();
    if (obstacles.empty()) break;
    // A lasting obstacle does not end the wait of the other queues, or one that is only moving would be left out.
    const bool is_final = BackupNode::Clock::now() >= deadline || (obstacles.is_lasting() && !skips_unavailable);
    const bool may_skip = skips_unavailable && !obstacles.queue_ids().empty();
    if (node.is_cancelled || (is_final && !may_skip)) return lacking(node, obstacles, skips_unavailable);
    if (is_final) skipped.merge(obstacles);
    attempt.reset();
    std::this_thread::sleep_for(std::chrono::milliseconds(random_identity() % kAttemptPauseMax_ms));
  }
  const auto path = backup.create_store_directory();
  if (!path) return path.error();
  if (persist::IoResult written = write_store(*attempt, backup, *path); !written) return std::move(written.error());
  if (!attempt->obstacles().empty()) return lacking(node, attempt->obstacles(), skips_unavailable);
  if (persist::IoResult added = backup.add_store(); !added) return std::move(added.error());
  return attempt->summary();
}

}  // namespace warren::server
