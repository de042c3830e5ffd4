#include "broker/queue/storage/wal_records.hpp"

#include <algorithm>

#include "base/check.hpp"
#include "base/limits.hpp"

namespace warren::broker {
namespace {

bool have_equal_heads(const Message& one, const Message& other) {
  return &one == &other || (one.traits() == other.traits() && one.encoded_names() == other.encoded_names() &&
                            one.properties() == other.properties());
}

}  // namespace

std::size_t PeerRecords::whole_bytes() const {
  std::size_t sum = bytes.size();
  for (const ReferredMessage& one : messages) sum += message_record_bytes(*one.message);
  return sum;
}

SplicedBytes WalRecordWriter::take_spliced() {
  WARREN_CHECK(referred_.empty(), "records are taken with the messages that they refer to");
  queue_ = {};
  last_message_ = {};
  if (!shared_large_.empty()) shared_large_ = {};
  begin_ = 0;
  return std::move(out_);
}

ByteBuffer WalRecordWriter::take() {
  WARREN_CHECK(!out_.has_splices(), "records are taken with their spliced bodies");
  return std::move(take_spliced().buffer());
}

PeerRecordsRef WalRecordWriter::take_for_peers() {
  WARREN_CHECK(begin_ == 0, "records for peers begin with their buffer");
  auto records = std::make_shared<PeerRecords>();
  records->messages = std::exchange(referred_, {});
  records->bytes = take();
  return records;
}

void WalRecordWriter::select_queue(QueueId queue, Position next_position) {
  if (queue == queue_ && (next_position == 0 || next_position == next_position_)) return;
  tag(RecordTag::queue);
  append_varint(out(), queue.value);
  append_varint(out(), next_position);
  if (queue != queue_) touched_.push_back({queue});
  queue_ = queue;
  next_position_ = next_position;
}

void WalRecordWriter::begin_enqueue(QueueId queue, Position position) {
  ++enqueue_count_;
  select_queue(queue, position);
  ++next_position_;
  TouchedQueue& touched = touched_.back();
  // Positions may go backwards while a mirror catches up.
  touched.first = touched.first == 0 ? position : std::min(touched.first, position);
  touched.last = std::max(touched.last, position);
}

void WalRecordWriter::enqueue(QueueId queue, Position position, const MessageRef& message, WallMs deadline) {
  begin_enqueue(queue, position);
  if (message->is_large()) [[unlikely]]
    return write_large(message, deadline);
  const std::size_t at = out().size();
  if (last_message_.get() == message.get()) {
    tag(RecordTag::enqueue_same);
    append_varint(out(), encode_deadline(deadline));
    append_varint(out(), at - last_message_offset_);
    return;
  }
  tag(RecordTag::enqueue);
  append_varint(out(), encode_deadline(deadline));
  // A message with a single reference goes to no other queue.
  last_message_ = message->shared() ? message : MessageRef();
  last_message_offset_ = out().size();
  append_message(out(), *message);
}

void WalRecordWriter::enqueue_new_large(QueueId queue, Position position, const MessageRef& message, WallMs deadline,
                                        WalBypass bypass) {
  if (bypass == WalBypass::in_backlog_or_if_long && message->body_bytes() >= direct_body_bytes_)
    return enqueue_direct(queue, position, message);
  begin_enqueue(queue, position);
  const std::uint64_t at = log_offset();
  const std::optional<std::uint64_t> earlier =
      large_messages_ == LargeMessages::shared ? written_.find(*message, at) : std::nullopt;
  if (!earlier || *earlier >= lsn_) return write_large(message, deadline);
  tag(RecordTag::enqueue_earlier);
  append_varint(out(), encode_deadline(deadline));
  append_varint(out(), at - *earlier);
}

void WalRecordWriter::write_large(const MessageRef& message, WallMs deadline) {
  // A distance back to a small message must not span a message that is left out.
  last_message_ = {};
  const std::size_t at = out_.size();
  const LargeMessage* earlier = shared_large_.find(message->body_address());
  const bool is_written = earlier != nullptr && earlier->offset != 0;
  const bool is_same = is_written && have_equal_heads(*earlier->message, *message);
  if (is_same || (is_written && large_messages_ == LargeMessages::shared)) {
    tag(is_same ? RecordTag::enqueue_same : RecordTag::enqueue_same_body);
    append_varint(out(), encode_deadline(deadline));
    append_varint(out(), at - earlier->offset);
    if (!is_same) append_message_head(out(), *message);
    return;
  }
  tag(RecordTag::enqueue);
  append_varint(out(), encode_deadline(deadline));
  if (large_messages_ == LargeMessages::referred) return referred_.push_back({out().size(), message});
  if (message->is_body_shared()) shared_large_[message->body_address()] = {message, out_.size()};
  if (large_messages_ == LargeMessages::shared && message->has_large_body()) written_.add(*message, log_offset());
  if (message->body_bytes() < spliced_bytes_min_) return append_message(out(), *message);
  splice_message(out_, *message);
}

// A chunk that spans the gap would have to be written again when a mirror gets the messages in it.
bool WalRecordWriter::DirectRun::extend(const DirectRun& later) {
  constexpr Position kGapMax = 256;
  if (later.queue != queue || later.first <= last || later.first - last > kGapMax) return false;
  last = later.last;
  bytes += later.bytes;
  return true;
}

void WalRecordWriter::enqueue_backlog(QueueId queue, Position position, const MessageRef& message, WallMs deadline,
                                      WalBypass bypass) {
  if (std::exchange(backlog_queue_, queue) != queue) backlog_bytes_ = 0;
  if (std::exchange(backlog_bytes_, backlog_bytes_ + message->footprint_bytes()) < direct_after_bytes_ ||
      bypass == WalBypass::never)
    return enqueue_new(queue, position, message, deadline, bypass);
  enqueue_direct(queue, position, message);
}

void WalRecordWriter::enqueue_direct(QueueId queue, Position position, const MessageRef& message) {
  DirectRun run{queue, position, position, message->footprint_bytes()};
  select_queue(queue, position);
  ++next_position_;
  ++enqueue_count_;
  tag(RecordTag::enqueue_direct);
  // The store writes a large body once for all queues.
  const bool is_shared = message->has_large_body() && message->is_body_shared();
  if (is_shared && !shared_large_.insert(message->body_address(), {message}).second) run.bytes = message->head_bytes();
  if (direct_runs_.empty() || !direct_runs_.back().extend(run)) direct_runs_.push_back(run);
}

void WalRecordWriter::senders(QueueId queue, const SenderTable& table) {
  select_queue(queue, 0);
  tag(RecordTag::senders);
  const std::size_t size_at = out().size();
  out().extend(sizeof(std::uint16_t));
  table.encode(out());
  store_big(out().data() + size_at, static_cast<std::uint16_t>(out().size() - size_at - sizeof(std::uint16_t)));
}

void WalRecordWriter::consumer_nodes(QueueId queue, std::span<const NodeId> nodes) {
  select_queue(queue, 0);
  tag(RecordTag::consumer_nodes);
  append_varint(out(), nodes.size());
  for (const NodeId node : nodes) append_varint(out(), node.value);
}

void WalRecordWriter::offsets(QueueId queue, std::string_view encoded) {
  select_queue(queue, 0);
  tag(RecordTag::offsets);
  append_varint(out(), encoded.size());
  out().append(encoded);
}

void WalRecordWriter::arrivals(QueueId queue, const ArrivalTimes& times, WallSeconds origin_s) {
  if (times.empty()) return;
  ByteBuffer encoded;
  times.encode(encoded, origin_s);
  select_queue(queue, 0);
  tag(RecordTag::arrivals);
  append_varint(out(), encoded.size());
  out().append(encoded.view());
}

// Writes in place, because publishing must not allocate. The size of one mark fits into one octet.
void WalRecordWriter::arrival(QueueId queue, ArrivalTimes::Mark mark) {
  select_queue(queue, 0);
  tag(RecordTag::arrivals);
  const std::size_t size_at = out().size();
  out().extend(1);
  ArrivalTimes::encode(out(), mark);
  out().data()[size_at] = static_cast<char>(out().size() - size_at - 1);
}

void WalRecordWriter::keys(QueueId queue, std::span<const DeduplicationKey> keys, const Now& clock) {
  select_queue(queue, 0);
  touched_.back().keys.cover({keys.front().position, keys.back().position});
  encoded_keys_.clear();
  encode_keys(keys, clock, encoded_keys_);
  tag(RecordTag::keys);
  append_varint(out(), encoded_keys_.size());
  out().append(encoded_keys_.view());
}

void WalRecordWriter::keys_forgotten(QueueId queue, PositionRange range) {
  select_queue(queue, 0);
  touched_.back().keys.cover(range);
  must_precede_store_ = true;
  tag(RecordTag::keys_forgotten);
  append_varint(out(), range.first);
  append_varint(out(), range.last - range.first);
}

void WalRecordWriter::keys_expired(QueueId queue, Position last) {
  select_queue(queue, 0);
  tag(RecordTag::keys_expired);
  append_varint(out(), last);
}

void WalRecordWriter::removed(QueueId queue, Position first, Position last) {
  WARREN_CHECK(first <= last, "a removed range is not empty");
  select_queue(queue, 0);
  tag(RecordTag::removed);
  append_varint(out(), first);
  append_varint(out(), last - first);
}

void WalRecordWriter::removed_below(QueueId queue, Position end, const PositionSet& kept) {
  if (end <= 1) return;
  const PositionSet positions = PositionSet::from_ranges({{1, end - 1}}).without(kept);
  for (const PositionRange& range : positions.ranges()) removed(queue, range.first, range.last);
}

void WalRecordWriter::delivered(QueueId queue, Priority priority, Position up_to) {
  select_queue(queue, 0);
  tag(RecordTag::delivered);
  *out().extend(1) = static_cast<char>(priority);
  append_varint(out(), up_to);
}

void WalRecordWriter::delivery_count(QueueId queue, const CountRun& run) {
  select_queue(queue, 0);
  tag(RecordTag::delivery_count);
  append_varint(out(), run.count);
  append_varint(out(), run.first);
  append_varint(out(), run.last - run.first);
}

void WalRecordWriter::chunk_dropped(QueueId queue, Priority priority, Position first, Position last) {
  WARREN_CHECK(first <= last, "a chunk is not empty");
  select_queue(queue, 0);
  must_precede_store_ = true;
  tag(RecordTag::chunk_dropped);
  *out().extend(1) = static_cast<char>(priority);
  append_varint(out(), first);
  append_varint(out(), last - first);
}

void WalRecordWriter::clock(QueueId queue, ClockReading reading) {
  select_queue(queue, 0);
  tag(RecordTag::clock);
  append_reading(out(), reading);
}

void WalRecordWriter::version(QueueId queue, const ReplicaState& state) {
  select_queue(queue, 0);
  tag(RecordTag::version);
  append_replica_state(out(), state);
  versions_.emplace_back(queue, state);
}

void WalRecordWriter::definition(std::string_view key, std::string_view value, bool erased) {
  tag(RecordTag::definition);
  *out().extend(1) = erased ? 1 : 0;
  append_varint(out(), key.size());
  out().append(key);
  append_varint(out(), value.size());
  out().append(value);
}

void RecordedMessage::set(MessageRef message) {
  parts_ = {.traits = message->traits(),
            .exchange = message->exchange(),
            .routing_key = message->routing_key(),
            .properties = message->properties(),
            .body = message->body(),
            .body_bytes = message->body_bytes(),
            .shared_body = {}};
  built_properties_ = message->properties().data();
  built_body_ = message->body().data();
  built_ = std::move(message);
}

MessageRef RecordedMessage::build() const {
  if (built_ && parts_.properties.data() == built_properties_) return built_;
  if (built_ && parts_.body.data() == built_body_)
    built_ = derive_message(parts_.exchange, parts_.routing_key, parts_.properties, *built_, parts_.traits);
  else
    built_ = make_message(parts_);
  built_properties_ = parts_.properties.data();
  built_body_ = parts_.body.data();
  return built_;
}

const WalRecord* WalRecordReader::next() {
  while (ok_ && !reader_.at_end()) {
    const std::size_t at = reader_.offset();
    const auto tag = static_cast<RecordTag>(reader_.octet());
    ok_ = read_one(tag, at) && reader_.ok();
    if (ok_ && tag != RecordTag::queue) return &record_;
  }
  return nullptr;
}

bool WalRecordReader::read_one(RecordTag tag, std::size_t at) {
  record_.tag = tag;
  switch (tag) {
    case RecordTag::queue:
      record_.queue = QueueId(reader_.varint());
      next_position_ = reader_.varint();
      return true;
    case RecordTag::enqueue: return read_enqueue();
    case RecordTag::enqueue_same: return read_enqueue_same(at);
    case RecordTag::enqueue_same_body: return read_enqueue_same_body(at);
    case RecordTag::enqueue_earlier: return read_enqueue_earlier(at);
    case RecordTag::chunk_dropped: record_.priority = reader_.octet(); return read_range();
    case RecordTag::delivery_count: record_.count = static_cast<std::uint32_t>(reader_.varint()); return read_range();
    case RecordTag::keys_forgotten:
    case RecordTag::removed: return read_range();
    case RecordTag::keys_expired:
      record_.first = record_.last = reader_.varint();
      return static_cast<bool>(record_.queue);
    case RecordTag::delivered:
      record_.priority = reader_.octet();
      record_.first = record_.last = reader_.varint();
      return static_cast<bool>(record_.queue);
    case RecordTag::clock: record_.clock = read_reading(reader_); return static_cast<bool>(record_.queue);
    case RecordTag::version: record_.replica = read_replica_state(reader_); return static_cast<bool>(record_.queue);
    case RecordTag::enqueue_direct: return take_position();
    case RecordTag::senders: {
      const std::size_t high = reader_.octet();
      record_.value = reader_.bytes(high << 8 | reader_.octet());
      return static_cast<bool>(record_.queue);
    }
    case RecordTag::consumer_nodes: {
      const std::uint64_t count = reader_.varint();
      if (count > limits::kNodesMax) return false;
      record_.consumer_nodes.resize(count);
      for (NodeId& node : record_.consumer_nodes) node = NodeId(static_cast<std::uint32_t>(reader_.varint()));
      return static_cast<bool>(record_.queue);
    }
    case RecordTag::keys:
    case RecordTag::arrivals:
    case RecordTag::offsets: record_.value = reader_.bytes(reader_.varint()); return static_cast<bool>(record_.queue);
    case RecordTag::definition:
      record_.erased = reader_.octet() != 0;
      record_.key = reader_.bytes(reader_.varint());
      record_.value = reader_.bytes(reader_.varint());
      return true;
  }
  return false;
}

bool WalRecordReader::read_range() {
  record_.first = reader_.varint();
  record_.last = record_.first + reader_.varint();
  return record_.queue && record_.first != 0 && record_.last >= record_.first;
}

bool WalRecordReader::take_position() {
  record_.first = record_.last = next_position_++;
  return record_.queue && record_.first != 0;
}

bool WalRecordReader::read_enqueue() {
  record_.deadline = decode_deadline(reader_.varint());
  RecordedMessage& recorded = record_.message;
  const std::size_t offset = reader_.offset();
  if (!referred_.empty() && referred_.front().offset == offset) {
    recorded.set(referred_.front().message);
    referred_ = referred_.subspan(1);
    return take_position();
  }
  if (!read_whole_message(reader_, recorded.parts_)) return false;
  if (earlier_ != nullptr && recorded.parts_.body_bytes >= Message::kLargeBytes)
    earlier_->add(recorded.build(), lsn_ + offset);
  return take_position();
}

bool WalRecordReader::read_enqueue_earlier(std::size_t at) {
  record_.deadline = decode_deadline(reader_.varint());
  const std::uint64_t back = reader_.varint();
  if (back <= at || back > kEarlierDistanceMax) return false;
  MessageRef message = earlier_ == nullptr ? MessageRef() : earlier_->find(lsn_ + at - back);
  record_.is_earlier_found = static_cast<bool>(message);
  if (message) record_.message.set(std::move(message));
  return take_position();
}

bool WalRecordReader::read_enqueue_same(std::size_t at) {
  record_.deadline = decode_deadline(reader_.varint());
  const std::uint64_t back = reader_.varint();
  if (!reader_.ok() || back > at) return false;
  VarintReader earlier(batch_.substr(at - back, back));
  return read_whole_message(earlier, record_.message.parts_) && take_position();
}

bool WalRecordReader::read_enqueue_same_body(std::size_t at) {
  if (!read_enqueue_same(at)) return false;
  MessageParts& parts = record_.message.parts_;
  const std::string_view body = parts.body;
  if (!read_message_head(reader_, parts) || parts.body_bytes != body.size()) return false;
  parts.body = body;
  return true;
}

}  // namespace warren::broker
