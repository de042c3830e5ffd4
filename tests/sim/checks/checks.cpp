// Records the actions of clients and the node, and checks confirms and returns.
#include "tests/sim/checks/checks.hpp"

#include <algorithm>
#include <utility>

#include "tests/sim/checks/content.hpp"

namespace warren::sim {

ChannelUid Checks::channel_opened() {
  facts_.channels.emplace_back();
  return static_cast<ChannelUid>(facts_.channels.size() - 1);
}

void Checks::channel_ended(ChannelUid channel, bool broken) {
  ChannelFacts& facts = facts_.channels[channel];
  facts.ended = true;
  facts.broken = broken;
  const Micros cleanup_end = sim_.now + kCleanupMax;
  for (const ReaderUid uid : facts.readers) {
    Reader& reader = facts_.readers[uid];
    QueueFacts& queue = facts_.queues[reader.queue];
    if (reader.until == kOpenEnd) {
      reader.until = cleanup_end;
      queue.risks.push_back({uid, sim_.now, cleanup_end});
      if (reader.no_ack) queue.lost_until = std::max(queue.lost_until, cleanup_end);
    }
    // Unacked deliveries go back to the queue, also those of readers that ended before the channel.
    if (broken && !reader.no_ack) queue.unseen_until = std::max(queue.unseen_until, cleanup_end);
  }
}

ReaderUid Checks::reader_opened(ChannelUid channel, QueueIndex queue, bool shared_limit, bool no_ack) {
  const auto uid = static_cast<ReaderUid>(facts_.readers.size());
  Reader reader;
  reader.queue = queue;
  reader.channel = channel;
  reader.shared_limit = shared_limit;
  reader.no_ack = no_ack;
  reader.incarnation = facts_.incarnation();
  facts_.readers.push_back(std::move(reader));
  facts_.queues[queue].readers.push_back(uid);
  facts_.channels[channel].readers.push_back(uid);
  return uid;
}

void Checks::reader_closed(ReaderUid uid) {
  Reader& reader = facts_.readers[uid];
  if (reader.until != kOpenEnd) return;
  reader.until = sim_.now + kCleanupMax;
  if (reader.shared_limit) facts_.queues[reader.queue].risks.push_back({uid, sim_.now, reader.until});
}

const Message& Checks::published(Message draft) {
  draft.number = facts_.messages.size() + 1;
  draft.order = ++facts_.channels[draft.channel].published;
  draft.sent_at = sim_.now;
  draft.incarnation = facts_.incarnation();
  for (const QueueIndex queue : facts_.topology.targets[draft.target].queues) {
    Copy copy;
    copy.queue = queue;
    copy.surely_routed =
        facts_.topology_complete || facts_.topology.survives_restart(facts_.topology.targets[draft.target], queue);
    draft.copies.push_back(copy);
  }
  facts_.messages.push_back(std::move(draft));
  return facts_.messages.back();
}

void Checks::acked(ChannelUid channel, MessageNumber number, QueueIndex queue, bool dead_letter, bool discarded) {
  Copy* copy = facts_.find_copy(facts_.message(number), queue, dead_letter);
  if (copy == nullptr) return;
  copy->done = true;
  copy->done_incarnation = facts_.incarnation();
  copy->done_at = sim_.now;
  copy->done_on = channel;
  copy->discarded = discarded;
}

void Checks::committing(std::span<const MessageNumber> numbers) {
  for (const MessageNumber number : numbers) {
    Message& message = facts_.message(number);
    message.state = PublishState::committing;
    message.sent_at = sim_.now;
  }
}

void Checks::rolled_back(std::span<const MessageNumber> numbers) {
  for (const MessageNumber number : numbers) facts_.message(number).state = PublishState::rolled_back;
}

void Checks::committed(std::span<const MessageNumber> numbers) {
  for (const MessageNumber number : numbers) facts_.message(number).state = PublishState::committed;
}

// ---- the node ----

void Checks::node_crashed(CrashKind kind, bool disk_failed) {
  facts_.crashes.push_back({sim_.now, kind, disk_failed});
  facts_.topology_complete = false;
}

void Checks::topology_restored() {
  facts_.topology_complete = true;
  for (QueueIndex queue = 0; queue < facts_.queues.size(); ++queue)
    if (!facts_.topology.queues[queue].durable) facts_.queues[queue].lost_until = sim_.now;
}

// ---- confirms ----

void Checks::confirmed(MessageNumber number, bool accepted) {
  Message& message = facts_.message(number);
  if (message.state != PublishState::sent) return sim_.fail("confirmed exactly once", "m{} got two confirms", number);
  message.state = accepted ? PublishState::confirmed : PublishState::nacked;
  const Target& target = facts_.topology.targets[message.target];
  if (message.mandatory && target.queues.empty() && target.key == "nowhere" && !message.returned)
    return sim_.fail("unroutable mandatory messages are returned", "m{} was confirmed and not returned", number);
  if (accepted) return;
  sim_.marks.hit(Mark::publish_nacked);
  if (facts_.disk_failed) return;
  for (const QueueIndex queue : target.queues)
    if (facts_.topology.queues[queue].reject_publish) return;
  const auto may_be_deleting = [&](const QueuePlan& queue) { return queue.name == target.key && !queue.stable(); };
  if (facts_.has_small_windows && std::ranges::any_of(facts_.topology.queues, may_be_deleting)) return;
  sim_.fail("only full queues reject publishes", "m{} was nacked, but none of its queues rejects publishes", number);
}

void Checks::returned(ChannelUid channel, const Seen& seen) {
  bool dead_letter = false;
  Message* message = recognise(seen, dead_letter);
  if (message == nullptr) return;
  sim_.marks.hit(Mark::publish_returned);
  if (message->channel != channel || !message->mandatory || message->returned)
    return sim_.fail("returns", "m{} was returned to channel {}, wrongly or twice", message->number, channel);
  message->returned = true;
  const bool taken =
      std::any_of(message->copies.begin(), message->copies.end(), [](const Copy& copy) { return copy.surely_routed; });
  if (taken) sim_.fail("returns", "m{} was returned although a queue takes it", message->number);
}

void Checks::counted(QueueIndex queue, std::uint32_t messages) {
  const QueuePlan& plan = facts_.topology.queues[queue];
  // Requeued messages may exceed the limit of a queue that rejects publishes.
  if (plan.max_length && !plan.reject_publish && !facts_.paging &&
      messages > static_cast<std::uint32_t>(*plan.max_length))
    sim_.fail("length limits hold", "{} has {} messages, {} are allowed", plan.name, messages, *plan.max_length);
}

}  // namespace warren::sim
