#include "tests/broker/queue/model/random_queue.hpp"

#include <iterator>
#include <optional>
#include <utility>

#include "broker/queue/browse/message_scan.hpp"
#include "tests/broker/queue/queue_fixture.hpp"

namespace warren::broker::testing {
namespace {

SessionRef session(std::uint64_t number) { return {SessionId(number + 1), NodeId(1), 0}; }
ChannelRef channel(std::uint64_t number) { return {1, static_cast<ChannelNumber>(number + 1)}; }

QueueSettings random_settings(Rng& rng, QueueStorageMode kind) {
  QueueSettings settings;
  if (rng.one_in(4)) settings.message_ttl_ms = static_cast<std::int64_t>(rng.below(4)) * 10;
  if (rng.one_in(6)) settings.expires_ms = 1 + static_cast<std::int64_t>(rng.below(60));
  if (rng.one_in(4)) settings.max_length = static_cast<std::int64_t>(rng.below(6));
  if (rng.one_in(6)) settings.max_length_bytes = static_cast<std::int64_t>(rng.below(400));
  if (rng.one_in(4)) settings.max_priority = static_cast<std::uint8_t>(rng.below(4));
  if (rng.one_in(2)) settings.dead_letter = DeadLetterTarget{"dlx", {}};
  settings.overflow = static_cast<Overflow>(rng.below(3));
  settings.single_active_consumer = rng.one_in(5);
  settings.auto_delete = rng.one_in(8);
  if (kind == QueueStorageMode::in_memory) return settings;
  // Paged-out messages expire or are dropped only after they are loaded, which the model cannot predict.
  settings.message_ttl_ms = settings.max_length = settings.max_length_bytes = std::nullopt;
  settings.overflow = Overflow::drop_head;
  settings.durable = kind == QueueStorageMode::durable;
  settings.dead_letters_at_most_once = settings.durable && rng.one_in(3);
  return settings;
}

}  // namespace

RandomQueueRun::RandomQueueRun(std::uint64_t seed, QueueStorageMode kind)
    : rng_(seed),
      storage_mode_(kind),
      settings_(random_settings(rng_, kind)),
      queue_({QueueId(1), Epoch(1)}, settings_, Now{}),
      model_(settings_, 0),
      disk_(queue_, rng_) {}

std::string RandomQueueRun::run(int steps) {
  for (int step = 0; step < steps; ++step)
    if (std::string wrong = this->step(); !wrong.empty()) return wrong + " at step " + std::to_string(step);
  return "";
}

std::string RandomQueueRun::step() {
  model_.allow_delays(storage_mode_ != QueueStorageMode::in_memory);
  batch_ended_ = rng_.one_in(4);
  std::string wrong = batch_ended_ ? end_batch() : rng_.one_in(25) ? scan_and_remove() : run_command();
  for (std::uint64_t moves = rng_.below(3); moves > 0 && wrong.empty(); --moves) wrong = move_dead_message();
  if (wrong.empty() && storage_mode_ != QueueStorageMode::in_memory)
    wrong = rng_.one_in(10) ? finish_disk_work() : step_disk();
  if (wrong.empty()) wrong = model_.compare(queue_);
  if (wrong.empty() && deletions_.size() != model_.deletion_requests())
    wrong = "the queue and the model differ in DeletionRequest effects";
  return wrong;
}

std::string RandomQueueRun::run_command() {
  QueueCommand command = random_command();
  const QueueCommand copy = command;
  events_.clear();
  step_one(queue_, std::move(command), now_, effects_);
  return model_.check_command(copy, now_.instant_ms, events_, rejected_publishes_);
}

// Acts as the dead-letter service, with one target.
std::string RandomQueueRun::move_dead_message() {
  constexpr QueueId kTarget{2};
  DeadMessages* dead = queue_.dead_messages();
  if (dead == nullptr) return "";
  const std::optional<QueueId> list = rng_.one_in(3) ? std::optional(kTarget) : std::nullopt;
  if (list ? dead->parked_for(kTarget) == 0 : !dead->can_take_waiting()) return "";
  const DeadMessages::Next next = dead->next(list);
  if (next.is_paged_out) return "";
  if (!next.message) return "a dead message is gone";
  const DeadMessage taken = dead->take(list);
  if (rng_.one_in(3)) {
    list ? dead->park_first(taken, kTarget) : dead->park(taken, kTarget);
  } else {
    dead->end_claim(taken.position, DeadMessages::Outcome::confirmed);
    model_.finish_dead(taken.position);
  }
  return model_.check_dead(taken, *next.message, !list);
}

std::string RandomQueueRun::scan_and_remove() {
  const auto priority = static_cast<Priority>(rng_.below(queue_.messages().levels()));
  std::vector<Removal> removals;
  auto expected = model_.ready().begin();
  MessageScan scan(1, queue_, {});
  while (!scan.is_finished()) {
    WorkBudget work;
    work.refill(1 + static_cast<std::int64_t>(rng_.below(100)));
    std::vector<ChunkRequest> loads;
    scan.step(queue_, work, loads);
    for (const ChunkRequest& load : loads) scan.on_chunk_loaded(queue_, load, disk_.read_chunk(load));
    while (const std::optional<FoundMessage> found = scan.take()) {
      const auto [at, position] = found->place;
      if (expected == model_.ready().end() || (expected++)->first != QueueModel::ReadyKey(-at, position))
        return "a scan finds another message";
      if (!is_ready_at(queue_, found->place)) return "a found message is not ready";
      if (at == priority && rng_.one_in(3)) removals.push_back({position, found->message->body_bytes()});
    }
  }
  if (expected != model_.ready().end() || scan.scanned() != model_.ready().size()) return "a scan misses messages";
  const std::size_t ready = removals.size();
  for (const auto& [position, unacked] : model_.unacked()) removals.push_back({position, 1});  // must stay
  std::ranges::sort(removals, {}, &Removal::position);
  events_.clear();
  if (queue_.remove_ready(priority, removals, now_, effects_) != ready) return "another number of messages is removed";
  for (const Removal& removal : removals)
    if (is_ready_at(queue_, {priority, removal.position})) return "a removed message is ready";
  return model_.check_removed(priority, removals, now_.instant_ms, events_, rejected_publishes_);
}

// Ends the batch, and sometimes lets time pass.
std::string RandomQueueRun::end_batch() {
  events_.clear();
  queue_.end_batch(now_, effects_);
  std::string wrong = model_.check_end_of_batch(now_.instant_ms, events_, rejected_publishes_);
  if (wrong.empty()) wrong = model_.check_durable_events(events_when_durable_);
  events_when_durable_.clear();
  disk_.write_batch(wal_, erased_chunks_);
  if (!wrong.empty() || rng_.one_in(2)) return wrong;
  now_.instant_ms += static_cast<Instant>(rng_.below(15));
  if (queue_.next_deadline() > now_.instant_ms) return "";
  events_.clear();
  queue_.tick(now_, effects_);
  wrong = model_.check_tick(now_.instant_ms, events_, rejected_publishes_);
  if (wrong.empty()) queue_.end_batch(now_, effects_);
  disk_.write_batch(wal_, erased_chunks_);
  return wrong;
}

std::string RandomQueueRun::step_disk() {
  // Jobs begin after the end of a batch. Nothing is loaded in the same step: that could remove messages that the job
  // writes and no later step sees.
  if (batch_ended_ && rng_.one_in(2)) {
    disk_.start_job(now_);
    return "";
  }
  switch (rng_.below(6)) {
    case 1: disk_.finish_job(); break;
    case 2: disk_.request_chunks(); break;
    case 3: return load_chunk();
    default: break;
  }
  return "";
}

std::string RandomQueueRun::load_chunk() {
  const std::optional<ChunkRequest> load = disk_.take_request();
  if (!load) return "";
  batch_ended_ = false;
  events_.clear();
  const std::uint32_t lost =
      queue_.on_chunk_loaded(load->priority, load->first, disk_.read_chunk(*load), now_, effects_);
  if (lost != 0) return "messages are lost";
  return model_.check_loaded(now_.instant_ms, events_, rejected_publishes_);
}

std::string RandomQueueRun::finish_disk_work() {
  for (disk_.finish_job(), disk_.request_chunks(); disk_.has_requests(); disk_.request_chunks())
    if (std::string wrong = load_chunk(); !wrong.empty()) return wrong;
  // Gets that wait for an empty queue get their reply at the end of the batch.
  std::string wrong = end_batch();
  batch_ended_ = true;
  model_.allow_delays(false);
  if (disk_.request_chunks(); disk_.has_requests()) model_.allow_delays(true);
  return wrong;
}

QueueCommand RandomQueueRun::random_command() {
  const std::uint64_t die = rng_.below(100);
  if (die < 40) return random_enqueue();
  if (die < 48) return random_consume();
  if (die < 52) return random_cancel();
  if (die < 60) return Get{session(rng_.below(2)), channel(rng_.below(2)), rng_.one_in(2)};
  if (die < 80) return random_ack();
  if (die < 88) return WindowUpdate{random_handle(), static_cast<std::int64_t>(rng_.below(200'000))};
  if (die < 93)
    return Pause{random_handle(), rng_.one_in(2), rng_.one_in(2) ? 0 : 1 + static_cast<std::uint32_t>(rng_.below(3))};
  if (die < 96) return Inspect{session(0), channel(0), rng_.one_in(2)};
  if (die < 98 && (storage_mode_ == QueueStorageMode::in_memory || rng_.one_in(4)))
    return Purge{session(0), channel(0)};
  return Delete{session(0), channel(0), !rng_.one_in(40), !rng_.one_in(20)};
}

Enqueue RandomQueueRun::random_enqueue() {
  static constexpr std::array<std::size_t, 4> kSizes = {0, 10, 100, 150'000};
  MessageTraits traits;
  // Paged-out heads expire late, which the model cannot predict.
  if (rng_.one_in(5) && storage_mode_ == QueueStorageMode::in_memory)
    traits.expiration_ms = static_cast<std::int64_t>(rng_.below(3)) * 7;
  traits.priority = static_cast<std::uint8_t>(rng_.below(5));
  traits.persistent = storage_mode_ == QueueStorageMode::durable && !rng_.one_in(4);
  const std::string key = std::to_string(++last_message_);
  const std::string body(kSizes[rng_.below(kSizes.size())], 'x');
  MessageBuilder draft("", key, std::string_view("\0\0", 2), body.size(), traits);
  draft.append(body);
  const std::uint64_t publisher = rng_.below(3);
  if (rng_.one_in(4)) return {draft.finish(), session(publisher), channel(0), 0};
  sequences_[publisher] += rng_.one_in(6) ? 2 : 1;
  return {draft.finish(), session(publisher), channel(0), sequences_[publisher]};
}

Consume RandomQueueRun::random_consume() {
  const auto priority = static_cast<std::int32_t>(rng_.below(3)) - 1;
  return {session(rng_.below(2)),
          channel(rng_.below(2)),
          ConsumerId(++last_consumer_),
          "",
          {},
          priority,
          static_cast<std::uint16_t>(rng_.below(4)),
          rng_.one_in(3),
          rng_.one_in(12),
          rng_.one_in(6)};
}

Cancel RandomQueueRun::random_cancel() {
  if (model_.consumers().empty()) return {session(0), channel(0), ConsumerId(9999), random_handle()};
  auto at = model_.consumers().begin();
  std::advance(at, rng_.below(model_.consumers().size()));
  const Consume& consume = at->second.consume;
  return {consume.session, consume.channel, consume.consumer, rng_.one_in(4) ? ConsumerHandle{} : at->second.handle};
}

Ack RandomQueueRun::random_ack() {
  static constexpr std::array kOutcomes = {AckOutcome::acked, AckOutcome::acked, AckOutcome::requeued,
                                           AckOutcome::rejected, AckOutcome::undelivered};
  Ack ack{session(rng_.below(2)), channel(rng_.below(2)), rng_.below(80), 0, kOutcomes[rng_.below(5)]};
  if (!model_.unacked().empty() && !rng_.one_in(4)) {
    auto at = model_.unacked().begin();
    std::advance(at, rng_.below(model_.unacked().size()));
    ack.first = at->first;
    ack.session = at->second.session;
    ack.channel = at->second.channel;
  }
  if (ack.session.id == kDeadLetterSession) ack.outcome = AckOutcome::acked;
  ack.last = ack.first + (rng_.one_in(2) ? 0 : rng_.one_in(4) ? 1'000'000'000 : rng_.below(40));
  return ack;
}

// Returns mostly the handle of an existing consumer.
ConsumerHandle RandomQueueRun::random_handle() {
  if (model_.consumers().empty() || rng_.one_in(10)) return ConsumerHandle(rng_.below(3));
  auto at = model_.consumers().begin();
  std::advance(at, rng_.below(model_.consumers().size()));
  return at->second.handle;
}

}  // namespace warren::broker::testing
