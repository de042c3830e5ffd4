#include "broker/queue/storage/sender_table.hpp"

#include <algorithm>

#include "base/mutants.hpp"
#include "broker/queue/storage/varint.hpp"

namespace warren::broker {
namespace {

constexpr std::size_t kSendersMax = 256;

}  // namespace

SenderTable::Sender* SenderTable::find(const SessionRef& resender) {
  const auto found = std::ranges::find_if(
      senders_, [&](const Sender& one) { return one.node == resender.node && one.shard == resender.shard; });
  return found == senders_.end() ? nullptr : &*found;
}

SenderTable::Sender& SenderTable::add(const SessionRef& resender, Epoch epoch) {
  if (senders_.size() == kSendersMax) {
    senders_.erase(senders_.begin());
    since_ = Epoch(epoch.value + 1);
  }
  return senders_.emplace_back(Sender{resender.node, resender.shard});
}

SenderTable::Verdict SenderTable::admit(const Enqueue& publish, Epoch epoch) {
  const std::uint64_t number = publish.sequence;
  Sender* sender = find(publish.publisher);
  if (sender == nullptr || sender->stream != publish.channel.generation) {
    if (!publish.starts) return Verdict::is_early;
    if (sender == nullptr) sender = &add(publish.publisher, epoch);
    *sender = {sender->node, sender->shard, publish.channel.generation};
  }
  if (number > sender->last + 1 && !publish.starts) return Verdict::is_early;
  // Also for a repeat: its confirm waits for a batch, which shows that the mirrors have caught up.
  has_changed_ = true;
  if (number <= sender->last && !mutant("accept_repeated_publishes"))
    return number <= sender->last_doubtful ? Verdict::is_doubtful : Verdict::is_accepted;
  sender->last = number;
  if (publish.is_refused || (publish.repeats_from && publish.repeats_from < since_)) {
    sender->last_doubtful = number;
    return Verdict::is_doubtful;
  }
  last_epoch_ = epoch;
  return Verdict::is_new;
}

void SenderTable::on_rejected(const Enqueue& publish) { find(publish.publisher)->last_doubtful = publish.sequence; }

void SenderTable::contest(Epoch contested) {
  if (last_epoch_ > contested) return;
  for (Sender& sender : senders_) sender.last_doubtful = sender.last;
}

void SenderTable::encode(ByteBuffer& out) const {
  append_varint(out, since_.value);
  append_varint(out, last_epoch_.value);
  for (const Sender& sender : senders_)
    for (const std::uint64_t number : {std::uint64_t{sender.node.value}, std::uint64_t{sender.shard},
                                       std::uint64_t{sender.stream}, sender.last, sender.last_doubtful})
      append_varint(out, number);
}

bool SenderTable::decode(std::string_view bytes) {
  VarintReader reader(bytes);
  since_ = Epoch(reader.varint());
  last_epoch_ = Epoch(reader.varint());
  senders_.clear();
  while (!reader.at_end() && senders_.size() < kSendersMax)
    senders_.push_back({NodeId(static_cast<std::uint32_t>(reader.varint())), static_cast<ShardIndex>(reader.varint()),
                        static_cast<std::uint32_t>(reader.varint()), reader.varint(), reader.varint()});
  return reader.ok() && reader.at_end();
}

}  // namespace warren::broker
