// Checks of each delivery: content, redelivered flag, order and position.
#include <algorithm>

#include "tests/sim/checks/checks.hpp"
#include "tests/sim/checks/content.hpp"

namespace warren::sim {

Message* Checks::recognise(const Seen& seen, bool& dead_letter) {
  const MessageNumber number = number_in(seen.body);
  if (number == 0 || number > facts_.messages.size()) {
    sim_.fail("only published messages are delivered", "a body of {} bytes was never published", seen.body.size());
    return nullptr;
  }
  Message& message = facts_.message(number);
  if (seen.body != body_of(message)) {
    sim_.fail("bodies are intact", "m{} came with {} bytes of {} or other bytes", number, seen.body.size(),
              message.body_bytes);
    return nullptr;
  }
  const Target& target = facts_.topology.targets[message.target];
  const ByteBuffer properties = properties_of(message);
  // A dead letter has an x-death header and another exchange and routing key.
  dead_letter = seen.properties.find("x-death") != std::string_view::npos;
  if (dead_letter) return &message;
  if (seen.properties != properties.view() || seen.exchange != target.exchange || seen.key != target.key) {
    sim_.fail("properties are intact", "m{} came with other properties or another address", number);
    return nullptr;
  }
  return &message;
}

Copy* Checks::copy_at(Message& message, QueueIndex queue, bool dead_letter) {
  if (Copy* copy = facts_.find_copy(message, queue, dead_letter)) return copy;
  const Topology& topology = facts_.topology;
  Copy fresh;
  fresh.queue = queue;
  fresh.surely_routed = false;
  fresh.dead_letter = dead_letter;
  bool possible = false;
  if (dead_letter)
    possible = std::any_of(message.copies.begin(), message.copies.end(),
                           [&](const Copy& copy) { return topology.queues[copy.queue].dead_letters == queue; });
  else
    possible = !topology.queues[queue].stable() && topology.targets[message.target].key == topology.queues[queue].name;
  if (!possible) {
    sim_.fail("only published messages are delivered", "m{} came from {}, but was not routed there", message.number,
              topology.queues[queue].name);
    return nullptr;
  }
  message.copies.push_back(fresh);
  return &message.copies.back();
}

Checks::Recognised Checks::delivered(ReaderUid uid, const Seen& seen) {
  bool dead_letter = false;
  Message* message = recognise(seen, dead_letter);
  if (message == nullptr) return {};
  Reader& reader = facts_.readers[uid];
  Copy* copy = copy_at(*message, reader.queue, dead_letter);
  if (copy == nullptr) return {};
  if (dead_letter) sim_.marks.hit(Mark::dead_letter);
  if (seen.redelivered) sim_.marks.hit(Mark::redelivered);
  if (message->state == PublishState::uncommitted || message->state == PublishState::rolled_back)
    sim_.fail("messages are not delivered before tx.commit", "m{} came although its transaction was not committed",
              message->number);
  check_durability(reader, *message, dead_letter);
  check_acked_stays(reader, *message, *copy, seen);
  check_flags(reader, *message, *copy, seen.redelivered);
  if (!dead_letter) {
    check_order(uid, reader, *message, seen.redelivered);
    check_position(uid, reader, *message);
  }
  if (reader.no_ack) {
    copy->done = true;
    copy->done_incarnation = reader.incarnation;
    copy->done_at = sim_.now;
    copy->done_on = reader.channel;
    copy->discarded = false;
  }
  return {message->number, dead_letter};
}

void Checks::check_acked_stays(const Reader& reader, const Message& message, const Copy& copy, const Seen& seen) {
  // This client requeues its deliveries. The broker may have sent one of them, which is still in the client's socket,
  // to another client, which acked it.
  if (!copy.done || seen.while_requeuing) return;
  // A restarted node publishes a dead letter again if it may have missed the confirm.
  if (copy.dead_letter && seen.redelivered && reader.incarnation > message.incarnation) return;
  const bool crossed = reader.incarnation > copy.done_incarnation;
  if (!crossed && !seen.redelivered) return;
  // The queue keeps a rejected message until its dead letter is confirmed.
  const bool dead = copy.discarded && facts_.topology.queues[copy.queue].dead_letters != kNoQueue;
  const bool forgotten = crossed && (dead || facts_.lossy_crashes(copy.done_incarnation, reader.incarnation) != 0 ||
                                     facts_.crashes[copy.done_incarnation].at < copy.done_at + kAckDelayMax);
  repeated_.push_back({message.number, copy.queue, copy.done_on, reader.channel, forgotten});
}

// A queue sets the redelivered flag on messages that it delivered before. Deliveries that no client received, as far as
// the queue knows, do not count.
void Checks::check_flags(const Reader& reader, const Message& message, Copy& copy, bool redelivered) {
  if (redelivered) {
    ++copy.seen_redelivered;
    return;
  }
  const auto sources = std::count_if(message.copies.begin(), message.copies.end(), [&](const Copy& other) {
    return !other.dead_letter && facts_.topology.queues[other.queue].dead_letters == copy.queue;
  });
  // A crash may have lost the records of deliveries. If it has also lost the removal of a dead message from its source,
  // that message dies again, so each crash can add a copy whose later deliveries may be forgotten too.
  const std::uint32_t lives = 1 + facts_.lossy_crashes(message.incarnation, facts_.incarnation());
  const std::uint32_t allowed =
      copy.dead_letter ? static_cast<std::uint32_t>(sources) * lives * (lives + 1) / 2 : lives;
  if (++copy.first_seen > allowed)
    sim_.fail("a repeated delivery is marked redelivered", "m{} came {} times from {} without the redelivered flag",
              message.number, copy.first_seen, facts_.topology.queues[reader.queue].name);
}

// Transient messages and the contents of transient queues end with the node.
void Checks::check_durability(const Reader& reader, const Message& message, bool dead_letter) {
  if (message.incarnation >= reader.incarnation) return;
  // It may have been dead-lettered after the restart, by a durable queue.
  if (message.persistent && (dead_letter || facts_.topology.queues[reader.queue].durable)) return;
  sim_.fail("transient data ends with the node", "m{} came from {} after a restart", message.number,
            facts_.topology.queues[reader.queue].name);
}

// A message that was delivered to another client meanwhile may come late. It then has the redelivered flag, even if
// that client never received it.
void Checks::check_order(ReaderUid uid, Reader& reader, const Message& message, bool redelivered) {
  if (redelivered) return;
  std::uint64_t& last = reader.last_first_seen[{message.channel, message.priority}];
  if (message.order < last)
    sim_.fail("order is kept", "m{} came to reader {} of {} after a later message, without the redelivered flag",
              message.number, uid, facts_.topology.queues[reader.queue].name);
  last = std::max(last, message.order);
}

bool Checks::is_only_reader(ReaderUid uid) const {
  const QueueFacts& queue = facts_.queues[facts_.readers[uid].queue];
  return std::all_of(queue.readers.begin(), queue.readers.end(),
                     [&](ReaderUid other) { return other == uid || facts_.readers[other].until <= sim_.now; });
}

void Checks::requeued_all(ReaderUid uid, std::span<const MessageNumber> numbers) {
  Reader& reader = facts_.readers[uid];
  const QueuePlan& plan = facts_.topology.queues[reader.queue];
  if (!plan.stable() || plan.drops() || !is_only_reader(uid)) return;
  for (const MessageNumber number : numbers) {
    const Message& message = facts_.message(number);
    reader.requeued.push_back({{message.channel, message.priority}, message.order});
  }
}

void Checks::check_position(ReaderUid uid, Reader& reader, const Message& message) {
  if (reader.requeued.empty()) return;
  if (!is_only_reader(uid)) return reader.requeued.clear();
  const OrderKey key{message.channel, message.priority};
  for (const auto& [other_key, order] : reader.requeued)
    if (other_key == key && order < message.order)
      return sim_.fail("requeued messages return to their position",
                       "m{} came before an older message that was requeued", message.number);
  const auto came = std::remove(reader.requeued.begin(), reader.requeued.end(), std::pair(key, message.order));
  if (came != reader.requeued.end()) sim_.marks.hit(Mark::requeued_in_place);
  reader.requeued.erase(came, reader.requeued.end());
}

}  // namespace warren::sim
