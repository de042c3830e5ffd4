#include "broker/queue/fifo/deduplicator.hpp"

#include <algorithm>
#include <limits>
#include <utility>

#include "amqp/properties.hpp"
#include "base/limits.hpp"
#include "base/sha256.hpp"
#include "base/work_budget.hpp"

namespace warren::broker {
namespace {

// check() is exact, so expired keys may wait this long to be removed together.
constexpr Instant kTrimDelay_ms = 1000;
// With this prefix, a UUID still fits into one block of SHA-256.
constexpr std::ptrdiff_t kPrefixBytes = 16;

// Queue federation moves a message to where the consumers are, and may move it back. Each move must give it a new key,
// or its former queue would drop the only copy. A link that repeats one move sends the same count.
std::uint64_t federation_moves(std::string_view headers) {
  const std::optional<amqp::Value> header = amqp::find_in_table(headers, "x-received-from");
  const amqp::Array* hops = header ? header->get<amqp::Array>() : nullptr;
  if (hops == nullptr) return 0;
  std::uint64_t moves = 0;
  for (const amqp::Value& hop : *hops)
    if (const auto* fields = hop.get<amqp::Table>())
      if (const amqp::Value* visits = fields->find("visit-count"))
        moves += static_cast<std::uint64_t>(amqp::as_integer(*visits).value_or(0));
  return moves;
}

// `type`: one letter. Returns none for an empty key.
std::optional<KeyDigest> digest_of_key(std::string_view prefix, std::uint64_t moves, std::string_view type,
                                       std::string_view key) {
  if (key.empty()) return {};
  const Sha256 hash = moves == 0 ? sha256({prefix, type, key}) : sha256({prefix, std::to_string(moves), type, key});
  KeyDigest digest;
  std::copy_n(hash.begin(), digest.size(), digest.begin());
  return digest;
}

// A client may send the same number with another width when it retries, so integers compare by value.
std::optional<KeyDigest> digest_of_value(std::string_view prefix, std::uint64_t moves, amqp::Value value) {
  if (value.get<amqp::Void>() != nullptr) return {};
  if (const auto* bytes = value.get<amqp::ByteArray>()) return digest_of_key(prefix, moves, "s", bytes->bytes);
  if (const std::optional<std::int64_t> number = amqp::as_integer(value)) value = *number;
  amqp::Table table;
  table.set("", std::move(value));
  ByteBuffer encoded;
  amqp::encode_table(table, encoded);
  return digest_of_key(prefix, moves, "v", encoded.view());
}

}  // namespace

void Deduplicator::apply_settings(const DeduplicationSettings& settings, Position next_position) {
  settings_ = settings;
  const std::string_view mode = settings.has_window() ? "/window/" : "/queue/";
  const Sha256 hash = sha256({std::to_string(settings.scope), mode, settings.header.value_or("")});
  std::string prefix(hash.begin(), hash.begin() + kPrefixBytes);
  if (prefix != prefix_) outdated_end_ = next_position;
  prefix_ = std::move(prefix);
}

std::optional<KeyDigest> Deduplicator::digest_of(const Message& message) const {
  amqp::PropertiesView properties;
  if (!amqp::scan_properties(message.properties(), properties)) return {};
  WorkBudget::spend_from_all(properties.headers.size());
  const std::optional<std::string_view> text =
      settings_.header ? amqp::find_text_in_table(properties.headers, *settings_.header) : properties.message_id;
  const std::uint64_t moves = properties.headers.empty() ? 0 : federation_moves(properties.headers);
  if (text) return digest_of_key(prefix_, moves, "s", *text);
  std::optional<amqp::Value> value = amqp::find_in_table(properties.headers, *settings_.header);
  return value ? digest_of_value(prefix_, moves, *std::move(value)) : std::nullopt;
}

Instant Deduplicator::window_start(Instant now) const {
  return settings_.ttl_ms ? now - *settings_.ttl_ms : std::numeric_limits<Instant>::min();
}

bool Deduplicator::may_succeed(const DeduplicationKey& original, const Enqueue& publish, const UnackedMessages& unacked,
                               Instant now) const {
  if (original.has_expired(now)) return true;
  if (original.position <= doubtful_through_.value_or(0)) return true;
  // A commit sends its publishes before its acks. If it acks the original too, dropping the publish would lose both.
  return publish.needs_wal && unacked.find(original.position) != nullptr;
}

Deduplicator::Verdict Deduplicator::check(const Enqueue& publish, KeyTable* keys, const UnackedMessages& unacked,
                                          Instant now, bool awaits_claims) {
  const MessageTraits& traits = publish.message->traits();
  // No publisher will retry a message that the broker moves, and it must not start a window either.
  const bool is_moved = publish.origin != PublishOrigin::client || traits.dead_lettered;
  if (is_moved && settings_.has_window()) return {};
  const std::optional<KeyDigest> digest = digest_of(*publish.message);
  if (!digest) return {};
  const DeduplicationKey* original =
      is_moved || keys == nullptr ? nullptr : keys->find(*digest, traits.persistent, window_start(now));
  if (original != nullptr && original->position >= outdated_end_ &&
      (original->has_window || !(awaits_claims || may_succeed(*original, publish, unacked, now)))) {
    ++duplicates_;
    return {.is_duplicate = true};
  }
  return {
      .key = DeduplicationKey{
          .time = now, .digest = *digest, .is_persistent = traits.persistent, .has_window = settings_.has_window()}};
}

void Deduplicator::trim(KeyTable& keys, const Now& now) const {
  const auto keys_max = static_cast<std::size_t>(settings_.keys_max.value_or(INT64_MAX));
  while (!keys.empty() &&
         (keys.size() > keys_max || keys.oldest().time <= window_start(now.instant_ms) ||
          keys.oldest().has_window != settings_.has_window() || keys.oldest().position < outdated_end_))
    keys.expire_oldest();
  if (keys.size() > limits::kDeduplicationKeysMax) keys.evict(keys.size() - limits::kDeduplicationKeysMax, now);
}

Instant Deduplicator::deadline(const KeyTable& keys) const {
  return keys.empty() || !settings_.ttl_ms ? kNever : keys.oldest().time + *settings_.ttl_ms + kTrimDelay_ms;
}

}  // namespace warren::broker
