#include "mirror/replicator.hpp"

#include <algorithm>
#include <utility>

#include "broker/catalog/assignment/members.hpp"
#include "broker/queue/move_timeouts.hpp"

namespace warren::mirror {

using broker::QueueDefinition;

namespace {

// A mirror whose disk is behind is asked again after this time.
constexpr Instant kRestFor_ms = 1000;
constexpr Instant kTimeoutCheckEach_ms = 500;
// A member that should receive a long batch first may have failed. It delays the confirms by at most this time.
constexpr Instant kPostponeAtMost_ms = 500;
constexpr std::size_t kBatchEndsMax = 256;
// Initial buffer for the records of a batch.
constexpr std::size_t kInitialRecordBytes = 256;

// Turns a confirm into a nack; other events stay as they are.
broker::AddressedEvent to_rejection(broker::AddressedEvent addressed) {
  if (const auto* confirmed = std::get_if<broker::PublishConfirmed>(&addressed.event))
    addressed.event = broker::PublishRejected{confirmed->channel, confirmed->first, confirmed->last};
  if (auto* commit = std::get_if<broker::StreamCommitted>(&addressed.event)) commit->is_committed = false;
  return addressed;
}

// Marks an event that leaves without the ack of an unresponsive mirror. That mirror may be the owner by now: it may
// have delivered the same message to another client, and still have the purged ones.
broker::AddressedEvent to_uncertain(broker::AddressedEvent addressed) {
  if (auto* delivery = std::get_if<broker::Delivery>(&addressed.event)) delivery->redelivered = true;
  if (auto* reply = std::get_if<broker::GetReply>(&addressed.event); reply != nullptr && reply->message)
    reply->redelivered = true;
  if (auto* purged = std::get_if<broker::PurgeReply>(&addressed.event))
    purged->status = broker::RequestStatus::uncertain;
  return addressed;
}

bool has_message(const broker::AddressedEvent& addressed) {
  const auto* reply = std::get_if<broker::GetReply>(&addressed.event);
  return std::holds_alternative<broker::Delivery>(addressed.event) || (reply != nullptr && reply->message);
}

// Whether a former owner that was replaced must not send the event.
bool needs_ownership(const broker::AddressedEvent& addressed) {
  return has_message(addressed) || std::holds_alternative<broker::PurgeReply>(addressed.event);
}

// Refuses a basic.get that has waited too long for a majority. The queue already counts the
// message as unacked, so it is sent as a delivery without a consumer, which the session returns to the queue. With
// no-ack the message is removed already, and the reply keeps waiting.
void take_back_message(broker::AddressedEvent& addressed, std::vector<broker::AddressedEvent>& events) {
  auto* reply = std::get_if<broker::GetReply>(&addressed.event);
  if (reply == nullptr || !reply->message || reply->no_ack) return;
  events.push_back({addressed.to, broker::Delivery{.message = std::move(reply->message),
                                                   .queue = reply->queue,
                                                   .position = reply->position,
                                                   .channel = reply->channel,
                                                   .consumer = {}}});
  reply->status = broker::RequestStatus::undeliverable;
}

// Whether the event of a queue with members must wait for a majority however long that takes: it has a message, or
// promises that all earlier deliveries have arrived.
bool needs_majority(const broker::AddressedEvent& addressed) {
  return has_message(addressed) || std::holds_alternative<broker::PauseOk>(addressed.event) ||
         std::holds_alternative<broker::ActiveConsumer>(addressed.event);
}

}  // namespace

void Replicator::set_mirrors(const QueueDefinition& definition, bool may_catch_up) {
  may_catch_up_ = may_catch_up || definition.syncing || definition.move.to || definition.has_members();
  const bool had_members = quorum_.has_members();
  quorum_.set_members(definition);
  has_lost_majority_ &= quorum_.has_members();
  const std::uint64_t before = std::exchange(mirrors_version_, definition.mirrors_version);
  const bool changed = before != definition.mirrors_version;
  // This object may have skipped versions of the definition. In between, a mirror may have been removed, have dropped
  // its replica and have been added again, so its progress here may be wrong. This cannot have happened to a mirror
  // that is in sync now: only the owner adds mirrors to the in-sync set.
  const bool missed = definition.mirrors_version > before + 1;
  std::erase_if(mirrors_, [&](const MirrorProgress& one) { return !contains(definition.mirrors, one.node); });
  for (const NodeId node : definition.mirrors)
    if (find(node) == nullptr) mirrors_.emplace_back(node);
  for (MirrorProgress& progress : mirrors_) {
    const bool was_in_set = std::exchange(progress.in_sync, contains(definition.in_sync, progress.node));
    // A mirror that has left the in-sync set of a classic queue was too slow. If it stayed caught_up, it would keep
    // blocking confirms, and its removal would have gained nothing. After a conversion to a classic queue, a former
    // member may lack confirmed messages. Both start again.
    const bool has_left = !quorum_.has_members() && (was_in_set || had_members);
    if (!progress.in_sync && (has_left || missed)) progress.state = MirrorProgress::State::disconnected;
    progress.is_member = quorum_.has_members() && !contains(definition.group->joining, progress.node);
    progress.is_leaving = contains(definition.group->leaving, progress.node);
    // A proposal names the version for which it was made. With a new version it has either been committed, or never
    // will be; in the second case it is made again.
    if (changed) progress.join_proposed = progress.removal_proposed = false;
    progress.is_offline &= quorum_.has_members();
    progress.is_unmerged = definition.retained->is_protected(progress.node);
    if (progress.is_unmerged) progress.state = MirrorProgress::State::disconnected;
  }
}

void Replicator::update_online(const broker::Catalog& catalog, broker::Majority majority) {
  has_lost_majority_ = majority == broker::Majority::lost;
  for (MirrorProgress& progress : mirrors_) {
    progress.is_offline = broker::are_members_suspended(catalog) || !catalog.node_reachable(progress.node);
    if (progress.is_offline) progress.state = MirrorProgress::State::disconnected;
  }
}

bool Replicator::on_peer_found(NodeId node) {
  MirrorProgress* progress = quorum_.has_members() ? find(node) : nullptr;
  if (progress == nullptr) return false;
  // StartReplication may have gone to the former process of the node, and would then never be answered.
  if (progress->state == MirrorProgress::State::probing) progress->state = MirrorProgress::State::disconnected;
  return true;
}

MirrorProgress* Replicator::find(NodeId node) {
  const auto found = std::ranges::find(mirrors_, node, &MirrorProgress::node);
  return found == mirrors_.end() ? nullptr : &*found;
}

MirrorProgress* Replicator::find_replicating(NodeId node, ReplicationId replication_id) {
  MirrorProgress* progress = find(node);
  return progress != nullptr && progress->current_replication_id == replication_id &&
                 progress->state != MirrorProgress::State::disconnected
             ? progress
             : nullptr;
}

broker::WalRecordWriter& Replicator::records() {
  if (!records_.begun()) {
    ByteBuffer buffer;
    buffer.extend(kInitialRecordBytes);
    buffer.clear();
    records_.begin(std::move(buffer));
  }
  return records_;
}

void Replicator::end_batch(const broker::QueueMessages& queue, std::uint64_t next_write, std::uint64_t durable_write,
                           const Now& now, ReplicatorEffects effects) {
  pending_confirms_.on_wal_durable(durable_write);
  if (has_pending()) last_used_at_ = now.instant_ms;
  // A redelivery, or the purge of an empty queue, changes nothing that needs a record, so it would leave without any
  // ack. An empty record makes it wait for a majority, which a former owner that was replaced does not get.
  if (quorum_.has_members() && records_.empty() && std::ranges::any_of(events_, needs_ownership))
    records().touch(queue_.id);
  if (!effects.overloaded.empty() && quorum_.has_members()) leave_overloaded_behind(effects);
  hold_events(replicate(now.instant_ms, effects), now.instant_ms, effects);
  pending_confirms_.add(confirms_, next_write, batch_index_, now.instant_ms);
  for (MirrorProgress& progress : mirrors_) {
    if (progress.restart_at <= now.instant_ms) progress.restart_at = 0;
    const bool must_rest = progress.is_offline || progress.is_unmerged || progress.restart_at != 0 ||
                           contains(effects.stalled, progress.node) ||
                           (quorum_.has_members() && contains(effects.overloaded, progress.node));
    if (progress.state == MirrorProgress::State::disconnected && !must_rest && !is_candidate_)
      start_replication(progress, queue, effects);
    // A mirror in catch-up gets its older messages after the new changes of this step.
    if (progress.state == MirrorProgress::State::catching_up) catch_up(progress, queue, now, effects);
    if (!progress.postponed.empty()) send_due(progress, now.instant_ms, effects.outbound_replication);
  }
  release_acked(effects);
  if (const broker::KeyTable* keys = queue.keys(); keys != nullptr && !keys->empty())
    track_replicated_end(keys->newest().position + 1);
  if (quorum_.has_members())
    update_members(now.instant_ms, effects);
  else
    propose_joins(effects);
  propose_removals(now.instant_ms, effects);
  for (MirrorProgress& progress : mirrors_) progress.charge(effects.catch_up_budget);
}

// Merging the latest entries keeps the list short while the mirrors are unresponsive, and only makes the result lower.
void Replicator::track_replicated_end(Position next_position) {
  if (batch_ends_.size() == kBatchEndsMax)
    batch_ends_.back() = {batch_index_, next_position};
  else if (batch_ends_.empty() || batch_ends_.back().next_position < next_position)
    batch_ends_.push_back({batch_index_, next_position});
  while (!batch_ends_.empty() && batch_ends_.front().index <= durable_batch())
    replicated_end_ = std::max(replicated_end_, batch_ends_.pop_front().next_position);
}

// The batches for a frozen member would pile up in this node's memory, because confirms do not wait for it and so
// nothing slows the publishers down. It is disconnected instead, and catches up when it has processed what it was sent.
// A member that is needed for the majority stays connected.
void Replicator::leave_overloaded_behind(ReplicatorEffects& effects) {
  const auto keeps_up = [&](const MirrorProgress& one) {
    return one.has_caught_up() && !contains(effects.overloaded, one.node);
  };
  const bool is_rest_enough = quorum_.is_majority(mirrors_, keeps_up);
  for (MirrorProgress& progress : mirrors_)
    if (contains(effects.overloaded, progress.node) && (is_rest_enough || !progress.has_caught_up()))
      progress.state = MirrorProgress::State::disconnected;
}

// For a queue with members: keeps the in-sync set close to the truth, and proposes the next change of the members. No
// confirm depends on that set; it only helps the controller to name a candidate that is likely to win.
void Replicator::update_members(Instant now, ReplicatorEffects& effects) {
  if (is_candidate_) return;
  for (MirrorProgress& progress : mirrors_) {
    progress.measure_lag(batch_index_, now);
    const bool joins = !progress.in_sync && progress.is_member && progress.has_caught_up() && !progress.is_lagging;
    const bool leaves = progress.in_sync && progress.is_lagging && !has_lost_majority_;
    if ((joins && !std::exchange(progress.join_proposed, true)) ||
        (leaves && !std::exchange(progress.removal_proposed, true)))
      effects.proposals.add(broker::SetInSync{queue_.id, queue_.epoch, mirrors_version_, progress.node, joins});
  }
  const bool was_changing = quorum_.is_changing();
  quorum_.plan_change(mirrors_);
  // An abandoned change no longer needs a second majority.
  if (was_changing && !quorum_.is_changing()) release_acked(effects);
  // The change counts the owner as a member that has everything, which is true only when its new version is on disk.
  if (awaits_version()) return;
  if (const auto change = quorum_.take_proposal(mirrors_, confirmed_index_)) effects.proposals.add(*change);
}

// Sends the records of the open batch to every connected mirror. Returns false if there are none.
bool Replicator::replicate(Instant now, ReplicatorEffects& effects) {
  if (records_.empty()) return false;
  ++batch_index_;
  if (std::ranges::any_of(mirrors_,
                          [](const MirrorProgress& one) { return one.state == MirrorProgress::State::catching_up; }))
    drop_removed();
  const broker::PeerRecordsRef records = records_.take_for_peers();
  const bool is_long = quorum_.has_members() && records->whole_bytes() >= effects.long_batch_bytes;
  const std::vector<NodeId> first = is_long ? first_receivers(effects) : std::vector<NodeId>();
  for (MirrorProgress& progress : mirrors_) {
    if (progress.state == MirrorProgress::State::disconnected) continue;
    const bool waits = !first.empty() && progress.has_caught_up() && !contains(first, progress.node);
    if (waits || !progress.postponed.empty())
      progress.postponed.push_back({next_batch(progress, records, false), waits ? now + kPostponeAtMost_ms : 0});
    else
      send(progress, records, false, effects);
    progress.on_batch_sent(batch_index_, 0);
  }
  return true;
}

std::vector<NodeId> Replicator::first_receivers(const ReplicatorEffects& effects) const {
  std::vector<NodeId> chosen;
  const auto is_chosen = [&](const MirrorProgress& one) { return contains(chosen, one.node); };
  for (const MirrorProgress& progress : mirrors_) {
    const bool is_slow =
        progress.is_lagging || contains(effects.overloaded, progress.node) || contains(effects.stalled, progress.node);
    if (is_slow || !progress.is_member || !progress.has_caught_up() || !progress.postponed.empty()) continue;
    chosen.push_back(progress.node);
    if (quorum_.is_majority(mirrors_, is_chosen)) return chosen;
  }
  return {};
}

void Replicator::send_due(MirrorProgress& progress, Instant now, std::vector<OutboundReplication>& outbound) const {
  if (!progress.has_caught_up()) return progress.postponed.clear();
  const std::uint64_t received = received_batch();
  while (!progress.postponed.empty()) {
    const MirrorProgress::PostponedBatch& next = progress.postponed.front();
    if (next.until > now && next.batch.index > received) return;
    outbound.push_back({progress.node, {queue_, progress.postponed.pop_front().batch}});
  }
}

void Replicator::send_postponed(std::vector<OutboundReplication>& outbound) {
  for (MirrorProgress& progress : mirrors_) send_due(progress, kNever, outbound);
}

// Events keep their order, and each waits for the last batch that was sent. If this step has replicated nothing and no
// earlier event waits, they leave at once: the reply to a queue.declare needs no round trip.
void Replicator::hold_events(bool replicated, Instant now, ReplicatorEffects& effects) {
  const bool at_once = !replicated && pending_events_.empty();
  for (broker::AddressedEvent& event : events_)
    if (at_once)
      effects.events.push_back(std::move(event));
    else
      pending_events_.push_back({batch_index_, now, std::move(event)});
  events_.clear();
}

// Takes the messages that this batch removes out of `missing`. The mirror gets the removal now, so if catch-up sent
// such a message later, it would stay on the mirror for good.
void Replicator::drop_removed() {
  std::vector<broker::PositionRange> removed;
  broker::WalRecordReader reader(records_.view(), records_.referred());
  while (const broker::WalRecord* record = reader.next())
    if (record->tag == broker::RecordTag::removed) removed.push_back({record->first, record->last});
  if (removed.empty()) return;
  const broker::PositionSet ranges = broker::PositionSet::from_ranges(std::move(removed));
  for (MirrorProgress& progress : mirrors_)
    if (progress.state == MirrorProgress::State::catching_up) progress.missing = progress.missing.without(ranges);
}

ReplicationBatch Replicator::next_batch(const MirrorProgress& progress, broker::PeerRecordsRef records,
                                        bool completes) const {
  return {progress.current_replication_id,
          progress.last_batch + 1,
          std::move(records),
          completes,
          progress.missing.count(),
          batch_index_};
}

void Replicator::send(MirrorProgress& progress, broker::PeerRecordsRef records, bool completes,
                      ReplicatorEffects& effects) {
  effects.outbound_replication.push_back(
      {progress.node, {queue_, next_batch(progress, std::move(records), completes)}});
}

void Replicator::start_replication(MirrorProgress& progress, const broker::QueueMessages& queue,
                                   ReplicatorEffects& effects) {
  progress.start(++last_replication_id_, queue.meta().next_position);
  effects.outbound_replication.push_back({progress.node, {queue_, StartReplication{progress.current_replication_id}}});
}

bool Replicator::on(NodeId from, const ReplicationAck& ack) {
  MirrorProgress* progress = find_replicating(from, ack.replication_id);
  if (progress == nullptr || !progress->on_received(ack.received) || !progress->on_durable(ack.durable)) return false;
  if (progress->state == MirrorProgress::State::caught_up && std::ranges::count(ever_caught_up_, from) == 0)
    ever_caught_up_.push_back(from);
  return true;
}

bool Replicator::on(NodeId from, const ReplicationGap& gap, Instant now) {
  MirrorProgress* progress = find_replicating(from, gap.replication_id);
  if (progress == nullptr) return false;
  // Confirms may be waiting for this mirror, so its rest must leave most of the wait limit for the catch-up.
  if (gap.is_disk_behind) progress->restart_at = now + std::min(kRestFor_ms, wait_limit_ms_ / 4);
  progress->state = MirrorProgress::State::disconnected;
  return true;
}

bool Replicator::on_peer_reset(NodeId node) {
  MirrorProgress* progress = find(node);
  if (progress == nullptr) return false;
  progress->state = MirrorProgress::State::disconnected;
  return true;
}

void Replicator::drop_events_to(NodeId node) {
  pending_confirms_.drop_node(node);
  for (std::size_t left = pending_events_.size(); left > 0; --left)
    if (PendingEvent one = pending_events_.pop_front(); one.event.to.node != node)
      pending_events_.push_back(std::move(one));
}

void Replicator::on_wal_durable(std::uint64_t durable_write, ReplicatorEffects effects) {
  pending_confirms_.on_wal_durable(durable_write);
  release_acked(effects);
}

std::uint64_t Replicator::durable_batch() const {
  return quorum_.has_members() ? quorum_.durable_batch(mirrors_, batch_index_)
                               : broker::durable_on_mirrors(mirrors_, batch_index_);
}

// The counterpart of durable_batch() for events.
std::uint64_t Replicator::received_batch() const {
  if (quorum_.has_members()) return quorum_.received_batch(mirrors_, batch_index_);
  std::uint64_t all = batch_index_;
  for (const MirrorProgress& progress : mirrors_)
    if (broker::blocks_confirms(progress)) all = std::min(all, progress.received_batch());
  return all;
}

void Replicator::release_acked(ReplicatorEffects& effects) {
  if (!pending_confirms_.empty())
    confirmed_index_ = std::max(confirmed_index_, pending_confirms_.release(durable_batch(), effects.events));
  const std::uint64_t received = pending_events_.empty() ? 0 : received_batch();
  while (!pending_events_.empty() && pending_events_.front().index <= received)
    effects.events.push_back(pending_events_.pop_front().event);
  if (!effects.stalled.empty() || has_wait_expired_) release_stalled(effects);
}

// Confirms wait for a node that is stalled, and the controller has not removed its mirror; it may have no majority. Or
// the queue's wait limit has expired. No ack is in sight, so the publishes are rejected at once, and the events that
// may leave without acks do so.
void Replicator::release_stalled(ReplicatorEffects& effects) {
  const auto responds = [&](const MirrorProgress& one) { return !contains(effects.stalled, one.node); };
  const auto blocks = [&](const MirrorProgress& one) { return broker::blocks_confirms(one) && !responds(one); };
  const bool waits_for_stalled =
      quorum_.has_members() ? !quorum_.is_majority(mirrors_, responds) : std::ranges::any_of(mirrors_, blocks);
  if (!waits_for_stalled && !has_wait_expired_) return;
  release_overdue(kNever, effects);
  while (!pending_confirms_.empty()) effects.events.push_back(to_rejection(pending_confirms_.pop()));
}

void Replicator::release_overdue(Instant until, ReplicatorEffects& effects) {
  if (pending_events_.empty() || pending_events_.front().since > until) return;
  for (std::size_t left = pending_events_.size(); left > 0; --left) {
    PendingEvent one = pending_events_.pop_front();
    if (one.since <= until && quorum_.has_members()) take_back_message(one.event, effects.events);
    if (one.since > until || (quorum_.has_members() && needs_majority(one.event)))
      pending_events_.push_back(std::move(one));
    else
      effects.events.push_back(to_uncertain(std::move(one.event)));
  }
}

// For a classic queue: proposes the mirrors that have caught up for the in-sync set.
void Replicator::propose_joins(ReplicatorEffects& effects) {
  for (MirrorProgress& progress : mirrors_) {
    if (progress.in_sync || progress.join_proposed || progress.state != MirrorProgress::State::caught_up) continue;
    // Confirms did not wait for the mirror during its catch-up. If that ended at index 50 while the owner had confirmed
    // up to 53, the mirror lacks confirmed messages until 53 is durable there.
    if (progress.durable_index < confirmed_index_) continue;
    progress.join_proposed = true;
    effects.proposals.add(broker::SetInSync{queue_.id, queue_.epoch, mirrors_version_, progress.node, true});
  }
}

// When propose_removals() has to look at the oldest confirm or event that waits.
Instant Replicator::removal_due_at() const {
  Instant since = pending_confirms_.empty() ? kNever : pending_confirms_.front().since;
  if (!pending_events_.empty()) since = std::min(since, pending_events_.front().since);
  if (since == kNever) return kNever;
  const Instant overdue_at = std::max(since + wait_limit_ms_, removals_proposed_at_ + kTimeoutCheckEach_ms);
  // Members are not removed, so only the wait limit is due.
  if (quorum_.has_members()) return overdue_at;
  return std::min(overdue_at, std::max(since, removals_proposed_at_) + broker::timeouts::kMirrorLag_ms);
}

Instant Replicator::deadline() const {
  Instant due = removal_due_at();
  for (const MirrorProgress& progress : mirrors_) {
    if (progress.state == MirrorProgress::State::catching_up) due = std::min(due, progress.rate_limiter.next());
    if (!progress.postponed.empty()) due = std::min(due, progress.postponed.front().until);
    if (progress.restart_at != 0) due = std::min(due, progress.restart_at);
    if (quorum_.has_members() && !progress.is_lagging) due = std::min(due, progress.lagging_at);
  }
  return due;
}

// Whether a confirm or event has waited for this mirror longer than the removal delay.
bool Replicator::is_behind(const MirrorProgress& progress, Instant now) const {
  const bool delays_confirms = !pending_confirms_.empty() &&
                               pending_confirms_.front().since + broker::timeouts::kMirrorLag_ms <= now &&
                               pending_confirms_.waits_beyond(progress.durable_batch());
  const bool delays_events = !pending_events_.empty() &&
                             pending_events_.front().since + broker::timeouts::kMirrorLag_ms <= now &&
                             progress.received_batch() < pending_events_.front().index;
  return broker::blocks_confirms(progress) && (delays_confirms || delays_events);
}

// Ends the waits that have lasted too long. An in-sync mirror is only proposed for removal: the controller may still
// make it the owner, so confirms wait for it until the removal is committed. A mirror that is neither in sync nor
// proposed cannot become the owner in good order, and is simply disconnected.
void Replicator::propose_removals(Instant now, ReplicatorEffects& effects) {
  if (removal_due_at() > now) return;
  removals_proposed_at_ = now;
  release_overdue(now - wait_limit_ms_, effects);
  for (MirrorProgress& progress : mirrors_) {
    if (quorum_.has_members() || !is_behind(progress, now)) continue;
    if (progress.in_sync)
      effects.proposals.add(broker::SetInSync{queue_.id, queue_.epoch, mirrors_version_, progress.node, false});
    else if (!progress.join_proposed)
      progress.state = MirrorProgress::State::disconnected;
  }
  // Nothing else may happen on an idle queue to release what has waited for a mirror that is disconnected now.
  release_acked(effects);
  // release_stalled() does not cover a mirror whose node follows another generation. That node processes what it is
  // sent, so it does not count as stalled, but its mirror never acks.
  while (!pending_confirms_.empty() && pending_confirms_.front().since + wait_limit_ms_ <= now &&
         pending_confirms_.waits_beyond(durable_batch()))
    effects.events.push_back(to_rejection(pending_confirms_.pop()));
}

bool Replicator::is_durable_on(NodeId node) const {
  const auto found = std::ranges::find(mirrors_, node, &MirrorProgress::node);
  return found != mirrors_.end() && found->in_sync && found->state == MirrorProgress::State::caught_up &&
         found->durable_index == batch_index_;
}

std::optional<std::uint64_t> Replicator::catch_up_progress() const {
  std::optional<std::uint64_t> sent;
  for (const MirrorProgress& progress : mirrors_) {
    const bool replicating =
        progress.state == MirrorProgress::State::catching_up || progress.state == MirrorProgress::State::finishing;
    if (replicating && is_catch_up_wanted(progress) && progress.missing_at_start != 0)
      sent = std::max(sent.value_or(0), progress.missing_sent);
  }
  return sent;
}

void Replicator::release_events(std::vector<broker::AddressedEvent>& out) {
  while (!pending_events_.empty()) out.push_back(pending_events_.pop_front().event);
  for (broker::AddressedEvent& one : events_) out.push_back(std::move(one));
  events_.clear();
}

void Replicator::release_doubtful_deliveries(std::vector<broker::AddressedEvent>& out) const {
  // Even a batch that no mirror has received may count, because the local replica can still win the next election.
  for (std::size_t at = 0; at < pending_events_.size(); ++at) {
    const PendingEvent& one = pending_events_[at];
    // A new consumer can take its deliveries only after its ConsumeOk.
    const bool is_for_consumer = std::holds_alternative<broker::Delivery>(one.event.event) ||
                                 std::holds_alternative<broker::ConsumeOk>(one.event.event);
    if (is_for_consumer && broker::is_client(one.event.to.id)) out.push_back(to_uncertain(one.event));
  }
}

void Replicator::release_all(std::vector<broker::AddressedEvent>& out) {
  release_events(out);
  while (!pending_confirms_.empty()) out.push_back(pending_confirms_.pop());
  for (broker::AddressedEvent& one : confirms_) out.push_back(std::move(one));
  confirms_.clear();
}

void Replicator::reject_pending(std::vector<broker::AddressedEvent>& out) {
  const auto reject = [&](broker::AddressedEvent one) {
    const auto* confirmed = std::get_if<broker::PublishConfirmed>(&one.event);
    if (confirmed != nullptr && broker::service_of(one.to.id) == broker::Service::resender)
      one.event = broker::ResendRequested{producer_of(confirmed->channel)};
    out.push_back(to_rejection(std::move(one)));
  };
  std::vector<broker::AddressedEvent> events;
  release_events(events);
  for (broker::AddressedEvent& one : events)
    if (!std::holds_alternative<broker::Delivery>(one.event) && !std::holds_alternative<broker::GetReply>(one.event))
      reject(std::move(one));
  while (!pending_confirms_.empty()) reject(pending_confirms_.pop());
  for (broker::AddressedEvent& one : confirms_) reject(std::move(one));
  confirms_.clear();
}

}  // namespace warren::mirror
