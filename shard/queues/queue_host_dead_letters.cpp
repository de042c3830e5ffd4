// Passes the dead messages of the queues to the DeadLetterPublisher, at the pace of the DeadLetterLines.
#include <algorithm>
#include <utility>
#include <variant>

#include "shard/queues/queue_host.hpp"

namespace warren::shard {
namespace {

// See DeadLetterLines::is_overflowing(). The limit is this, or that of unacked messages if it is higher.
constexpr std::size_t kRepeatedDeadBytesMin = 8 << 20;

}  // namespace

void QueueHost::publish_dead_letter(const broker::Delivery& dead, const Now& now, Rng& rng, HostEffects effects) {
  const QueueId source = dead.queue.id;
  // A message that its queue keeps would end with that queue.
  if (dead_letter_lines_.may_pass(source, *dead.message) || deletions_.contains(source))
    publish_now(dead, now, rng, effects);
  else
    dead_letter_lines_.add(dead);
}

void QueueHost::publish_dead_letters(const Now& now, Rng& rng, const HostEffects& effects) {
  for (broker::DeadLetter& letter : std::exchange(at_most_once_dead_letters_, {})) {
    const QueueId source = letter.queue;
    const LocalQueue* hosted = find(source);
    if (hosted == nullptr || hosted->dead_letters == nullptr) {
      removals_.record(removal_reason(letter.reason), source);
      continue;
    }
    const bool may_pass = dead_letter_lines_.may_pass(source, *letter.message);
    DeadLetterLines::Released released{std::move(letter), hosted->dead_letters};
    if (may_pass)
      publish_now(std::move(released), now, rng, effects);
    else
      dead_letter_lines_.add(std::move(released));
  }
  for (const QueueId source : std::exchange(ending_sources_, {}))
    while (const auto dead = dead_letter_lines_.take_first_of(source)) publish_now(*dead, now, rng, effects);
  while (const auto dead = dead_letter_lines_.take_next()) {
    publish_now(*dead, now, rng, effects);
    const QueueId source = DeadLetterLines::source_of(*dead);
    if (!dead_letter_lines_.has_line(source)) may_need_chunks_.push_back(source);
  }
}

void QueueHost::publish_now(const DeadLetterLines::Dead& dead, const Now& now, Rng& rng, const HostEffects& effects) {
  const ServedQueue served(catalog_, DeadLetterLines::source_of(dead));
  const std::size_t before = effects.queue_commands.size();
  DeadLetterEffects out{.queue_commands = effects.queue_commands, .history = effects.history};
  if (const auto* released = std::get_if<DeadLetterLines::Released>(&dead)) {
    out.is_overflowing = dead_letter_lines_.is_overflowing(released->source->vhost,
                                                           std::max(kRepeatedDeadBytesMin, storage_.unacked_bytes));
    dead_letter_publisher_.publish_at_most_once(released->letter, *released->source, now, rng, out);
    return dead_letter_lines_.pay(released->letter.message, effects.queue_commands.size() - before);
  }
  const auto& kept = std::get<broker::Delivery>(dead);
  const LocalQueue* hosted = find(kept.queue.id);
  // A queue that has a new owner or a new epoch sends it again.
  if (hosted == nullptr || hosted->ref != kept.queue) return;
  const broker::DeadLetterTarget* target = hosted->dead_letters == nullptr ? nullptr : &hosted->dead_letters->target;
  dead_letter_publisher_.publish_at_least_once(kept, target, now, rng, out);
  dead_letter_lines_.pay(kept.message, effects.queue_commands.size() - before);
}

}  // namespace warren::shard
