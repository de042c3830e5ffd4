#include "shard/backup/record_stream.hpp"

#include <fmt/core.h>

#include <optional>
#include <utility>

#include "base/limits.hpp"
#include "shard/storage/store_codec.hpp"

namespace warren::shard {
namespace {

constexpr std::size_t kRecordHeaderBytes = 6;
// A chunk ends with the message that fills it, so it is little more than the largest message.
constexpr std::uint64_t kRecordValueBytesMax = 2 * limits::kBodyBytesCeiling;

}  // namespace

void append_records(ByteBuffer& stream, const persist::StoreBatch& batch) {
  for (const persist::StoreBatch::Put& put : batch.puts) {
    char* header = stream.extend(kRecordHeaderBytes);
    header[0] = static_cast<char>(put.table);
    header[1] = static_cast<char>(put.key.size());
    store_big(header + 2, static_cast<std::uint32_t>(put.value.size()));
    stream.append(put.key);
    put.value.for_each_piece([&](std::string_view piece) { stream.append(piece); });
  }
}

Result<Done, std::string> RecordStreamReader::read(std::string_view piece, bool is_last, persist::StoreBatch& batch) {
  rest_.append(piece);
  std::string_view left = rest_.view();
  while (left.size() >= kRecordHeaderBytes) {
    const auto table = load_big<std::uint8_t>(left.data());
    const std::size_t key_bytes = load_big<std::uint8_t>(left.data() + 1);
    const std::size_t value_bytes = load_big<std::uint32_t>(left.data() + 2);
    if (value_bytes > kRecordValueBytesMax)
      return fmt::format("a record is {} bytes long, but the limit is {}", value_bytes, kRecordValueBytesMax);
    if (left.size() < kRecordHeaderBytes + key_bytes + value_bytes) break;
    const std::string_view key = left.substr(kRecordHeaderBytes, key_bytes);
    const std::string_view value = left.substr(kRecordHeaderBytes + key_bytes, value_bytes);
    if (!accept(persist::StoreTable{table}, key, value)) return fmt::format("a record of table {} is invalid", table);
    ByteBuffer copy;
    copy.append(value);
    batch.puts.push_back({persist::StoreTable{table}, std::string(key), std::move(copy)});
    left.remove_prefix(kRecordHeaderBytes + key_bytes + value_bytes);
  }
  if (is_last && !left.empty()) return std::string("the last record is incomplete");
  if (left.size() != rest_.size()) rest_.drop_front(rest_.size() - left.size());
  return Done{};
}

bool RecordStreamReader::accept(persist::StoreTable table, std::string_view key, std::string_view value) {
  if (table == persist::StoreTable::queues) return decode_queue_meta(key, value).has_value();
  if (table == persist::StoreTable::bodies) return decode_chunk_key(key).has_value();
  if (table != persist::StoreTable::chunks) return false;
  const std::optional<broker::ChunkMeta> chunk = decode_chunk_meta(key, value);
  if (chunk) counts_[chunk->key.queue] += chunk->messages;
  return chunk.has_value();
}

}  // namespace warren::shard
