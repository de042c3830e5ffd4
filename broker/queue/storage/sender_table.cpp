#include "broker/queue/storage/sender_table.hpp"

#include <algorithm>

#include "broker/queue/storage/varint.hpp"

namespace warren::broker {
namespace {

constexpr std::size_t kSendersMax = 256;
// The senders share this many ranges of rejected publishes. Everything before a sender's oldest one is doubtful.
constexpr std::size_t kRejectedRangesMax = kSendersMax;

// A shard counts its producer ids up from a random one, so they may wrap around (RFC 1982).
bool precedes(ProducerId one, ProducerId other) { return static_cast<std::int32_t>(other - one) > 0; }

}  // namespace

SenderTable::Sender* SenderTable::find(const SessionRef& resender) {
  const auto found = std::ranges::find_if(
      senders_, [&](const Sender& one) { return one.node == resender.node && one.shard == resender.shard; });
  return found == senders_.end() ? nullptr : &*found;
}

SenderTable::Sender& SenderTable::add(const SessionRef& resender, Epoch epoch) {
  // The oldest sender is forgotten. Its repeats would look new, so from now on all repeats from this epoch or an
  // earlier one may be duplicates, unless their numbers are in the table.
  if (senders_.size() == kSendersMax) {
    senders_.erase(senders_.begin());
    since_ = Epoch(epoch.value + 1);
  }
  return senders_.emplace_back(Sender{resender.node, resender.shard});
}

SenderTable::Verdict SenderTable::admit(const Enqueue& publish, Epoch epoch) {
  const std::uint64_t number = publish.sequence;
  Sender* sender = find(publish.publisher);
  // A producer id that is new here must begin with its oldest unanswered publish. That need not be number 1, and
  // skipped numbers are no gap: the producer has its answers to them.
  if (sender == nullptr || sender->producer != producer_of(publish.channel)) {
    if (!publish.starts) return Verdict::is_early;
    // The publish waited for an unresponsive node, which lost the queue and got it back. Meanwhile another owner has
    // answered it.
    if (publish.is_late && sender != nullptr && precedes(producer_of(publish.channel), sender->producer))
      return Verdict::is_early;
    if (sender == nullptr) sender = &add(publish.publisher, epoch);
    *sender = {sender->node, sender->shard, producer_of(publish.channel)};
  }
  if (number > sender->last + 1 && !publish.starts) return Verdict::is_early;
  // A repeat marks the table as changed too. That causes a replication batch, for which its confirm can wait; the ack
  // of that batch shows that the mirrors have caught up, and so hold the original message.
  has_changed_ = true;
  if (number <= sender->last) {
    const bool was_rejected = std::ranges::any_of(
        sender->rejected, [number](const Numbers& range) { return range.first <= number && number <= range.last; });
    if (was_rejected || number <= sender->last_doubtful) return Verdict::is_doubtful;
    // Without a confirm nothing is promised, so the original message is enough.
    return number <= sender->last_before_split && publish.is_awaited ? admit_again(publish, epoch)
                                                                     : Verdict::is_accepted;
  }
  sender->last = number;
  // A refused publish takes its number too, or the next one would count as early.
  if (publish.is_refused) reject_last(*sender);
  if (publish.is_refused || (publish.repeats_from && publish.repeats_from < since_)) return admit_again(publish, epoch);
  last_epoch_ = epoch;
  return Verdict::is_new;
}

SenderTable::Verdict SenderTable::admit_again(const Enqueue& publish, Epoch epoch) {
  if (publish.is_refused) return Verdict::is_doubtful;
  last_epoch_ = epoch;
  return Verdict::may_be_new;
}

// A publish from before the split stays in doubt, so it will not be confirmed without being enqueued again.
void SenderTable::on_rejected(const Enqueue& publish) {
  Sender& sender = *find(publish.publisher);
  if (publish.sequence > sender.last_before_split) reject_last(sender);
}

// Records that the publish `sender.last` was rejected. If there is no room for another range, the oldest one is
// replaced by the coarser statement that everything up to it is doubtful.
void SenderTable::reject_last(Sender& sender) {
  std::vector<Numbers>& ranges = sender.rejected;
  if (!ranges.empty() && ranges.back().last + 1 == sender.last) {
    ranges.back().last = sender.last;
    return;
  }
  while (ranges.size() >= kRejectedRangesMax / senders_.size()) {
    sender.last_doubtful = std::max(sender.last_doubtful, ranges.front().last);
    ranges.erase(ranges.begin());
  }
  ranges.push_back({sender.last, sender.last});
}

void SenderTable::doubt_through(Epoch last_split_epoch) {
  if (last_epoch_ > last_split_epoch) return;
  for (Sender& sender : senders_) sender.last_before_split = sender.last;
}

void SenderTable::encode(ByteBuffer& out) const {
  append_varint(out, since_.value);
  append_varint(out, last_epoch_.value);
  for (const Sender& sender : senders_) {
    for (const std::uint64_t number :
         {std::uint64_t{sender.node.value}, std::uint64_t{sender.shard}, std::uint64_t{sender.producer}, sender.last,
          std::max(sender.last_doubtful, sender.last_before_split)})
      append_varint(out, number);
    append_varint(out, sender.rejected.size());
    for (const Numbers& range : sender.rejected) {
      append_varint(out, sender.last - range.first);
      append_varint(out, range.last - range.first);
    }
  }
}

bool SenderTable::decode(std::string_view bytes) {
  VarintReader reader(bytes);
  since_ = Epoch(reader.varint());
  last_epoch_ = Epoch(reader.varint());
  senders_.clear();
  while (reader.ok() && !reader.at_end() && senders_.size() < kSendersMax) {
    Sender& sender = senders_.emplace_back(
        Sender{NodeId(static_cast<std::uint32_t>(reader.varint())), static_cast<ShardIndex>(reader.varint()),
               static_cast<std::uint32_t>(reader.varint()), reader.varint(), reader.varint()});
    const std::uint64_t ranges = reader.varint();
    if (ranges > kRejectedRangesMax) return false;
    sender.rejected.resize(ranges);
    for (Numbers& range : sender.rejected) {
      range.first = sender.last - reader.varint();
      range.last = range.first + reader.varint();
    }
  }
  return reader.ok() && reader.at_end();
}

}  // namespace warren::broker
