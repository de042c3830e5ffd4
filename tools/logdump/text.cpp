#include "tools/logdump/text.hpp"

#include <fmt/core.h>

#include <cstdlib>
#include <ctime>

namespace warren::logdump {
namespace {

std::string deadline_text(WallMs deadline) {
  return deadline == kNever ? std::string() : ", expires " + time_text(deadline);
}

}  // namespace

std::string quoted(std::string_view bytes, std::size_t bytes_max) {
  std::string text = "\"";
  for (const char byte : bytes.substr(0, bytes_max)) {
    const auto number = static_cast<unsigned char>(byte);
    if (byte == '"' || byte == '\\')
      (text += '\\') += byte;
    else if (number >= 0x20 && number < 0x7f)
      text += byte;
    else
      text += fmt::format("\\x{:02x}", number);
  }
  return text + (bytes.size() > bytes_max ? "\"..." : "\"");
}

std::string time_text(WallMs time) {
  const auto fraction = static_cast<int>(time % 1000);
  const std::time_t seconds = time / 1000;
  std::tm parts{};
  if (gmtime_r(&seconds, &parts) == nullptr) return fmt::format("{} ms after 1970", time);
  return fmt::format("{}-{:02}-{:02} {:02}:{:02}:{:02}.{:03}", parts.tm_year + 1900, parts.tm_mon + 1, parts.tm_mday,
                     parts.tm_hour, parts.tm_min, parts.tm_sec, std::abs(fraction));
}

std::string message_text(const broker::MessageParts& message, std::size_t quote_max) {
  std::string words =
      fmt::format("exchange {}, routing key {}, ", quoted(message.exchange, 255), quoted(message.routing_key, 255));
  words += message.shared_body
               ? fmt::format("body of {} bytes: {:#x}", message.body_bytes, message.shared_body.value)
               : fmt::format("body of {} bytes {}", message.body_bytes, quoted(message.body, quote_max));
  const broker::MessageTraits& traits = message.traits;
  if (traits.persistent) words += ", persistent";
  if (traits.priority != 0) words += fmt::format(", priority {}", traits.priority);
  if (traits.expiration_ms >= 0) words += fmt::format(", expires after {} ms", traits.expiration_ms);
  if (traits.dead_lettered) words += ", dead-lettered before";
  return words;
}

std::string replica_state_text(const broker::ReplicaState& state) {
  return fmt::format("has the version of epoch {}, batch {}{}", state.version.epoch.value, state.version.batch,
                     state.trust == broker::Trust::damaged ? ", and is damaged" : "");
}

std::string record_text(const broker::WalRecord& record, std::size_t quote_max) {
  using broker::RecordTag;
  if (record.tag == RecordTag::definition) return definition_text(record.key, record.value, record.erased);
  const std::string queue = fmt::format("queue {}", record.queue.value);
  switch (record.tag) {
    case RecordTag::removed: return fmt::format("{} removed {} to {}", queue, record.first, record.last);
    case RecordTag::chunk_dropped:
      return fmt::format("{} dropped its chunk {} to {} of level {}", queue, record.first, record.last,
                         record.priority);
    case RecordTag::delivered:
      return fmt::format("{} delivered up to {} of level {}", queue, record.last, record.priority);
    case RecordTag::offsets: {
      broker::OffsetMap offsets;
      if (!offsets.merge(record.value)) return queue + ": undecodable offsets";
      return fmt::format("{} has committed the offsets below {}", queue, offsets.committed());
    }
    case RecordTag::arrivals: {
      broker::ArrivalTimes times;
      if (!times.merge(record.value) || times.empty()) return queue + ": undecodable arrival times";
      return fmt::format("{} received the messages from {} onward at {} s since 1970", queue, times.last().first,
                         times.last().time_s);
    }
    case RecordTag::keys: {
      std::vector<broker::DeduplicationKey> keys;
      if (!broker::decode_keys(record.value, {}, keys) || keys.empty())
        return queue + ": undecodable deduplication keys";
      return fmt::format("{} has {} deduplication keys at {} to {}", queue, keys.size(), keys.front().position,
                         keys.back().position);
    }
    case RecordTag::keys_forgotten:
      return fmt::format("{} forgot the deduplication keys at {} to {}", queue, record.first, record.last);
    case RecordTag::keys_expired: return fmt::format("{} expired the deduplication keys up to {}", queue, record.last);
    case RecordTag::clock:
      return fmt::format("{} clock: {} ms at {} ms since 1970", queue, record.clock.own_ms, record.clock.wall_ms);
    case RecordTag::version: return fmt::format("{} {}", queue, replica_state_text(record.replica));
    case RecordTag::enqueue_direct: return fmt::format("{} position {}: written to the store", queue, record.first);
    case RecordTag::enqueue_earlier:
      return fmt::format("{} position {}: the same message as in an earlier batch{}", queue, record.first,
                         deadline_text(record.deadline));
    case RecordTag::enqueue:
    case RecordTag::enqueue_same:
    case RecordTag::enqueue_same_body: {
      const char* const repeats = record.tag == RecordTag::enqueue_same        ? ", the same message"
                                  : record.tag == RecordTag::enqueue_same_body ? ", the same body"
                                                                               : "";
      return fmt::format("{} position {}{}: {}{}", queue, record.first, repeats,
                         message_text(record.message.parts(), quote_max), deadline_text(record.deadline));
    }
    default: return queue;
  }
}

}  // namespace warren::logdump
