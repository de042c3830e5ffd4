#include "tests/sim/cluster/swarm/balance.hpp"

#include <algorithm>
#include <map>
#include <set>

namespace warren::sim::multi_node::swarm {
namespace {

using broker::RemovalReason;
using enum RemovalReason;

// A set of the ways in which a message may have left a queue: a bit for each RemovalReason, and the two below.
using Fates = std::uint32_t;
constexpr Fates fate(RemovalReason reason) { return Fates{1} << static_cast<unsigned>(reason); }
// A queue keeps its dead letter.
constexpr Fates kHeld = Fates{1} << broker::kRemovalReasons;
// No counter need have it: it is acked, or it has ended with a process, or the History cannot follow it.
constexpr Fates kUncounted = kHeld << 1;

constexpr Fates when(bool is_true, Fates fates) { return is_true ? fates : 0; }

std::string describe(Fates fates) {
  std::string text = (fates & kHeld) != 0 ? " held" : "";
  for (std::size_t reason = 0; reason < broker::kRemovalReasons; ++reason)
    if ((fates >> reason & 1) != 0) text += fmt::format(" {}", name_of(static_cast<RemovalReason>(reason)));
  return text;
}

std::string describe(const broker::RemovalCounts& removed) {
  std::string text;
  for (std::size_t index = 0; index < broker::kRemovalReasons; ++index)
    if (const auto reason = static_cast<RemovalReason>(index); removed[reason] != 0)
      text += fmt::format(" {}={}", name_of(reason), removed[reason]);
  return text;
}

const std::string* text_argument(const QueueHistory& queue, std::string_view name) {
  const amqp::Value* value = queue.declaration.arguments.find(name);
  return value == nullptr ? nullptr : value->text();
}

class Balance {
 public:
  explicit Balance(const History& history) : history_(history) {
    for (const QueueHistory& queue : history.queues) rules_.push_back(history.rules_of(queue));
  }

  // Returns the queues that must have got an accepted message.
  std::set<std::size_t> queues_of(const MessageHistory& message) const {
    if (!message.exchange) return {message.queue};
    std::set<std::size_t> queues;
    if (!history_.has_forked) follow_bindings(message, *message.exchange, queues);
    for (const BoundQueue& bound : message.bound_queues) queues.insert(bound.queue);
    return queues;
  }

  // Returns what may have become of a message in this queue. None: it is lost.
  Fates fates_in(const MessageHistory& message, std::size_t number) const {
    const QueueHistory& queue = history_.queues[number];
    const Rules& rules = rules_[number];
    const auto found = message.receipts.find(number);
    const Receipt receipt = found == message.receipts.end() ? Receipt{} : found->second;
    // A delivery without acks is lost with its connection.
    if (receipt.is_acked || queue.allows_no_ack || may_end_with_node(message, queue, rules)) return kUncounted;
    if (message.exchange && queue.may_stay_full && history_.has_waiting_delayed) return kUncounted;
    const auto index = static_cast<std::size_t>(&message - history_.messages.data());
    if (queue.may_stay_full && history_.still_divergent.contains({queue.declaration.name, index})) return kUncounted;
    const Fates deaths = when(rules.has_ttl || (message.has_ttl && !queue.is_stream()), fate(expired)) |
                         when(rules.drops_head, fate(length_limit)) |
                         when(rules.has_delivery_limit, fate(delivery_limit)) |
                         when(receipt.is_rejected, fate(rejected));
    const bool may_be_purged = queue.open_purges != 0 || queue.last_purge_answered >= message.published_at;
    return when(may_be_purged, fate(purged)) | when(rules.has_retention, fate(retention)) |
           fates_by_deletion(message, queue) | (deaths == 0 ? 0 : fates_after_death(message, number, deaths));
  }

