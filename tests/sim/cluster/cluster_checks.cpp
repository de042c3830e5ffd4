#include "tests/sim/cluster/cluster_checks.hpp"

#include <algorithm>
#include <string_view>

#include "base/bytes.hpp"
#include "broker/catalog/codec/catalog_snapshot.hpp"

namespace warren::sim::multi_node {
namespace {

// Time beyond the failure detector's timeout: for proposals in progress, checks at intervals, and slow links.
constexpr Micros kDiscSlack = 1500 * kMilli;

std::map<std::string, std::string> records_of(std::string_view snapshot) {
  constexpr std::size_t kHead = 5;
  std::map<std::string, std::string> records;
  const auto take = [&] {
    const std::size_t size = load_big<std::uint32_t>(snapshot.data());
    const std::string_view piece = snapshot.substr(sizeof(std::uint32_t), size);
    snapshot.remove_prefix(sizeof(std::uint32_t) + size);
    return std::string(piece);
  };
  for (snapshot.remove_prefix(kHead); !snapshot.empty();) {
    std::string key = take();
    records[std::move(key)] = take();
  }
  return records;
}

std::string readable(std::string_view bytes) {
  std::string text;
  for (const char c : bytes) text += c >= ' ' && c <= '~' ? std::string(1, c) : fmt::format("<{:x}>", c & 0xff);
  return text;
}

// Lists the differences of two catalogs for the event log.
std::string difference(const std::string& one, const std::string& other) {
  const auto here = records_of(one);
  const auto there = records_of(other);
  std::string text = "the catalogs differ in";
  for (const auto& [key, value] : here)
    if (const auto found = there.find(key); found == there.end() || found->second != value)
      text += fmt::format("\n  first  {} = {}", readable(key), readable(value));
  for (const auto& [key, value] : there)
    if (const auto found = here.find(key); found == here.end() || found->second != value)
      text += fmt::format("\n  second {} = {}", readable(key), readable(value));
  return text;
}

}  // namespace

std::uint64_t catalog_generation(const Member& member) {
  const std::vector<std::uint64_t>& ids = member.shard->catalog().counters().generations.ids;
  return ids.empty() ? 0 : ids.back();
}

std::string describe_group(const raft::Configuration& configuration) {
  std::string group;
  for (const raft::Member& one : configuration.members())
    group += fmt::format(" {}{}@{}", one.id.value, one.voter ? "" : " (learns)", one.member_id);
  return group;
}

void ClusterChecks::observe(Member& member) {
  const cluster::Controller* controller = member.controller();
  if (controller == nullptr || sim_.failed()) return;
  const raft::Status& status = controller->status();
  const std::uint64_t generation = controller->generation().id;
  if (status.role == raft::Role::leader) {
    const std::pair<NodeId, std::uint64_t> self{member.identity.self, member.identity.incarnation};
    const auto [found, first] = leaders_.emplace(std::pair{generation, status.term}, self);
    if (first) {
      ++counts["elections won"];
      sim_.log("{} leads in term {} of generation {:x}", member.identity.name, status.term, generation);
    }
    // A single-member controller does not fsync its term. After a power loss it may use a term again that no other node
    // has seen.
    if (found->second.first == self.first && controller->is_only_member()) found->second = self;
    if (found->second != self)
      sim_.fail("one leader per term", "nodes {} and {} lead in term {}", found->second.first.value,
                member.identity.self.value, status.term);
  }
  if (status.configuration != member.seen_configuration) {
    member.seen_configuration = status.configuration;
    sim_.log("{} has the configuration{}", member.identity.name, describe_group(status.configuration));
  }
  const broker::Catalog& catalog = member.shard->catalog();
  // The catalog from a ram node's file or from an earlier log does not count before the leader has sent entries.
  if (status.applied == 0 || member.seen_revision == catalog.revision()) return;
  member.seen_revision = catalog.revision();
  member.seen_generation = generation;
  sim_.log("{} is at revision {}, last applied {}, last index {}", member.identity.name, catalog.revision().value,
           status.applied, status.last.index);
  check_arguments(member);
  const std::string snapshot = broker::catalog_snapshot(catalog);
  const Seen seen{snapshot, member.identity.name, controller->is_only_member()};
  const auto [found, first] = catalogs_.emplace(std::pair{generation, catalog.revision().value}, seen);
  found->second.alone &= seen.alone && seen.by == found->second.by;
  if (found->second.snapshot == snapshot) return;
  sim_.log("{}", difference(found->second.snapshot, snapshot));
  sim_.fail("equal catalogs at equal revisions", "{} and {} differ at revision {}", found->second.by,
            member.identity.name, catalog.revision().value);
}

// The queues of clients have unique names, so a queue with a known name and another id was declared again.
void ClusterChecks::check_arguments(const Member& member) {
  const broker::Catalog& catalog = member.shard->catalog();
  const broker::VhostDefinition* vhost = catalog.find_vhost("/");
  if (vhost == nullptr) return;
  for (const Entity& entity : entities_) {
    const broker::QueueDefinition* queue = entity.of_client ? catalog.find_queue(vhost->id, entity.name) : nullptr;
    if (queue == nullptr) continue;
    const broker::QueueDefinition& first = first_definitions_.try_emplace(entity.name, *queue).first->second;
    if (first.ref.id != queue->ref.id && !entity.is_converted && first.arguments != queue->arguments)
      sim_.fail("a queue that is declared again has its arguments", "{} on {}", entity.name, member.identity.name);
  }
}

void ClusterChecks::observe_copy(Member& member, ShardIndex index) {
  // A difference lasts, and snapshots take time.
  constexpr std::uint64_t kCompareEach = 8;
  ShardThread& thread = member.threads[index];
  const broker::Catalog& copy = thread.shard->catalog();
  const bool is_current = thread.posted.empty() && copy.revision() == member.shard->catalog().revision();
  if (!is_current || copy.revision().value % kCompareEach != 0) return;
  if (std::exchange(thread.seen_revision, copy.revision()) == copy.revision()) return;
  const std::string original = broker::catalog_snapshot(member.shard->catalog());
  const std::string copied = broker::catalog_snapshot(copy);
  if (copied == original) return;
  sim_.log("{}", difference(original, copied));
  sim_.fail("equal catalogs at equal revisions", "shards 0 and {} of {} differ at revision {}", index,
            member.identity.name, copy.revision().value);
}

void ClusterChecks::on_vote(const raft::MessageHeader& by, NodeId candidate) {
  const auto [found, first] = votes_.emplace(std::tuple{by.generation, by.term, by.from, by.member_id}, candidate);
  if (found->second != candidate)
    sim_.fail("one vote per term", "node {} votes for {} and {} in term {}", by.from.value, found->second.value,
              candidate.value, by.term);
}

void ClusterChecks::on_state_lost(const Member& member, Revision stored) {
  std::erase_if(catalogs_, [&](const auto& entry) {
    const auto& [at, seen] = entry;
    return seen.alone && seen.by == member.identity.name && at.second > stored.value;
  });
}

void ClusterChecks::forget_generation(std::uint64_t generation) {
  const auto is_of_it = [&](const auto& entry) { return entry.first.first == generation; };
  std::erase_if(catalogs_, is_of_it);
  std::erase_if(leaders_, is_of_it);
}

void ClusterChecks::check_disk_of_ram_node(const Member& member, const shard::RecoveredNode& recovered) {
  const auto fail = [&](std::string_view what) {
    sim_.fail("ram nodes keep definitions in memory", "{} has {} on its disk", member.identity.name, what);
  };
  std::vector<std::string> warnings;
  const bool has_entry =
      std::ranges::any_of(recovered.raft_state, [](const auto& record) { return cluster::is_entry_key(record.first); });
  const cluster::StoredRaftState state = cluster::read_raft_state(recovered.raft_state, warnings);
  if (has_entry || state.applied) fail("a Raft log");
  if (state.hard_state && std::ranges::count(state.hard_state->tail.entries, cluster::kDefinitions, &raft::Entry::type))
    fail("a log entry with a definition");
  broker::Catalog stored;
  (void)recovered.catalog_image->restore(stored);
  // The first write is a complete manifest, and every catalog has a node.
  if (!recovered.catalog_image->empty() && stored.node_count() == 0)
    sim_.fail("the manifest of a ram node is complete", "{} has stored no node", member.identity.name);
  stored.for_each_user([&](const broker::UserDefinition& user) { fail("user " + user.name); });
  stored.for_each_vhost([&](const broker::VhostDefinition& vhost) {
    stored.for_each_policy(vhost.id, [&](const broker::PolicyDefinition& policy) { fail("policy " + policy.name); });
  });
  const NodeId self = member.identity.self;
  for (const Entity& entity : entities_) {
    if (entity.type == EntityType::vhost || !exists_in(stored, entity)) continue;
    if (entity.type != EntityType::queue) return fail(entity.name);
    const broker::QueueDefinition* queue = stored.find_queue(stored.find_vhost("/")->id, entity.name);
    if (!queue->is_stored_on(self)) fail(entity.name);
  }
}

void ClusterChecks::check_disc_node_alive(const Member& by, Micros disc_seen_at) {
  // A node that was frozen or down could not know.
  const Micros since = std::max({disc_seen_at, by.thawed_at, by.started_at});
  if (sim_.now > since + kDiscSlack + timeouts_.detection_delay())
    sim_.fail("definitions need a live disc node", "{} committed one {} ms after the last disc node was alive",
              by.identity.name, (sim_.now - since) / kMilli);
}

void ClusterChecks::on_committed(std::size_t number, bool removal, const Member& by, Micros disc_seen_at) {
  Entity& entity = entities_[number];
  // While the reply goes to another shard, the controller may begin to follow another generation. The catalog is later.
  const broker::GenerationHistory& history = by.shard->catalog().counters().generations;
  const std::uint64_t generation = history.ids.empty() ? by.controller()->generation().id : history.ids.back();
  ++counts["definitions committed"];
  sim_.log("{} commits {} {}", by.identity.name, removal ? "the deletion of" : "", entity.name);
  check_disc_node_alive(by, disc_seen_at);
  const bool stands = exists_in(by.shard->catalog(), entity);
  // The winner's catalog may even have replaced the one that committed the queue.
  if ((entity.of_client || entity.exclusive) && !stands && entity.requested_in != catalog_generation(by)) {
    entity.created = RequestState::unknown;
    return;
  }
  if (removal) {
    entity.deleted = RequestState::committed;
    entity.deleted_in = generation;
  } else {
    entity.created = RequestState::committed;
    entity.created_in = generation;
  }
  const bool goes_with_node = entity.type == EntityType::queue && (entity.transient || leaving_.contains(entity.owner));
  const bool steady = entity.deleted == RequestState::none && !goes_with_node;
  if ((removal && stands) || (!removal && steady && !stands))
    sim_.fail("committed definitions are in the catalog", "{} reported {}{} as committed, but its catalog differs",
              by.identity.name, removal ? "the deletion of " : "", entity.name);
}

bool ClusterChecks::exists_in(const broker::Catalog& catalog, const Entity& entity) {
  const broker::VhostDefinition* vhost = catalog.find_vhost("/");
  switch (entity.type) {
    case EntityType::vhost: return catalog.find_vhost(entity.name) != nullptr;
    case EntityType::user: return catalog.find_user(entity.name) != nullptr;
    case EntityType::exchange: return vhost != nullptr && catalog.find_exchange(vhost->id, entity.name) != nullptr;
    case EntityType::queue: return vhost != nullptr && catalog.find_queue(vhost->id, entity.name) != nullptr;
  }
  return false;
}

void ClusterChecks::on_majority_lost(const broker::Catalog& catalog) {
  for (Entity& entity : entities_) {
    RequestState& last = exists_in(catalog, entity) ? entity.deleted : entity.created;
    if (last == RequestState::committed) last = RequestState::unknown;
  }
}

// After a partition one of two generations is abandoned, with everything that it committed.
bool ClusterChecks::is_abandoned(std::uint64_t generation, const Member& any) {
  const cluster::LogGeneration& last = any.controller()->generation();
  return generation != last.id && std::ranges::find(last.ancestors, generation) == last.ancestors.end();
}

void ClusterChecks::check_definitions(const Member& any) {
  const broker::Catalog& catalog = any.shard->catalog();
  for (std::size_t number = 0; number < entities_.size(); ++number) {
    const Entity& entity = entities_[number];
    const bool stands = exists_in(catalog, entity);
    const bool gone_with_node =
        entity.type == EntityType::queue && (entity.transient || leaving_.contains(entity.owner));
    if (!stands && entity.created == RequestState::committed && entity.deleted == RequestState::none &&
        !gone_with_node) {
      if (!is_abandoned(entity.created_in, any))
        sim_.fail("a committed definition is not lost", "{} is gone", entity.name);
      ++counts["definitions lost with an abandoned generation"];
    }
    if (stands && entity.deleted == RequestState::committed && !is_abandoned(entity.deleted_in, any))
      sim_.fail("deleted definitions stay deleted", "{} exists again", entity.name);
    const bool is_abandoned_queue = entity.created == RequestState::committed && is_abandoned(entity.created_in, any);
    // The queue still stands if the removal of its owner was lost in a forced recovery.
    const bool is_erased = erased_.contains(entity.owner) && !catalog.counters().generations.ids.empty();
    if (!stands || is_abandoned_queue || is_erased) lost_queues_.insert(number);
    if (is_abandoned_queue && entity.deleted == RequestState::none && !gone_with_node) abandoned_queues_.insert(number);
  }
}

void ClusterChecks::check_exclusive_queue(const Member& any, const Entity& queue) {
  if (is_abandoned(queue.created_in, any) || leaving_.contains(queue.owner)) return;
  // A node loses them if it was down for `net_ticktime`.
  const broker::NodeDefinition* owner = any.shard->catalog().node(queue.owner);
  const bool may_have_ended = timeouts_.ended_after_ms < Timeouts::kEndedAfter_ms;
  if (may_have_ended && owner != nullptr && owner->down_count != 0) return;
  ++counts["exclusive queues of open connections"];
  if (!exists_in(any.shard->catalog(), queue))
    sim_.fail("an exclusive queue lives as long as its connection", "{} is gone", queue.name);
}

bool ClusterChecks::has_ended_with_queue(const Publish& publish) const {
  const bool is_declared_again = publish.is_divergent && abandoned_queues_.contains(publish.queue);
  const std::optional<std::size_t> target = entities_[publish.queue].dead_letters;
  return (lost_queues_.contains(publish.queue) && !is_declared_again) || (target && lost_queues_.contains(*target));
}

}  // namespace warren::sim::multi_node
