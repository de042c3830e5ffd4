#include "shard/storage/store_codec.hpp"

#include <utility>

#include "base/record_tags.hpp"
#include "broker/queue/browse/message_filter.hpp"
#include "broker/queue/storage/message_codec.hpp"
#include "broker/queue/storage/varint.hpp"
#include "broker/queue/storage/wal_records.hpp"

namespace warren::shard {
namespace {

using broker::append_varint;
using broker::VarintReader;

// A chunk with a larger range of positions is corrupt.
constexpr Position kChunkPositionsMax = 1 << 20;
constexpr std::size_t kLevelsMax = 256;

template <class Number>
void append_big(std::string& to, Number number) {
  char bytes[sizeof number];
  store_big(bytes, number);
  to.append(bytes, sizeof bytes);
}

constexpr std::size_t kQueueKeyBytes = 8;
constexpr std::size_t kChunkKeyBytes = 17;
constexpr std::size_t kBodyKeyBytes = 9;
constexpr std::size_t kKeyBlockKeyBytes = 17;
constexpr char kReplicaStateSuffix = 's';

// Ids are ascending and unique.
bool read_bodies(VarintReader& reader, broker::ChunkMeta& meta) {
  const std::uint64_t bodies = reader.varint();
  if (!reader.ok() || bodies > meta.messages) return false;
  std::uint64_t before = 0;
  for (std::uint64_t i = 0; i < bodies; ++i) {
    const std::uint64_t body = before + reader.varint();
    if (!reader.ok() || body <= before) return false;
    meta.bodies.push_back(BodyId(body));
    before = body;
  }
  return reader.at_end();
}

bool read_optional_part(VarintReader& reader, broker::QueueMeta& meta) {
  switch (static_cast<broker::RecordTag>(reader.octet())) {
    case broker::RecordTag::delivery_count: {
      const Position first = reader.varint();
      const Position last = first + reader.varint();
      meta.delivery_counts.push_back({first, last, static_cast<std::uint32_t>(reader.varint())});
      return first != 0 && last >= first;
    }
    case broker::RecordTag::offsets: return meta.offsets.emplace().merge(reader.bytes(reader.varint()));
    case broker::RecordTag::clock: meta.clock = broker::read_reading(reader); return true;
    case broker::RecordTag::arrivals: return meta.arrivals.merge(reader.bytes(reader.varint()));
    default: return false;
  }
}

// `part`: has encode(ByteBuffer&).
template <class Part>
void append_sized_part(ByteBuffer& value, broker::RecordTag tag, const Part& part) {
  ByteBuffer encoded;
  part.encode(encoded);
  append_varint(value, static_cast<std::uint64_t>(tag));
  append_varint(value, encoded.size());
  value.append(encoded.view());
}

}  // namespace

std::string checkpoint_key(std::uint32_t shard) {
  std::string key(kCheckpointPrefix);
  append_big(key, shard);
  return key;
}

std::string progress_key(std::uint32_t shard) {
  std::string key(kProgressPrefix);
  append_big(key, shard);
  return key;
}

std::string replica_state_key(QueueId queue) { return queue_meta_key(queue) + kReplicaStateSuffix; }

bool is_replica_state_key(std::string_view key) {
  return key.size() == kQueueKeyBytes + 1 && key.back() == kReplicaStateSuffix;
}

std::string queue_meta_key(QueueId queue) {
  std::string key;
  append_big(key, queue.value);
  return key;
}

std::string chunk_key(const broker::ChunkKey& key) {
  std::string bytes = queue_meta_key(key.queue);
  bytes.push_back(static_cast<char>(key.priority));
  append_big(bytes, key.first);
  return bytes;
}

std::string body_key(BodyId body) {
  std::string key(kBodyPrefix);
  append_big(key, body.value);
  return key;
}

std::string key_block_key(const KeyBlockId& block) {
  std::string key(kKeyBlockPrefix);
  append_big(key, block.queue.value);
  append_big(key, block.first);
  return key;
}

std::optional<KeyBlockId> decode_key_block_key(std::string_view key) {
  if (key.size() != kKeyBlockKeyBytes || !key.starts_with(kKeyBlockPrefix)) return std::nullopt;
  const char* const numbers = key.data() + kKeyBlockPrefix.size();
  return KeyBlockId{QueueId(load_big<std::uint64_t>(numbers)), load_big<Position>(numbers + kQueueKeyBytes)};
}

std::string definitions_seq_key() { return std::string(1, static_cast<char>(RaftStateTag::definitions_seq)); }

std::string encode_definitions_seq(std::uint64_t definitions_seq) {
  std::string value(sizeof definitions_seq, 0);
  store_big(value.data(), definitions_seq);
  return value;
}

std::optional<std::uint64_t> decode_definitions_seq(std::string_view value) {
  if (value.size() != sizeof(std::uint64_t)) return std::nullopt;
  return load_big<std::uint64_t>(value.data());
}

ByteBuffer encode(const Checkpoint& checkpoint) {
  ByteBuffer value;
  append_varint(value, checkpoint.segment);
  append_varint(value, checkpoint.position);
  return value;
}

ByteBuffer encode(const WalProgress& progress) {
  ByteBuffer value;
  append_varint(value, progress.synced_lsn);
  append_varint(value, progress.stored_lsn);
  append_varint(value, progress.is_final ? 1 : 0);
  return value;
}

ByteBuffer encode(const broker::ReplicaState& state) {
  ByteBuffer value;
  broker::append_replica_state(value, state);
  return value;
}

ByteBuffer encode_damage(QueueId damaged_through) {
  ByteBuffer value;
  append_varint(value, damaged_through.value);
  return value;
}

ByteBuffer encode(const broker::QueueMeta& meta) {
  ByteBuffer value;
  append_varint(value, meta.next_position);
  append_varint(value, meta.delivered.size());
  for (const Position position : meta.delivered) append_varint(value, position);
  // Optional parts begin with the tag of their WAL record.
  if (meta.clock) {
    append_varint(value, static_cast<std::uint64_t>(broker::RecordTag::clock));
    append_reading(value, *meta.clock);
  }
  if (meta.offsets) append_sized_part(value, broker::RecordTag::offsets, *meta.offsets);
  if (!meta.arrivals.empty()) append_sized_part(value, broker::RecordTag::arrivals, meta.arrivals);
  for (const broker::CountRun& run : meta.delivery_counts) {
    *value.extend(1) = static_cast<char>(broker::RecordTag::delivery_count);
    append_varint(value, run.first);
    append_varint(value, run.last - run.first);
    append_varint(value, run.count);
  }
  return value;
}

ByteBuffer encode(const broker::ChunkMeta& meta) {
  ByteBuffer value;
  append_varint(value, meta.last - meta.key.first);
  append_varint(value, meta.messages);
  append_varint(value, meta.body_bytes);
  append_varint(value, broker::encode_deadline(meta.earliest_deadline));
  append_varint(value, meta.removed.size());
  for (const std::uint64_t word : meta.removed) store_big(value.extend(sizeof word), word);
  if (meta.bodies.empty()) return value;
  append_varint(value, meta.bodies.size());
  std::uint64_t before = 0;
  for (const BodyId body : meta.bodies) append_varint(value, body.value - std::exchange(before, body.value));
  return value;
}

SplicedBytes encode(const std::vector<broker::StoredMessage>& messages) {
  SplicedBytes chunk;
  ByteBuffer& value = chunk.buffer();
  // Reserves the space, so that small bodies are copied once.
  std::size_t bytes = 0;
  for (const broker::StoredMessage& one : messages)
    bytes += one.message->has_large_body() ? one.message->head_bytes() : one.message->footprint_bytes();
  value.extend(bytes);
  value.clear();
  Position before = 0;
  for (const broker::StoredMessage& one : messages) {
    append_varint(value, one.position - before);
    before = one.position;
    append_varint(value, broker::encode_deadline(one.deadline));
    append_varint(value, one.redelivered ? 1 : 0);
    broker::splice_message(chunk, *one.message, one.shared_body);
  }
  return chunk;
}

std::optional<Checkpoint> decode_checkpoint(std::string_view key, std::string_view value) {
  if (key.size() != kCheckpointPrefix.size() + 4 || !key.starts_with(kCheckpointPrefix)) return std::nullopt;
  VarintReader reader(value);
  Checkpoint checkpoint;
  checkpoint.shard = load_big<std::uint32_t>(key.data() + kCheckpointPrefix.size());
  checkpoint.segment = reader.varint();
  checkpoint.position = reader.varint();
  if (!reader.ok() || !reader.at_end()) return std::nullopt;
  return checkpoint;
}

std::optional<WalProgress> decode_progress(std::string_view key, std::string_view value) {
  if (key.size() != kProgressPrefix.size() + 4 || !key.starts_with(kProgressPrefix)) return std::nullopt;
  VarintReader reader(value);
  const WalProgress progress{load_big<std::uint32_t>(key.data() + kProgressPrefix.size()), reader.varint(),
                             reader.varint(), reader.varint() != 0};
  if (!reader.ok() || !reader.at_end()) return std::nullopt;
  return progress;
}

std::optional<StoredReplicaState> decode_replica_state(std::string_view key, std::string_view value) {
  if (!is_replica_state_key(key)) return std::nullopt;
  VarintReader reader(value);
  const StoredReplicaState stored{QueueId(load_big<std::uint64_t>(key.data())), broker::read_replica_state(reader)};
  if (!reader.ok() || !reader.at_end()) return std::nullopt;
  return stored;
}

std::optional<QueueId> decode_damage(std::string_view value) {
  VarintReader reader(value);
  const QueueId through(reader.varint());
  if (!reader.ok() || !reader.at_end()) return std::nullopt;
  return through;
}

std::optional<broker::QueueMeta> decode_queue_meta(std::string_view key, std::string_view value) {
  if (key.size() != kQueueKeyBytes) return std::nullopt;
  VarintReader reader(value);
  broker::QueueMeta meta;
  meta.queue = QueueId(load_big<std::uint64_t>(key.data()));
  meta.next_position = reader.varint();
  const std::uint64_t levels = reader.varint();
  if (!reader.ok() || levels > kLevelsMax) return std::nullopt;
  for (std::uint64_t i = 0; i < levels; ++i) meta.delivered.push_back(reader.varint());
  while (reader.ok() && !reader.at_end())
    if (!read_optional_part(reader, meta)) return std::nullopt;
  if (!reader.ok()) return std::nullopt;
  return meta;
}

std::optional<broker::ChunkKey> decode_chunk_key(std::string_view key) {
  if (key.size() != kChunkKeyBytes) return std::nullopt;
  return broker::ChunkKey{QueueId(load_big<std::uint64_t>(key.data())),
                          static_cast<broker::Priority>(key[kQueueKeyBytes]),
                          load_big<std::uint64_t>(key.data() + kQueueKeyBytes + 1)};
}

std::optional<BodyId> decode_body_key(std::string_view key) {
  if (key.size() != kBodyKeyBytes || !key.starts_with(kBodyPrefix)) return std::nullopt;
  return BodyId(load_big<std::uint64_t>(key.data() + kBodyPrefix.size()));
}

std::optional<broker::ChunkMeta> decode_chunk_meta(std::string_view key, std::string_view value) {
  const std::optional<broker::ChunkKey> chunk = decode_chunk_key(key);
  if (!chunk) return std::nullopt;
  VarintReader reader(value);
  broker::ChunkMeta meta;
  meta.key = *chunk;
  const std::uint64_t span = reader.varint();
  const std::uint64_t messages = reader.varint();
  meta.body_bytes = reader.varint();
  meta.earliest_deadline = broker::decode_deadline(reader.varint());
  const std::uint64_t words = reader.varint();
  if (!reader.ok() || span > kChunkPositionsMax || messages == 0 || messages > span + 1 || words > span / 64 + 1)
    return std::nullopt;
  if (meta.key.first == 0 || meta.key.first + span < meta.key.first) return std::nullopt;
  meta.last = meta.key.first + span;
  meta.messages = static_cast<std::uint32_t>(messages);
  for (std::uint64_t i = 0; i < words; ++i) {
    const std::string_view word = reader.bytes(sizeof(std::uint64_t));
    if (!reader.ok()) return std::nullopt;
    meta.removed.push_back(load_big<std::uint64_t>(word.data()));
  }
  if (!reader.at_end() && !read_bodies(reader, meta)) return std::nullopt;
  return meta;
}

persist::IoError undecodable_error(std::string_view what) {
  return {persist::IoErrorKind::foreign,
          "recovery: cannot decode " + std::string(what) +
              ", probably because a newer version of Warren wrote it. Nothing was skipped: start the version that last "
              "used this data directory, or a later one"};
}

bool read_chunked_message(VarintReader& reader, Position& position, ChunkedMessage& one) {
  one.position = position += reader.varint();
  one.deadline = broker::decode_deadline(reader.varint());
  one.redelivered = reader.varint() != 0;
  return broker::read_message_parts(reader, one.message);
}

bool decode_messages(std::string_view value, std::vector<broker::StoredMessage>& messages, const BodyFetch& fetch,
                     const broker::MessageFilter* filter, WallMs due_until) {
  VarintReader reader(value);
  Position position = 0;
  bool complete = true;
  ByteBuffer shared_body;
  while (!reader.at_end()) {
    ChunkedMessage one;
    if (!read_chunked_message(reader, position, one)) return false;
    if (one.deadline > due_until) {
      messages.push_back({{}, one.position, one.deadline});
      continue;
    }
    broker::MessageParts& parts = one.message;
    if (parts.shared_body) {
      shared_body.clear();
      const bool fetched = fetch(parts.shared_body, shared_body) && shared_body.size() == parts.body_bytes;
      complete &= fetched;
      if (!fetched) continue;
      parts.body = shared_body.view();
    }
    if (filter != nullptr && !filter->matches(one.position, parts.routing_key, parts.properties, parts.body)) continue;
    messages.push_back(
        {broker::make_message(parts), one.position, one.deadline, one.redelivered, false, parts.shared_body});
  }
  return complete;
}

}  // namespace warren::shard
