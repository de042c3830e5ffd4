#include "tests/mirror/pair.hpp"

#include <doctest/doctest.h>

#include <utility>

namespace warren::mirror::testing {

using broker::testing::kChannel;
using broker::testing::kConsumerSession;
using broker::testing::kPublisherSession;

namespace {

broker::QueueSettings durable_queue() {
  broker::QueueSettings settings;
  settings.durable = true;
  settings.max_priority = 3;
  return settings;
}

void begin_records(broker::WalRecordWriter& writer) {
  ByteBuffer buffer;
  buffer.extend(64);
  buffer.clear();
  writer.begin(std::move(buffer));
}

}  // namespace

MirroredQueue::MirroredQueue(bool in_set, bool may_fill)
    : settings(durable_queue()),
      queue({QueueId(7), Epoch(1)}, settings, now),
      replicator({QueueId(7), Epoch(1)}, replication_id),
      mirror(std::make_unique<Mirror>(QueueRef{QueueId(7), Epoch(1)}, 4, true)) {
  definition.ref = {QueueId(7), Epoch(1)};
  definition.owner = kOwner;
  definition.mirrors = {kMirror};
  definition.mirrors_version = 1;
  if (in_set) definition.in_sync = {kMirror};
  begin_records(wal_);
  begin_records(mirror_wal);
  replicator.set_mirrors(definition, may_fill);
  queue.set_mirrored(true);
  end_batch();
}

void MirroredQueue::run(broker::QueueCommand command) {
  broker::QueueEffects effects{replicator.events(),   rejected_publishes_, deletions_,           wal_,
                               replicator.confirms(), erased_chunks_,      &replicator.records()};
  broker::testing::step_one(queue, std::move(command), now, effects);
  queue.end_batch(now, effects);
  end_batch();
}

void MirroredQueue::end_batch() {
  replicator.end_batch(queue.messages(), next_write_++, durable_write_, now, effects());
  replicator.check_invariants(&definition);
  if (verification != nullptr)
    verification->run(queue.messages(), &replicator, now.instant_ms, outbound_replication_, loads_);
  for (const broker::ChunkKey& key : std::exchange(erased_chunks_, {})) store_.erase(key);
  collect_messages();
  for (broker::AddressedEvent& one : events)
    if (const auto* answer = std::get_if<broker::GetReply>(&one.event); answer != nullptr && answer->message) {
      unacked_.push_back(answer->position);
      was_redelivered = answer->redelivered;
    }
  std::erase_if(events, [](const auto& one) { return std::holds_alternative<broker::GetReply>(one.event); });
}

void MirroredQueue::collect_messages() {
  for (OutboundReplication& message : std::exchange(outbound_replication_, {}))
    to_mirror.push_back(std::move(message.message));
  read_chunks();
}

void MirroredQueue::read_chunks() {
  while (!loads_.empty())
    for (const broker::ChunkRequest& load : std::exchange(loads_, {})) {
      const auto found = store_.find({load.queue.id, load.priority, load.first});
      const auto messages = found == store_.end() ? std::vector<broker::StoredMessage>() : found->second;
      if (load.is<broker::ForDigest>()) {
        verification->on_chunk_loaded(load, messages, queue.messages());
        end_batch();
        continue;
      }
      REQUIRE(std::get<broker::ForCatchUp>(load.purpose).mirror == kMirror);
      if (replicator.on_chunk_loaded(load, messages, queue.messages())) end_batch();
    }
}

void MirroredQueue::publish(std::string_view key, std::uint64_t sequence, bool persistent, std::uint8_t priority) {
  broker::MessageTraits traits;
  traits.persistent = persistent;
  traits.priority = priority;
  run(broker::Enqueue{broker::testing::message(key, 10, traits), kPublisherSession, kChannel, sequence});
}

void MirroredQueue::get(bool acks) {
  run(broker::Get{kConsumerSession, kChannel, false});
  if (!acks || unacked_.empty()) return;
  const Position position = unacked_.back();
  unacked_.pop_back();
  run(broker::Ack{kConsumerSession, kChannel, position, position, broker::AckOutcome::acked});
}

void MirroredQueue::ack_all() {
  unacked_.clear();
  run(broker::Ack{kConsumerSession, kChannel, 1, ~Position{0}, broker::AckOutcome::acked});
}

std::vector<std::uint64_t> MirroredQueue::take_confirmed() {
  std::vector<std::uint64_t> sequences;
  for (const broker::AddressedEvent& one : std::exchange(events, {}))
    if (const auto* confirmed = std::get_if<broker::PublishConfirmed>(&one.event))
      for (std::uint64_t at = confirmed->first; at <= confirmed->last; ++at) sequences.push_back(at);
  return sequences;
}

bool MirroredQueue::deliver_to_mirror() {
  if (to_mirror.empty()) return false;
  const ReplicationMessage one = std::move(to_mirror.front());
  to_mirror.pop_front();
  std::vector<ReplicationMessage> answers;
  std::vector<broker::ChunkKey> erased;
  MirrorEffects out{mirror_wal, 1, answers, erased};
  if (const auto* begun = std::get_if<StartReplication>(&one.content)) mirror->on(*begun, out);
  if (const auto* batch = std::get_if<ReplicationBatch>(&one.content)) mirror->on(*batch, now, out);
  on_verification_message(one, answers);
  mirror->ack(1, answers);
  mirror->check_invariants();
  for (ReplicationMessage& answer : answers) to_owner.push_back(std::move(answer));
  for (const broker::ChunkKey& key : erased) mirror_store_.erase(key);
  return true;
}

void MirroredQueue::on_verification_message(const ReplicationMessage& message,
                                            std::vector<ReplicationMessage>& answers) {
  if (const auto* request = std::get_if<PositionsRequest>(&message.content))
    report_positions(*request, *mirror, answers);
  const auto* wanted = std::get_if<DigestRequest>(&message.content);
  if (wanted == nullptr) return;
  DigestScan scan = start_digest(*wanted, *mirror);
  std::vector<broker::ChunkRequest> loads;
  while (!continue_digest(scan, *mirror, loads, answers)) {
    REQUIRE(loads.size() == 1);
    REQUIRE(loads.front().is<broker::ForDigest>());
    const auto found = mirror_store_.find({QueueId(7), loads.front().priority, loads.front().first});
    REQUIRE(found != mirror_store_.end());
    CHECK(scan.on_chunk_loaded(loads.front(), found->second, mirror->chunks()));
    loads.clear();
  }
}

void MirroredQueue::start_verification(Instant within_ms) {
  verification =
      std::make_unique<Verification>(queue.messages().ref(), ++last_verification_id_, now.instant_ms + within_ms);
}

const Verification& MirroredQueue::verify() {
  start_verification();
  end_batch();
  while (!verification->is_finished() && (deliver_to_mirror() || deliver_to_owner() || verification->deadline() == 0))
    if (verification->deadline() == 0) end_batch();
  REQUIRE(verification->is_finished());
  return *verification;
}

bool MirroredQueue::deliver_to_owner() {
  if (to_owner.empty()) return false;
  ReplicationMessage one = std::move(to_owner.front());
  to_owner.pop_front();
  bool more = false;
  if (auto* positions_part = std::get_if<MirrorPositions>(&one.content))
    more = replicator.on(kMirror, *positions_part, queue.messages());
  if (const auto* ack = std::get_if<ReplicationAck>(&one.content)) more = replicator.on(kMirror, *ack);
  if (const auto* gap = std::get_if<ReplicationGap>(&one.content)) more = replicator.on(kMirror, *gap, now.instant_ms);
  if (verification != nullptr) {
    if (const auto* positions = std::get_if<PositionsResponse>(&one.content)) verification->on(kMirror, *positions);
    if (auto* digests = std::get_if<DigestResponse>(&one.content)) verification->on(kMirror, *digests);
    more = true;
  }
  if (more) end_batch();
  return true;
}

void MirroredQueue::deliver_all() {
  while (deliver_to_mirror() || deliver_to_owner()) {}
}

void MirroredQueue::drop_messages() {
  to_mirror.clear();
  to_owner.clear();
  replicator.on_peer_reset(kMirror);
  end_batch();
}

void MirroredQueue::page_out_owner() {
  std::vector<broker::ChunkWrite> writes;
  queue.messages().page_out(200, 100, now, writes);
  for (broker::ChunkWrite& write : writes) store_[write.key] = write.messages;
  for (const broker::ChunkWrite& write : writes) queue.messages().on_chunk_written(write.key.priority, write.key.first);
}

void MirroredQueue::page_out_mirror() {
  std::vector<broker::ChunkWrite> writes;
  mirror->page_out(200, 100, now, writes);
  for (broker::ChunkWrite& write : writes) mirror_store_[write.key] = write.messages;
  for (const broker::ChunkWrite& write : writes) mirror->on_chunk_written(write.key.priority, write.key.first);
}

void MirroredQueue::set_in_sync(bool in_sync) {
  definition.in_sync.clear();
  if (in_sync) definition.in_sync.push_back(kMirror);
  ++definition.mirrors_version;
  replicator.set_mirrors(definition, true);
  end_batch();
}

std::vector<std::string> MirroredQueue::promote() {
  broker::testing::QueueFixture next(settings, Epoch(2));
  next.queue.messages().load(mirror->take_contents());
  std::vector<std::string> keys;
  while (next.queue.stats().ready > 0) {
    next.run(broker::Get{kConsumerSession, kChannel, true});
    std::vector<broker::ChunkRequest> loads;
    next.queue.take_chunk_requests(1, loads, true);
    for (const broker::ChunkRequest& load : loads) {
      const auto found = mirror_store_.find({load.queue.id, load.priority, load.first});
      REQUIRE(found != mirror_store_.end());
      CHECK(next.queue.on_chunk_loaded(load.priority, load.first, found->second, now, next.effects) == 0);
    }
    for (const broker::GetReply& answer : next.take_events<broker::GetReply>())
      if (answer.message) keys.emplace_back(answer.message->routing_key());
  }
  return keys;
}

}  // namespace warren::mirror::testing