  // Returns the reasons that were true for any message.
  Fates true_reasons() const {
    const bool has_delays = std::ranges::any_of(history_.exchanges, &ExchangeHistory::is_delayed);
    Fates fates =
        when(has_delays, fate(delayed_unroutable) | fate(queue_deleted) | fate(queue_gone)) |
        when(history_.has_forked, fate(queue_deleted) | fate(queue_gone)) |
        when(history_.last_node_removal != kNotYet, fate(queue_deleted) | fate(queue_gone) | fate(unsynced_promotion));
    // The clients use confirms or transactions, but a new binding gets the history of its exchange without either.
    fates |= when(std::ranges::any_of(history_.exchanges, &ExchangeHistory::keeps_history), fate(queue_unavailable));
    for (const MessageHistory& message : history_.messages) {
      fates |= when(message.has_ttl, fate(expired));
      // If a channel ends during its commit, or before a route is final, the shard does the rest without confirms.
      fates |= when(message.state == PublishState::sent, fate(queue_unavailable));
      // A message that is routed again after its answer goes to the additional queues without confirms.
      fates |= when(message.may_be_answered_early, fate(queue_unavailable));
      for (const auto& [queue, receipt] : message.receipts) fates |= when(receipt.is_rejected, fate(rejected));
    }
    for (std::size_t number = 0; number < history_.queues.size(); ++number) {
      const QueueHistory& queue = history_.queues[number];
      const Rules& rules = rules_[number];
      const bool has_dead_letters = rules.has_dead_letter_policy || text_argument(queue, "x-dead-letter-exchange");
      fates |= when(rules.has_ttl, fate(expired)) | when(rules.drops_head, fate(length_limit)) |
               when(rules.has_delivery_limit, fate(delivery_limit)) | when(rules.has_retention, fate(retention)) |
               when(queue.open_purges != 0 || queue.last_purge_answered != kNotYet, fate(purged)) |
               when(rules.promotes_any_mirror, fate(unsynced_promotion)) |
               when(has_dead_letters,
                    fate(dead_letter_unroutable) | fate(dead_letter_cycle) | fate(dead_letter_unconfirmed));
      if (history_.has_forked)
        fates |= when(rules.least_expires_ms < kUnreached, fate(queue_expired)) |
                 when(!queue.declaration.survives_restart(), fate(divergent_discarded)) |
                 when(queue.declaration.auto_delete || !queue.declaration.survives_restart(), fate(queue_auto_deleted));
      for (const QueueLife& life : queue.lives) fates |= counted_reasons(queue, life.causes);
    }
    return fates;
  }

 private:
  Fates counted_reasons(const QueueHistory& queue, const DeletionCauses& causes) const {
    // Only the process that proposes a deletion knows its cause. A former owner, or a later process, counts a plain
    // one.
    const bool may_lack_cause = queue.last_owner_change != kNotYet || history_.last_process_end != kNotYet;
    // The controller deletes an exclusive queue without asking it. The queue may expire before its shard learns of
    // that.
    const bool may_expire_first =
        queue.declaration.exclusive() && causes.last_client && history_.rules_of(queue).least_expires_ms < kUnreached;
    return when(causes.any() && may_lack_cause, fate(queue_deleted)) | when(causes.any(), fate(queue_gone)) |
           when(causes.request, fate(queue_deleted)) | when(causes.expiry || may_expire_first, fate(queue_expired)) |
           when(causes.last_client, fate(queue_auto_deleted)) |
           when(causes.node_ended, fate(queue_deleted) | fate(queue_auto_deleted));
  }

  // Follows only the bindings that have existed from the publish to the end of the run.
  void follow_bindings(const MessageHistory& message, std::size_t number, std::set<std::size_t>& queues) const {
    const ExchangeHistory& exchange = history_.exchanges[number];
    if (exchange.is_gone || exchange.kind.routing == Routing::unknown) return;
    // The only member of a delayed exchange may have been removed.
    if (exchange.is_delayed() && history_.last_node_removal != kNotYet) return;
    const auto bindings = std::ranges::count(history_.bindings, number, &BindingHistory::source);
    if (exchange.kind.routing == Routing::one && bindings != 1) return;
    for (const BindingHistory& binding : history_.bindings) {
      if (binding.source != number || binding.may_be_removed) continue;
      if (!binding.revision || *binding.revision > message.revision) continue;
      if (binding.kind == broker::DestinationKind::exchange) {
        follow_bindings(message, binding.destination, queues);
        continue;
      }
      // A node that has not applied a deletion yet confirms a binding to the deleted queue, if it has that one already.
      const std::vector<QueueLife>& lives = history_.queues[binding.destination].lives;
      const auto ends_binding = [&](const QueueLife& life) { return life.deleted_at >= binding.requested_at; };
      const auto has_binding = [&](const QueueLife& life) {
        return life.deleted_at == kNotYet && life.created_at <= *binding.revision;
      };
      if (std::ranges::none_of(lives, ends_binding) && std::ranges::any_of(lives, has_binding))
        queues.insert(binding.destination);
    }
  }

