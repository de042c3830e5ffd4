#include "tests/sim/cluster/mirrors/mirror_checks.hpp"

#include <algorithm>

#include "shard/storage/store_codec.hpp"
#include "tests/sim/cluster/mirrors/restart_check.hpp"
#include "tests/sim/cluster/quorum/quorum_work.hpp"

namespace warren::sim::multi_node {
namespace {

std::string to_text(const broker::PositionSet& ranges) {
  std::string text;
  for (const broker::PositionRange& range : ranges.ranges())
    text += fmt::format(" {:x}..{:x}", std::uint64_t{range.first}, std::uint64_t{range.last});
  return text.empty() ? " nothing" : text;
}

// Returns a position at which owner and mirror have different messages in memory, or 0 if there is none.
Position find_difference(const broker::QueueMessages& queue, const mirror::Mirror& replica) {
  std::map<Position, std::string_view> bodies;
  queue.for_each_in_memory(
      [&](const broker::QueuedMessage& queued, bool) { bodies.emplace(queued.position, queued.message->body()); });
  Position found = 0;
  replica.for_each_in_memory([&](const broker::QueuedMessage& queued, bool) {
    const auto at = bodies.find(queued.position);
    if (at != bodies.end() && at->second != queued.message->body()) found = queued.position;
  });
  return found;
}

bool has_stale_chunks(const mirror::Mirror& replica) {
  const auto is_stale = [&](auto priority, Position first, const auto&) {
    return replica.is_stale_chunk(priority, first);
  };
  return replica.chunks()->find_from({0, 0}, is_stale).has_value();
}

// Describes the catch-up of the mirror on that node.
std::string to_text(const mirror::Replicator* replicator, NodeId node) {
  if (replicator == nullptr) return {};
  for (const mirror::MirrorProgress& one : replicator->mirrors())
    if (one.node == node)
      return fmt::format(": state {}, {} of {} missing, {} bytes unacked{}{}", static_cast<int>(one.state),
                         one.missing.count(), one.missing_at_start, one.unacked_bytes,
                         one.loading ? ", loads a chunk" : "", one.join_proposed ? ", is proposed" : "");
  return {};
}

std::string to_text(const std::vector<NodeId>& nodes) {
  std::string text;
  for (const NodeId node : nodes) text += fmt::format(" {}", node.value);
  return text;
}

}  // namespace

bool has_corrupt_chunk(const Member& member, const broker::QueueDefinition& queue) {
  const broker::ChunkIndex* chunks = member.host_of(queue).messages_of(queue.ref.id)->chunks();
  return chunks != nullptr && std::ranges::any_of(member.storage->disk().values(), [&](const auto& entry) {
           const std::optional<broker::ChunkKey> key =
               entry.second.damaged ? shard::decode_chunk_key(entry.first.second) : std::nullopt;
           return key && key->queue == queue.ref.id && chunks->live_count(key->priority, key->first) != 0;
         });
}

const broker::QueueDefinition* MirrorChecks::find(const broker::Catalog& catalog, const Entity& entity) {
  const broker::VhostDefinition* vhost = catalog.find_vhost("/");
  return vhost == nullptr ? nullptr : catalog.find_queue(vhost->id, entity.name);
}

const Member* MirrorChecks::running(NodeId id) const {
  for (const auto& member : members_)
    if (member->up() && member->identity.self == id) return member.get();
  return nullptr;
}

void MirrorChecks::observe(const Member& member, ShardIndex index) {
  const cluster::Controller* controller = member.controller();
  if (controller == nullptr || controller->status().applied == 0 || sim_.failed()) return;
  const broker::Catalog& catalog = member.threads[index].shard->catalog();
  const cluster::LogGeneration& generation = controller->generation();
  const bool younger = std::ranges::find(generation.ancestors, generation_) != generation.ancestors.end();
  const bool news = index == shard::kControllerShard &&
                    (generation_ == 0 || younger || (generation.id == generation_ && catalog.revision() > revision_));
  has_forked_ |= !generation.ancestors.empty();
  member.threads[index].shard->queues().divergent().for_each(
      [&](const shard::HeldMessages& held) { replayed_late_.insert(held.queue.definition.name); });
  if (news) generation_ = generation.id, revision_ = catalog.revision();
  for (std::size_t number = 0; number < checks_.entities().size(); ++number) {
    const Entity& entity = checks_.entities()[number];
    if (!entity.of_client) continue;
    const broker::QueueDefinition* queue = find(catalog, entity);
    if (queue == nullptr) continue;
    if (news) on_queue_changed(number, *queue, catalog);
    if (member.shard_of(*queue) != index) continue;
    check_mirror(number, member, *queue);
    note_missing_senders(number, member, *queue);
    if (!member.host_of(*queue).has(queue->ref.id) || queue->owner != member.identity.self) continue;
    observe_mirrors(number, member.host_of(*queue), queue->ref);
    const NodeId self = member.identity.self;
    // Message positions contain the epoch, so it must be unique over all generations.
    EpochOwner& known = owner_of_epoch_.try_emplace(queue->ref, EpochOwner{self, generation.id}).first->second;
    const NodeId first = known.node;
    if (first == self && !known.has_messages) {
      const Position next = member.host_of(*queue).queue(queue->ref.id).messages().meta().next_position;
      known.has_messages = next > broker::first_position(queue->ref.epoch);
    }
    if (first != self)
      sim_.fail("an epoch has one owner, in all generations", "{} is owned by nodes {} and {} in epoch {}", entity.name,
                first.value, self.value, queue->ref.epoch.value);
  }
}

// A mirror without memory to buffer its catch-up has no table of senders until the catch-up ends. If it takes over
// meanwhile, it enqueues flagged copies of the open publishes, behind later ones that it may already have.
void MirrorChecks::note_missing_senders(std::size_t entity, const Member& member,
                                        const broker::QueueDefinition& queue) {
  const shard::QueueHost& host = member.host_of(queue);
  if (const mirror::Mirror* replica = host.mirrors().find(queue.ref.id)) {
    if (has_small_buffers_ && replica->senders() == nullptr)
      without_senders_.emplace(member.index, entity);
    else
      without_senders_.erase({member.index, entity});
  } else if (host.has(queue.ref.id) && without_senders_.erase({member.index, entity}) != 0) {
    for (const auto& [number, generation] : published_in_) {
      if (confirmed_.contains(number) || checks_.publishes()[number].queue != entity) continue;
      may_be_resent_.insert(number);
      out_of_order_.insert(number);
    }
  }
}

void MirrorChecks::observe_mirrors(std::size_t entity, const shard::QueueHost& host, QueueRef queue) {
  using State = mirror::MirrorProgress::State;
  const mirror::Replicator* replicator = host.replicator(queue.id);
  if (replicator == nullptr) return;
  for (const mirror::MirrorProgress& progress : replicator->mirrors()) {
    const bool catching_up = progress.state == State::catching_up || progress.state == State::finishing;
    if (catching_up && catching_up_.emplace(queue, progress.node, progress.current_replication_id).second)
      triggers_.push_back({Trigger::Kind::catching_up, entity, progress.node});
    if (progress.join_proposed && proposed_.emplace(queue, progress.node, progress.current_replication_id).second)
      triggers_.push_back({Trigger::Kind::proposed, entity, progress.node});
  }
}

bool MirrorChecks::is_at_owner(const broker::QueueDefinition& definition, QueueRef ref,
                               const broker::PositionSet& some) const {
  const Member* owner = running(definition.owner);
  if (owner == nullptr || some.empty() || !owner->host_of(definition).has(ref.id)) return false;
  if (owner->host_of(definition).queue(ref.id).messages().ref() != ref) return false;
  const broker::PositionSet live = owner->host_of(definition).queue(ref.id).messages().positions();
  return std::ranges::any_of(live.ranges(),
                             [&](const auto& range) { return some.intersects(range.first, range.last); });
}

// A mirror keeps messages of an earlier epoch until it has received all of them from its owner.
void MirrorChecks::check_mirror(std::size_t entity, const Member& member, const broker::QueueDefinition& definition) {
  const QueueId id = definition.ref.id;
  const auto before = stale_mirrors_.extract({member.index, entity});
  if (member.host_of(definition).mirrors().find(id) == nullptr) return;
  const mirror::Mirror& replica = *member.host_of(definition).mirrors().find(id);
  const bool stale = replica.chunks() != nullptr && has_stale_chunks(replica);
  if (!stale && before.empty()) return;
  StaleMirror now{member.identity.incarnation, replica.ref(), definition.mirrors_version, positions_of(replica)};
  if (!before.empty()) {
    const StaleMirror& then = before.mapped();
    const bool same =
        then.incarnation == now.incarnation && then.queue == now.queue && then.mirrors_version == now.mirrors_version;
    const broker::PositionSet gone = then.has.without(now.has);
    if (same && is_at_owner(definition, now.queue, gone))
      sim_.fail("a mirror keeps the messages that its owner has", "{} has dropped{} of {}", member.identity.name,
                to_text(gone), checks_.entities()[entity].name);
  } else {
    ++checks_.counts["mirrors with stale chunks"];
  }
  if (stale) stale_mirrors_.emplace(std::pair{member.index, entity}, std::move(now));
}

std::vector<NodeId> MirrorChecks::holders(std::size_t entity) const {
  const auto found = watched_.find(entity);
  return found == watched_.end() ? std::vector<NodeId>() : found->second.nodes;
}

std::size_t MirrorChecks::messages_at(std::size_t entity, NodeId node) const {
  const Member* member = running(node);
  if (member == nullptr) return 0;
  const broker::QueueDefinition* queue = find(member->shard->catalog(), checks_.entities()[entity]);
  const mirror::Mirror* replica = queue == nullptr ? nullptr : member->host_of(*queue).mirrors().find(queue->ref.id);
  return replica == nullptr ? 0 : replica->message_count();
}

void MirrorChecks::on_queue_changed(std::size_t number, const broker::QueueDefinition& definition,
                                    const broker::Catalog& catalog) {
  Watched& watched = watched_[number];
  if (watched.epoch == definition.ref.epoch && watched.mirrors_version == definition.mirrors_version &&
      !watched.nodes.empty())
    return;
  std::vector<NodeId> nodes{definition.owner};
  nodes.insert(nodes.end(), definition.in_sync.begin(), definition.in_sync.end());
  sim_.log("{} in epoch {} version {}: owner and in-sync set{}, mirrors{}", checks_.entities()[number].name,
           definition.ref.epoch.value, definition.mirrors_version, to_text(nodes), to_text(definition.mirrors));
  // The owner was removed, and no mirror was in sync.
  const bool removed = !watched.nodes.empty() && catalog.node(watched.nodes.front()) == nullptr;
  if (removed && !contains(watched.nodes, definition.owner)) on_unsynced_promotion(number);
  std::erase_if(watched.holders, [&](const Process& holder) { return !contains(nodes, holder.first); });
  if (watched.holders.empty()) on_holders_ended(number);
  const bool new_epoch = watched.epoch != definition.ref.epoch;
  for (const NodeId node : nodes) {
    const Member* member = running(node);
    const bool fresh = !contains(watched.nodes, node) || (new_epoch && node == definition.owner);
    // A newer process than the one in the catalog has no messages yet.
    const broker::NodeDefinition* meant = catalog.node(node);
    const bool same = member != nullptr && meant != nullptr && meant->incarnation == member->identity.incarnation;
    if (same && fresh) watched.holders.emplace(node, member->identity.incarnation);
    if (fresh && node != definition.owner) triggers_.push_back({Trigger::Kind::joined, number, node});
  }
  if (new_epoch) triggers_.push_back({Trigger::Kind::owner_changed, number, definition.owner});
  watched.epoch = definition.ref.epoch;
  watched.mirrors_version = definition.mirrors_version;
  watched.nodes = std::move(nodes);
  checks_.entities()[number].set_owner(definition);
}

void MirrorChecks::on_crash(const Member& member, bool power) {
  // The next process knows only those epochs of a discarded generation that messages have. It may reuse the others.
  const cluster::LogGeneration& present = member.controller()->generation();
  std::erase_if(owner_of_epoch_, [&](const auto& entry) {
    const EpochOwner& owner = entry.second;
    const bool is_discarded =
        owner.generation != present.id && std::ranges::count(present.ancestors, owner.generation) == 0;
    return owner.node == member.identity.self && is_discarded && !owner.has_messages;
  });
  // Consumers continue while a disk fails, so the records of their deliveries may be in memory only.
  if (power || member.storage->failed()) power_lost_.emplace(member.identity.self, member.identity.incarnation);
  for (const auto& [number, generation] : published_in_)
    if (!confirmed_.contains(number)) may_be_resent_.insert(number);
  for (auto& [entity, watched] : watched_) {
    watched.holders.erase({member.identity.self, member.identity.incarnation});
    // A member may stay in the in-sync set across a restart, without the transient messages from before a conversion.
    if (watched.holders.empty() || checks_.entities()[entity].is_converted) on_holders_ended(entity);
  }
  // The holders of messages are tracked for the newest generation only.
  if (member.seen_generation == generation_) return;
  for (const auto* generations : {&published_in_, &confirmed_})
    for (const auto& [number, generation] : *generations)
      checks_.publishes()[number].has_outlived_holders |= generation == member.seen_generation;
}

void MirrorChecks::on_damage(const Member& member) {
  for (const auto& [number, got] : got_in_)
    if (got.by.first == member.identity.self) power_lost_.insert(got.by);
}

void MirrorChecks::on_holders_ended(std::size_t entity) {
  for (Publish& publish : checks_.publishes()) publish.has_outlived_holders |= publish.queue == entity;
}

void MirrorChecks::on_unsynced_promotion(std::size_t entity) {
  for (Publish& publish : checks_.publishes())
    publish.precedes_unsynced_promotion |=
        publish.queue == entity || checks_.entities()[publish.queue].dead_letters == entity;
}

// ---- messages ----

void MirrorChecks::published(std::size_t number, const Member& server) {
  Publish& publish = checks_.publishes()[number];
  const broker::QueueDefinition* queue = find(server.shard->catalog(), checks_.entities()[publish.queue]);
  if (queue != nullptr) publish.epoch = queue->ref.epoch;
  if (queue != nullptr && forbids_nacks_ && !queue->in_sync.empty()) protected_[number] = false;
  published_in_[number] = server.seen_generation;
  triggers_.push_back({Trigger::Kind::published, publish.queue, {}, number});
}

void MirrorChecks::confirmed(std::size_t publish, const Member& server) {
  // A node that has yielded to another generation, but has not received its log yet, still confirms under its own.
  // The step that forces a recovery confirms under the new one.
  const cluster::Controller& controller = *server.controller();
  confirmed_[publish] = controller.is_only_member() ? controller.generation().id : server.seen_generation;
  // After a forced recovery, the queue enqueues an open publish again before it confirms it.
  if (const auto sent = published_in_.find(publish); sent != published_in_.end() && sent->second != confirmed_[publish])
    replayed_.insert(publish);
  triggers_.push_back({Trigger::Kind::confirmed, checks_.publishes()[publish].queue, {}, publish});
}

void MirrorChecks::got(std::size_t number, const Member& server, const broker::Catalog& catalog, bool redelivered) {
  check_one_copy(number, redelivered);
  const Publish& publish = checks_.publishes()[number];
  const broker::QueueDefinition* queue = find(catalog, checks_.entities()[publish.queue]);
  if (queue == nullptr) return;
  const Ownership ownership{server.controller()->generation().id, publish.queue, queue->ref.epoch};
  const broker::NodeDefinition* owner = catalog.node(queue->owner);
  const Got got{ownership, {queue->owner, owner == nullptr ? 0 : owner->incarnation}, sim_.now, redelivered};
  const auto [before, first] = got_in_.emplace(number, got);
  // The last delivery of one epoch and the first of the next may arrive at the same time, on connections without a
  // common order.
  const bool at_once = before->second.at == sim_.now && before->second.flagged;
  // Without mirrors a queue keeps its epoch over a restart, and the record of a delivery may not have been durable.
  const bool forgotten = before->second.by != got.by && power_lost_.contains(before->second.by);
  // A new owner may not know of a delivery, unless both sides of a forced recovery have served the queue.
  const bool is_known = before->second.in == ownership || before->second.in.generation != ownership.generation;
  if (!first && is_known && !redelivered && !at_once && !forgotten)
    sim_.fail("repeated deliveries are marked redelivered", "message {} of {} came twice in epoch {}", number,
              checks_.entities()[publish.queue].name, ownership.epoch.value);
  before->second = got;
}

void MirrorChecks::expect_redelivery(const std::set<std::size_t>& publishes, const broker::Catalog& catalog) {
  for (const std::size_t number : publishes) {
    const broker::QueueDefinition* queue = find(catalog, checks_.entities()[checks_.publishes()[number].queue]);
    const auto got = got_in_.find(number);
    // Without mirrors a queue keeps its epoch over a restart, even if its disk has lost the record of the delivery.
    if (queue != nullptr && got != got_in_.end() && got->second.in.epoch == queue->ref.epoch &&
        !power_lost_.contains(got->second.by))
      expected_redelivered_.insert(number);
  }
}

void MirrorChecks::drained(std::size_t number, bool redelivered) {
  check_one_copy(number, redelivered);
  const Publish& publish = checks_.publishes()[number];
  const std::string& name = checks_.entities()[publish.queue].name;
  // Divergent messages are republished to the owner, and once more if the first result is unknown.
  // After force_boot, a quorum queue also accepts the open publishes again, because both sides may have served it.
  const bool may_repeat = !name.starts_with(kQuorumPrefix) || losses_.was_republished(name) || losses_.was_forced(name);
  const bool replayed = (replayed_.contains(number) && may_repeat) || losses_.was_republished(MessageKey{name, number});
  if (replayed) ++checks_.counts["divergent messages replayed"];
  if (replayed && (redelivered || !publish.seen)) return;
  // The merged copy is the earlier one, and has the flag.
  if (merged_repeats_.erase(number) != 0) return;
  if (redelivered && losses_.has_merged_late(name)) return void(merged_repeats_.insert(number));
  // An owner that has restarted cannot tell whether it has a resent publish, so it enqueues a flagged copy.
  if (publish.seen && redelivered && may_be_resent_.contains(number)) return;
  if (publish.seen) sim_.fail("a message is stored once", "message {} of {} was drained twice", number, name);
  if (expected_redelivered_.contains(number) && !redelivered)
    sim_.fail("unacked messages come back as redelivered", "message {} of {} is not", number, name);
  // A rejected message may still be on its way over a cut link, and arrive when the link is restored.
  if (!confirmed_.contains(number) || out_of_order_.contains(number)) return;
  if (redelivered && checks_.entities()[publish.queue].requeues_to_tail) return;
  const std::size_t last = std::exchange(last_drained_[{publish.queue, publish.sender}], number);
  if (last > number) sim_.fail("publishers keep their order", "{} has {} before {}", name, last, number);
}

void MirrorChecks::note_generations(const cluster::LogGeneration& last) {
  // Both sides of a forced recovery may have accepted a message without confirming it.
  for (const auto& [number, generation] : published_in_)
    if (has_forked_ && !confirmed_.contains(number)) replayed_.insert(number);
  for (const auto& [number, generation] : confirmed_) {
    Publish& publish = checks_.publishes()[number];
    const auto is_abandoned = [&](std::uint64_t log) {
      return log != last.id && std::ranges::find(last.ancestors, log) == last.ancestors.end();
    };
    // The shard of the queue may learn of another generation later than the controller.
    if (is_abandoned(generation) || is_abandoned(published_in_[number])) replayed_.insert(number);
    if (is_abandoned(published_in_[number])) out_of_order_.insert(number);
    // A node that abandoned its generation republishes what it had accepted, but a restart loses transient messages.
    publish.is_divergent = is_abandoned(generation) && !publish.transient && publish.epoch;
    publish.is_of_losing_side = is_abandoned(generation) || is_abandoned(published_in_[number]);
    if (publish.is_divergent) ++checks_.counts["divergent messages to replay"];
    // The holders are tracked for the newest generation only.
    publish.has_outlived_holders |= generation != last.id;
  }
}

// ---- mirrors ----

bool MirrorChecks::equal(const broker::Catalog& catalog, std::string* why) const {
  for (const Entity& entity : checks_.entities()) {
    const broker::QueueDefinition* queue = entity.of_client ? find(catalog, entity) : nullptr;
    if (queue != nullptr && !equal(*queue, entity.name, why)) return false;
  }
  return true;
}

bool MirrorChecks::equal(const broker::QueueDefinition& queue, const std::string& name, std::string* why) const {
  const QueueId id = queue.ref.id;
  const Member* owner = running(queue.owner);
  // The owner was removed without knowing it, or has another node id now.
  if (owner == nullptr) return *why = fmt::format("{} has no owner", name), !queue.in_sync.empty() ? false : true;
  if (!owner->host_of(queue).has(id)) return *why = fmt::format("{} is not at its owner", name), false;
  if (queue.retained->has_protected()) return *why = fmt::format("{} has an unmerged copy", name), false;
  const broker::PositionSet has = owner->host_of(queue).queue(id).messages().positions();
  for (const NodeId node : queue.mirrors) {
    const Member* mirror = running(node);
    if (mirror == nullptr && contains(queue.group->joining, node)) continue;  // it has never started
    if (mirror == nullptr) return *why = fmt::format("{} has a mirror that does not run", name), false;
    if (!contains(queue.in_sync, node))
      return *why = fmt::format("{} is not in sync at {}{}", name, node.value,
                                to_text(owner->host_of(queue).replicator(id), node)),
             false;
    const mirror::Mirror* replica = mirror->host_of(queue).mirrors().find(id);
    if (replica == nullptr) return *why = fmt::format("{} has no mirror of {}", node.value, name), false;
    const broker::PositionSet copied = replica->positions();
    const Position other = find_difference(owner->host_of(queue).queue(id).messages(), *replica);
    if (other != 0) return *why = fmt::format("{} has another message at {:x} of {}", node.value, other, name), false;
    if (copied.ranges() == has.ranges()) continue;
    // No mirror can get the messages that were damaged while the owner had the only replica.
    if (copied.without(has).empty() && has_corrupt_chunk(*owner, queue)) continue;
    *why = fmt::format("{} has{} at node {} and{} at node {}", name, to_text(has), queue.owner.value, to_text(copied),
                       node.value);
    return false;
  }
  return true;
}

void MirrorChecks::note_contents(const broker::Catalog& catalog) {
  replayed_late_.clear();
  for (std::size_t number = 0; number < checks_.entities().size(); ++number) {
    const Entity& entity = checks_.entities()[number];
    const bool lasts = !entity.dead_letters && !entity.gets_dead_letters && !entity.is_converted;
    const broker::QueueDefinition* queue = entity.of_client && lasts ? find(catalog, entity) : nullptr;
    const Member* owner = queue == nullptr ? nullptr : running(queue->owner);
    if (owner != nullptr && !queue->in_sync.empty() && !has_corrupt_chunk(*owner, *queue))
      contents_[number] = owner->host_of(*queue).queue(queue->ref.id).messages().positions();
  }
}

void MirrorChecks::check_contents(const broker::Catalog& catalog) {
  for (const auto& [number, before] : contents_) {
    const Entity& entity = checks_.entities()[number];
    const broker::QueueDefinition* queue = find(catalog, entity);
    const Member* owner = queue == nullptr ? nullptr : running(queue->owner);
    if (owner == nullptr || !owner->host_of(*queue).has(queue->ref.id))
      return sim_.fail("a mirror takes over", "{} has no owner that runs", entity.name);
    const broker::PositionSet now = owner->host_of(*queue).queue(queue->ref.id).messages().positions();
    const bool more = replayed_late_.contains(entity.name);
    if (more ? !before.without(now).empty() : now.ranges() != before.ranges())
      return sim_.fail("a mirror takes over", "{} had{} and has{}", entity.name, to_text(before), to_text(now));
  }
}

}  // namespace warren::sim::multi_node
