#include "shard/messages/message_job.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "base/text/words.hpp"
#include "broker/access/principal.hpp"
#include "broker/catalog/assignment/partitions.hpp"
#include "broker/queue/dead_letter.hpp"
#include "manage/protocol/names.hpp"

namespace warren::shard {
namespace {

using manage::JobAction;

constexpr std::uint64_t kJobBatchMax = 256;
constexpr std::size_t kJobBatchBytesMax = 1 << 20;
constexpr std::uint32_t kBatchesPerSecond = 20;  // with a rate
constexpr std::uint64_t kSelectedUnits = 100;
// A destination that changes its owner may never respond.
constexpr Instant kJobConfirmTimeout_ms = 30'000;
constexpr Instant kCongestedDelay_ms = 10;
// A waiting job looks this often for deleted queues and unreachable nodes.
constexpr Instant kJobCheck_ms = 200;

broker::ScanCursor job_start(const manage::MessageQuery& query) {
  if (query.filter.only_position == 0) return {};
  return {query.after_priority, query.after_position};
}

}  // namespace

MessageJob::MessageJob(std::uint64_t id, const broker::Queue& queue, manage::MessageQuery query, std::string user,
                       Instant now)
    : id_(id),
      queue_(queue.messages().ref()),
      query_(std::move(query)),
      user_(std::move(user)),
      scan_(std::in_place, id, queue, query_.filter, job_start(query_)),
      publisher_({static_cast<std::uint32_t>(id), 1}),
      next_batch_us_(now * 1000),
      total_(queue.stats().ready) {
  if (query_.is_dry_run) query_.rate = 0;
}

Instant MessageJob::deadline() const {
  if (!is_running()) return kNever;
  if (publisher_.unconfirmed() != 0 || is_held_) return stepped_ms_ + kJobCheck_ms;
  if (!batch_.empty() || is_cancelled_ || !error_.empty() || is_complete()) return 0;
  return scan_->is_waiting() ? stepped_ms_ + kJobCheck_ms : next_batch_us_ / 1000;
}

void MessageJob::step(const JobContext& context, WorkBudget& work) {
  const Instant now = context.now.instant_ms;
  if (!context.queues.has(queue_.id) || context.queues.queue(queue_.id).messages().ref() != queue_) {
    error_ = "the queue has a new owner";
    return scan_.reset();
  }
  if (now < deadline()) return;
  stepped_ms_ = now;
  // A copy with an unknown outcome stays unconfirmed in the batch, which ends the job.
  publisher_.take_sent_until(now - kJobConfirmTimeout_ms);
  publisher_.take_unreachable(context.catalog);
  if (publisher_.unconfirmed() != 0) return;
  const QueueGate::Verdict verdict = query_.is_dry_run ? QueueGate::Verdict::run : context.queues.admit_job(queue_.id);
  is_held_ = verdict == QueueGate::Verdict::hold;
  if (is_held_) return;
  if (verdict == QueueGate::Verdict::refuse) {
    Position& copied_end = context.queues.copied_end(queue_.id);
    for (const Selected& one : batch_) copied_end = std::max(copied_end, one.removal.position + 1);
    error_ = "a majority of the queue's replicas is unavailable, or the queue is being deleted";
    return scan_.reset();
  }
  finish_batch(context);
  scanned_ = scan_->scanned() - scan_->waiting_results();
  if (!is_permitted(context.catalog))
    error_ = fmt::format("user '{}' no longer has the required permission", access::name_in_account(user_));
  if (is_cancelled_ || !error_.empty() || is_complete()) return scan_.reset();
  if (context.is_congested && query_.action != JobAction::purge)
    next_batch_us_ = std::max(next_batch_us_, (now + kCongestedDelay_ms) * 1000);
  if (now >= next_batch_us_ / 1000) begin_batch(context, work);
}

bool MessageJob::is_permitted(const broker::Catalog& catalog) {
  using access::Permission;
  if (user_.empty() || query_.has_external_author) return true;
  const broker::QueueDefinition* queue = catalog.queue(queue_.id);
  const auto allows = [&](Permission right, std::string_view name) {
    return permissions_.is_allowed(catalog, queue->vhost, user_, right, name);
  };
  return queue == nullptr ||
         (allows(Permission::read, queue->name) &&
          (query_.action == JobAction::purge || allows(Permission::write, manage::kDefaultExchangeName)));
}

void MessageJob::begin_batch(const JobContext& context, WorkBudget& work) {
  const broker::Queue& queue = context.queues.queue(queue_.id);
  std::uint64_t most =
      query_.rate == 0 ? kJobBatchMax : std::clamp<std::uint64_t>(query_.rate / kBatchesPerSecond, 1, kJobBatchMax);
  if (query_.count != 0) most = std::min(most, query_.count - done_);
  scan_->step(queue, work, context.effects.loads);
  for (std::size_t bytes = 0; most > 0 && bytes < kJobBatchBytesMax && error_.empty(); --most) {
    std::optional<broker::FoundMessage> found = scan_->take();
    if (!found) break;
    bytes += found->message->footprint_bytes();
    work.spend(kSelectedUnits);
    // With a low rate, the scan has found the message long ago.
    if (is_ready_at(queue, found->place)) select(*std::move(found), context);
  }
  if (query_.rate == 0) return;
  next_batch_us_ = std::max(next_batch_us_, context.now.instant_ms * 1000) +
                   static_cast<std::int64_t>(batch_.size()) * 1'000'000 / query_.rate;
}

void MessageJob::select(broker::FoundMessage found, const JobContext& context) {
  const broker::Catalog& catalog = context.catalog;
  const broker::Removal removal{found.place.position, found.message->body_bytes()};
  const broker::QueueDefinition* destination = query_.destination ? catalog.queue(query_.destination) : nullptr;
  // In the destination, its time to live would begin again.
  if (query_.action != JobAction::purge && found.has_expired(context.now)) {
    ++skipped_;
    return;
  }
  if (query_.action == JobAction::redrive) {
    std::optional<broker::RedrivenMessage> redriven = broker::make_redriven(found.message);
    const broker::QueueDefinition* source = catalog.queue(queue_.id);
    if (redriven && source != nullptr) destination = catalog.find_queue(source->vhost, redriven->queue);
    if (destination == nullptr) {
      ++skipped_;
      return;
    }
    found.message = std::move(redriven->message);
  } else if (destination != nullptr && !query_.is_dry_run) {
    found.message = broker::with_new_attempts(std::move(found.message), destination->name);
  }
  if (query_.is_dry_run) {
    ++done_;
  } else if (query_.action == JobAction::purge) {
    batch_.push_back({found.place.priority, removal, {}, true});
  } else if (destination == nullptr) {
    error_ = "the destination was deleted";
  } else {
    const std::optional<broker::Slot> slot =
        destination->is_partition() ? broker::message_slot(destination->name, *found.message) : std::nullopt;
    destination = &broker::choose_partition(catalog, *destination, slot, batch_.size());
    const bool redelivered = found.redelivered || removal.position < context.queues.copied_end(queue_.id);
    const auto origin =
        catalog.has_feature(kGuardedMoves) ? broker::PublishOrigin::moved : broker::PublishOrigin::migration;
    publisher_.publish(context.publisher, *destination,
                       {broker::without_recent_deaths(std::move(found.message)), redelivered, batch_.size(), origin},
                       context.now.instant_ms, context.effects.queue_commands);
    batch_.push_back({found.place.priority, removal, destination->ref.id});
  }
}

void MessageJob::on_reply(const broker::QueueEvent& event) {
  for (const ConfirmedPublisher::EndedPublish& ended : publisher_.on_reply(event))
    batch_[ended.publish.tag].is_confirmed = ended.outcome == ConfirmedPublisher::Outcome::confirmed;
}

void MessageJob::finish_batch(const JobContext& context) {
  std::map<broker::Priority, std::vector<broker::Removal>> removals;
  Position& copied_end = context.queues.copied_end(queue_.id);
  for (const Selected& one : batch_) {
    if (!one.is_confirmed) copied_end = std::max(copied_end, one.removal.position + 1);
    const broker::QueueDefinition* destination = one.destination ? context.catalog.queue(one.destination) : nullptr;
    // A deleted queue confirms what it drops.
    if (one.destination && destination == nullptr)
      error_ = "the destination was deleted";
    else if (one.is_confirmed)
      removals[one.priority].push_back(one.removal);
    else
      error_ = fmt::format("queue '{}' did not accept a message; it may be full, or its node may be down",
                           destination->name);
  }
  for (const auto& [priority, of_priority] : removals) {
    const std::size_t removed =
        context.queues.remove_ready(queue_.id, priority, of_priority, context.now, context.effects);
    const bool were_copied = query_.action != JobAction::purge;
    if (!were_copied) context.queues.removals().record(broker::RemovalReason::purged, queue_.id, removed);
    done_ += were_copied ? of_priority.size() : removed;
    repeated_ += were_copied ? of_priority.size() - removed : 0;
  }
  batch_.clear();
}

std::string_view MessageJob::state() const {
  if (is_running()) return "running";
  if (!error_.empty()) return "failed";
  return is_cancelled_ ? "cancelled" : "finished";
}

JsonMap MessageJob::cells(std::string_view queue_name) const {
  constexpr std::pair<const char*, const char*> kWords[] = {
      {"move", "moved"}, {"redrive", "redriven"}, {"purge", "purged"}};
  const auto [action, result] = kWords[static_cast<std::size_t>(query_.action)];
  std::string text = fmt::format("{}: {} {}{}; {} of {} examined", state(), counted(done_, "message"),
                                 query_.is_dry_run ? "would be " : "", result, scanned_, total_);
  if (skipped_ != 0)
    text += fmt::format("; {} skipped, because they have expired or were not dead-lettered from an existing queue",
                        skipped_);
  if (repeated_ != 0)
    text += fmt::format("; {} were also consumed or dropped from this queue in the meantime", repeated_);
  if (!error_.empty()) text += fmt::format("; {}; the remaining messages stay in their queue", error_);
  return {{"queue", queue_name},
          {"id", shown_id()},
          {"action", action},
          {"dry_run", query_.is_dry_run},
          {"state", state()},
          {"total", total_},
          {"scanned", scanned_},
          {"done", done_},
          {"skipped", skipped_},
          {"message", text},
          {"user", access::name_in_account(user_)}};
}

}  // namespace warren::shard