  bool is_stored(const MessageHistory& message, const QueueHistory& queue) const {
    const bool stores_all = queue.declaration.has_members() && !queue.may_be_converted;
    return queue.declaration.survives_restart() && (message.is_persistent || stores_all);
  }

  bool may_end_with_node(const MessageHistory& message, const QueueHistory& queue, const Rules& rules) const {
    if (history_.has_forked) {
      const auto is_removed = [&](NodeId node) { return history_.removed_nodes.contains(node); };
      return !is_stored(message, queue) || rules.promotes_any_mirror ||
             std::ranges::any_of(queue.holders, is_removed) || queue.last_replica_replaced >= message.published_at;
    }
    return (!is_stored(message, queue) && history_.last_process_end >= message.published_at) ||
           (rules.promotes_any_mirror && queue.last_owner_change != kNotYet) || queue.last_owner_removal != kNotYet;
  }

  // Whether the deletion may have taken the message. It cannot take one that is on another side of a split.
  bool may_take(const Deletion& deletion, const MessageHistory& message) const {
    const auto discarded_at = [&](std::uint64_t generation) {
      const auto found = history_.discarded_at.find(generation);
      return found == history_.discarded_at.end() ? std::nullopt : std::optional(found->second);
    };
    const auto number = static_cast<std::size_t>(&message - history_.messages.data());
    // A side whose node has lost power may never have stored its generation.
    for (const auto& [side, messages] : deletion.held_elsewhere)
      if (messages.contains(number) && (discarded_at(side) || side == history_.last_generation)) return false;
    const std::uint64_t own = deletion.lineage.empty() ? 0 : deletion.lineage.back();
    const bool was_known = std::ranges::count(message.known_queues, deletion.id) != 0;
    if (deletion.at < message.published_at) return was_known && message.generation == own;
    if (message.generation == 0 || std::ranges::count(deletion.lineage, message.generation) != 0) return true;
    // It was published on another side, and may have been republished since.
    return discarded_at(message.generation).value_or(0) <= deletion.at;
  }

  Fates fates_by_deletion(const MessageHistory& message, const QueueHistory& queue) const {
    if (history_.has_forked)
      return when(std::ranges::any_of(queue.deletions, [&](const Deletion& one) { return may_take(one, message); }),
                  kUncounted);
    Fates fates = 0;
    for (const QueueLife& life : queue.lives) {
      const bool was_known = std::ranges::find(message.known_queues, life.id) != message.known_queues.end();
      if (life.deleted_at == kNotYet || (life.deleted_at < message.published_at && !was_known)) continue;
      // No process counts the messages of a queue that is deleted while its owner does not run. During a failover, the
      // new owner counts only those of its own replica.
      fates |= counted_reasons(queue, life.causes) | when(life.causes.node_ended || life.was_failing_over ||
                                                              history_.last_process_end >= message.published_at,
                                                          kUncounted);
    }
    return fates;
  }

