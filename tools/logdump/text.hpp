// Formats records, one line each.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "base/time.hpp"
#include "broker/queue/storage/types.hpp"
#include "broker/queue/storage/wal_records.hpp"
#include "persist/store.hpp"

namespace warren::logdump {

// Receives one printed line, without its newline.
using Print = std::function<void(std::string_view line)>;

// Quotes at most `bytes_max` bytes, then "..." if there are more. All but printable ASCII becomes \xNN.
std::string quoted(std::string_view bytes, std::size_t bytes_max);
// Formats a time in UTC, as in "2026-01-31 12:00:00.250".
std::string time_text(WallMs time);

// Formats a message, as in "exchange '', routing key 'a', body of 5 bytes \"hello\", persistent".
std::string message_text(const broker::MessageParts& message, std::size_t quote_max);
// Formats a WAL record.
std::string record_text(const broker::WalRecord& record, std::size_t quote_max);
// Formats a definition, as in "queue 7 'name' in vhost 1". Secrets are left out.
std::string definition_text(std::string_view key, std::string_view value, bool erased);

// Prints a store value whose checksum matches, with one line for each message of a chunk. Returns false if it cannot be
// decoded.
bool print_value(persist::StoreTable table, std::string_view key, std::string_view value, std::size_t quote_max,
                 const Print& print);
// Describes a replica's state, as a phrase that continues a sentence about its queue.
std::string replica_state_text(const broker::ReplicaState& state);

}  // namespace warren::logdump
