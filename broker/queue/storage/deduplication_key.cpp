#include "broker/queue/storage/deduplication_key.hpp"

#include <cstring>
#include <utility>

#include "broker/queue/storage/varint.hpp"

namespace warren::broker {
namespace {

constexpr std::uint8_t kPersistentKey = 1;
constexpr std::uint8_t kKeyWithWindow = 2;
constexpr std::uint8_t kKeyWithDeadline = 4;
constexpr std::size_t kEncodedKeyBytesMax = 2 * kVarintBytesMax + 1 + sizeof(KeyDigest);
// Far beyond any real time, and small enough that sums of times cannot overflow.
constexpr WallMs kKeyTimeMax_ms = WallMs{1} << 52;

}  // namespace

void encode_keys(std::span<const DeduplicationKey> keys, const Now& clock, ByteBuffer& out) {
  char* at = out.extend(keys.size() * kEncodedKeyBytesMax);
  Position last_position = 0;
  WallMs last_ms = 0;
  for (const DeduplicationKey& key : keys) {
    const WallMs time_ms = to_wall(key.time, clock);
    const WallMs step_ms = time_ms - std::exchange(last_ms, time_ms);
    at = put_varint(at, key.position - std::exchange(last_position, key.position));
    at = put_varint(at, static_cast<std::uint64_t>(step_ms < 0 ? -2 * step_ms - 1 : 2 * step_ms));
    *at++ = static_cast<char>((key.is_persistent ? kPersistentKey : 0) | (key.has_window ? kKeyWithWindow : 0) |
                              (key.is_deadline ? kKeyWithDeadline : 0));
    std::memcpy(at, key.digest.data(), key.digest.size());
    at += key.digest.size();
  }
  out.truncate(static_cast<std::size_t>(at - out.data()));
}

bool decode_keys(std::string_view encoded, const Now& clock, std::vector<DeduplicationKey>& keys) {
  Position position = 0;
  WallMs time_ms = 0;
  for (VarintReader reader(encoded); !reader.at_end();) {
    const Position distance = reader.varint();
    const std::uint64_t zigzag = reader.varint();
    const std::uint8_t flags = reader.octet();
    const std::string_view digest = reader.bytes(sizeof(KeyDigest));
    if (!reader.ok() || distance == 0 || distance > (~Position{0} >> 1) - position) return false;
    if (zigzag > 4 * kKeyTimeMax_ms || flags > (kPersistentKey | kKeyWithDeadline)) return false;
    position += distance;
    const auto half = static_cast<WallMs>(zigzag / 2);
    time_ms += zigzag % 2 == 0 ? half : -half - 1;
    if (time_ms > kKeyTimeMax_ms || time_ms < -kKeyTimeMax_ms) return false;
    DeduplicationKey key{.position = position,
                         .time = to_instant(time_ms, clock),
                         .is_persistent = (flags & kPersistentKey) != 0,
                         .has_window = (flags & kKeyWithWindow) != 0,
                         .is_deadline = (flags & kKeyWithDeadline) != 0};
    std::memcpy(key.digest.data(), digest.data(), digest.size());
    keys.push_back(key);
  }
  return true;
}

}  // namespace warren::broker
