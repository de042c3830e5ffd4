#include "persist/store/index_record.hpp"

#include "base/bytes.hpp"
#include "persist/crc32c.hpp"

namespace warren::persist {
namespace {

constexpr char kSummaryFormat = 1;
constexpr std::size_t kSummaryBytes = 25;
constexpr std::size_t kChecksumBytes = 4;

// The seed makes the checksum depend on where the key ends.
std::uint32_t record_checksum(std::string_view key, std::string_view value) {
  return crc32c(crc32c(static_cast<std::uint32_t>(key.size()), key), value);
}

std::uint32_t stored_checksum(std::string_view sealed) {
  return load_big<std::uint32_t>(sealed.data() + sealed.size() - kChecksumBytes);
}

}  // namespace

void IndexSummary::add(std::string_view sealed) {
  ++records;
  digest += stored_checksum(sealed);
}

void IndexSummary::remove(std::string_view sealed) {
  --records;
  digest -= stored_checksum(sealed);
}

std::string seal_record(std::string_view key, std::string_view value) {
  std::string sealed(value.size() + kChecksumBytes, '\0');
  store_big(write_bytes(sealed.data(), value), record_checksum(key, value));
  return sealed;
}

std::optional<std::string_view> unseal_record(std::string_view key, std::string_view sealed) {
  if (sealed.size() < kChecksumBytes) return std::nullopt;
  const std::string_view value = sealed.substr(0, sealed.size() - kChecksumBytes);
  if (record_checksum(key, value) != stored_checksum(sealed)) return std::nullopt;
  return value;
}

std::string encode_summary(const IndexSummary& summary) {
  std::string value(kSummaryBytes, kSummaryFormat);
  store_big(value.data() + 1, summary.sequence);
  store_big(value.data() + 9, summary.records);
  store_big(value.data() + 17, summary.digest);
  return value;
}

Result<IndexSummary, IoError> decode_summary(std::string_view value) {
  if (value.size() != kSummaryBytes || value[0] != kSummaryFormat)
    return IoError{IoErrorKind::foreign,
                   "the store was written by a newer version of Warren: start that version, or a later one"};
  return IndexSummary{load_big<std::uint64_t>(value.data() + 1), load_big<std::uint64_t>(value.data() + 9),
                      load_big<std::uint64_t>(value.data() + 17)};
}

}  // namespace warren::persist
