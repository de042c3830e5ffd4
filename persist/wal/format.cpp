#include "persist/wal/format.hpp"

#include <fmt/format.h>

#include <charconv>
#include <cstring>

#include "base/bytes.hpp"
#include "persist/crc32c.hpp"

namespace warren::persist {
namespace {

constexpr std::string_view kMagic = "WARRENJL";
constexpr std::size_t kCrcAt = 12;
// No WAL grows to this size, and the sum of two such numbers does not overflow.
constexpr std::uint64_t kNumberEnd = 1ull << 62;
constexpr std::size_t kBatchCrcAt = 4;
constexpr std::size_t kBatchCheckedAt = 8;

std::uint32_t segment_header_crc(const char* header) {
  const std::uint32_t front = crc32c(0, {header, kCrcAt});
  return crc32c(front, {header + kCrcAt + 4, kSegmentHeaderBytes - kCrcAt - 4});
}

std::uint32_t crc_seed(const SegmentHeader& segment) { return static_cast<std::uint32_t>(segment.salt); }

std::uint32_t batch_header_crc(const SegmentHeader& segment, const char* header) {
  return crc32c(crc_seed(segment), {header + kBatchCheckedAt, kBatchHeaderBytes - kBatchCheckedAt});
}

// A decimal number without sign or leading zeros.
template <class Number>
std::optional<Number> parse_decimal(std::string_view text) {
  Number number{};
  const char* end = text.data() + text.size();
  const auto [stop, error] = std::from_chars(text.data(), end, number);
  if (error != std::errc{} || stop != end || (text.size() > 1 && text[0] == '0')) return {};
  return number;
}

}  // namespace

void write_segment_headers(const SegmentHeader& header, char* to) {
  std::memset(to, 0, kFirstBatchOffset);
  std::memcpy(to, kMagic.data(), kMagic.size());
  store_big<std::uint32_t>(to + 8, header.version);
  store_big<std::uint64_t>(to + 16, header.number);
  store_big<std::uint64_t>(to + 24, header.first_lsn);
  store_big<std::uint64_t>(to + 32, header.durable_lsn);
  store_big<std::uint64_t>(to + 40, header.salt);
  store_big<std::uint32_t>(to + 48, header.shard);
  store_big<std::uint32_t>(to + kCrcAt, segment_header_crc(to));
  std::memcpy(to + kHeaderCopyOffset, to, kSegmentHeaderBytes);
}

std::optional<SegmentHeader> read_segment_header(std::string_view bytes) {
  const char* from = bytes.data();
  if (!bytes.starts_with(kMagic) || load_big<std::uint32_t>(from + kCrcAt) != segment_header_crc(from)) return {};
  SegmentHeader header;
  header.version = load_big<std::uint32_t>(from + 8);
  header.number = load_big<std::uint64_t>(from + 16);
  header.first_lsn = load_big<std::uint64_t>(from + 24);
  header.durable_lsn = load_big<std::uint64_t>(from + 32);
  header.salt = load_big<std::uint64_t>(from + 40);
  header.shard = load_big<std::uint32_t>(from + 48);
  if (header.version != kWalVersion) return header;
  const bool sane = header.number >= 1 && header.number < kNumberEnd && header.first_lsn < kNumberEnd;
  return sane && header.durable_lsn <= header.first_lsn ? std::optional(header) : std::nullopt;
}

std::optional<SegmentHeader> read_segment_headers(std::string_view bytes) {
  const auto first = read_segment_header(bytes.substr(0, kSegmentHeaderBytes));
  const auto second = read_segment_header(bytes.substr(kHeaderCopyOffset, kSegmentHeaderBytes));
  if (!first || !second) return first ? first : second;
  return second->number > first->number ? second : first;
}

void write_batch_header(const SegmentHeader& segment, const BatchHeader& batch, char* to) {
  store_big<std::uint32_t>(to, batch_magic(segment));
  store_big<std::uint32_t>(to + 8, batch.payload_crc);
  store_big<std::uint32_t>(to + 12, batch.payload_bytes);
  store_big<std::uint64_t>(to + 16, segment.number);
  store_big<std::uint64_t>(to + 24, batch.first_lsn);
  store_big<std::uint64_t>(to + 32, batch.durable_lsn);
  store_big<std::uint32_t>(to + kBatchCrcAt, batch_header_crc(segment, to));
}

std::optional<BatchHeader> read_batch_header(const SegmentHeader& segment, std::uint64_t begin,
                                             std::string_view bytes) {
  const char* from = bytes.data();
  if (load_big<std::uint32_t>(from) != batch_magic(segment)) return {};
  if (load_big<std::uint64_t>(from + 16) != segment.number || load_big<std::uint64_t>(from + 24) != begin) return {};
  if (load_big<std::uint32_t>(from + kBatchCrcAt) != batch_header_crc(segment, from)) return {};
  BatchHeader batch;
  batch.payload_crc = load_big<std::uint32_t>(from + 8);
  batch.payload_bytes = load_big<std::uint32_t>(from + 12);
  batch.first_lsn = begin;
  batch.durable_lsn = load_big<std::uint64_t>(from + 32);
  return batch.durable_lsn <= begin ? std::optional(batch) : std::nullopt;
}

std::uint32_t payload_crc(const SegmentHeader& segment, std::string_view payload) {
  return crc32c(crc_seed(segment), payload);
}

std::uint32_t batch_magic(const SegmentHeader& segment) { return static_cast<std::uint32_t>(segment.salt >> 32); }

std::string segment_file_name(SegmentFileName name) { return fmt::format("{}.{}", name.shard, name.file_number); }

std::optional<SegmentFileName> parse_segment_file_name(std::string_view name) {
  const std::size_t dot = name.find('.');
  if (dot == std::string_view::npos) return {};
  const auto shard = parse_decimal<std::uint32_t>(name.substr(0, dot));
  const auto slot = parse_decimal<std::uint32_t>(name.substr(dot + 1));
  if (!shard || !slot) return {};
  return SegmentFileName{*shard, *slot};
}

}  // namespace warren::persist