  // `deaths`: the reasons for which the queue may have expired, dropped or rejected the message.
  Fates fates_after_death(const MessageHistory& message, std::size_t number, Fates deaths) const {
    const QueueHistory& queue = history_.queues[number];
    const Rules& rules = rules_[number];
    const std::string* exchange = text_argument(queue, "x-dead-letter-exchange");
    const std::string* key = text_argument(queue, "x-dead-letter-routing-key");
    if (exchange == nullptr) return rules.has_dead_letter_policy ? kUncounted : deaths;
    if (*exchange == "missing") return fate(dead_letter_unroutable) | kHeld;
    if (!exchange->empty() || key == nullptr) return kUncounted;
    if (*key == queue.declaration.name) {
      // A rejected message makes no cycle. It is published, and its own queue may be full or unable to confirm it.
      const bool may_be_dropped =
          (deaths & fate(rejected)) != 0 && (rules.has_at_most_once || !is_stored(message, queue));
      return fate(dead_letter_cycle) | kHeld | when(may_be_dropped, fate(dead_letter_unconfirmed));
    }
    const auto found =
        std::ranges::find_if(history_.queues, [&](const auto& one) { return one.declaration.name == *key; });
    // A node that has the source in its catalog also has every queue that was declared earlier and not deleted.
    const bool had_target = history_.has_forked
                                ? !queue.has_lacked_target && found->deletions.empty()
                                : found->lives.size() == 1 && found->lives.front().deleted_at == kNotYet &&
                                      !queue.lives.empty() &&
                                      found->lives.front().created_at < queue.lives.front().created_at;
    const bool is_published_once =
        rules.has_at_most_once || !is_stored(message, queue) || !found->declaration.survives_restart();
    const bool may_end_in_flight = is_published_once && history_.last_process_end >= message.published_at;
    return fates_in(message, static_cast<std::size_t>(found - history_.queues.begin())) |
           when(!had_target, fate(dead_letter_unroutable) | fate(queue_gone) | kHeld) |
           when(found->may_stay_full, kHeld) | when(is_published_once, fate(dead_letter_unconfirmed)) |
           when(may_end_in_flight, kUncounted);
  }

  const History& history_;
  std::vector<Rules> rules_;  // by queue
};

// The messages that have no other fates than these cannot be more than the counters of these fates have.
std::optional<Violation> check_counted(const std::map<Fates, std::vector<std::size_t>>& missing,
                                       const broker::RemovalCounts& removed, std::uint64_t held) {
  for (const auto& [fates, examples] : missing) {
    std::uint64_t messages = 0;
    for (const auto& [other, numbers] : missing)
      if ((other & ~fates) == 0) messages += numbers.size();
    std::uint64_t counted = (fates & kHeld) != 0 ? held : 0;
    for (std::size_t reason = 0; reason < broker::kRemovalReasons; ++reason)
      if ((fates >> reason & 1) != 0) counted += removed[static_cast<RemovalReason>(reason)];
    if (messages > counted)
      return Violation{"every removal is counted",
                       fmt::format("{} messages are gone, such as m{}, but {} count as{}; all counts:{}", messages,
                                   examples.back(), counted, describe(fates), describe(removed))};
  }
  return std::nullopt;
}

}  // namespace

std::optional<Violation> check_balance(const History& history, const broker::RemovalCounts& removed,
                                       std::uint64_t held) {
  const Balance balance(history);
  std::map<Fates, std::vector<std::size_t>> missing;
  for (std::size_t number = 0; number < history.messages.size(); ++number) {
    const MessageHistory& message = history.messages[number];
    if (message.state != PublishState::accepted) continue;
    for (const std::size_t queue : balance.queues_of(message)) {
      const Fates fates = balance.fates_in(message, queue);
      if (fates == 0)
        return Violation{"a confirmed message is not lost",
                         fmt::format("m{} of {} is gone", number, queue_name(queue))};
      if ((fates & kUncounted) == 0) missing[fates].push_back(number);
    }
  }
  const Fates true_reasons = balance.true_reasons();
  for (std::size_t index = 0; index < broker::kRemovalReasons; ++index)
    if (const auto reason = static_cast<RemovalReason>(index);
        removed[reason] != 0 && (true_reasons & fate(reason)) == 0)
      return Violation{"the reason of a removal is true",
                       fmt::format("{} messages count as {}", removed[reason], name_of(reason))};
  // After a fork the History does not know which queues have existed.
  return history.has_forked ? std::nullopt : check_counted(missing, removed, held);
}

}  // namespace warren::sim::multi_node::swarm
