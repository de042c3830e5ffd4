// Makes and reads encoded messages and records in tests.
#pragma once

#include <memory>
#include <string_view>

#include "broker/queue/storage/wal_records.hpp"

namespace warren::broker::testing {

// Returns null if the bytes are invalid.
inline MessageRef read_message(VarintReader& reader) {
  MessageParts parts;
  return read_whole_message(reader, parts) ? make_message(parts) : MessageRef();
}

inline PeerRecordsRef peer_records(std::string_view bytes) {
  auto records = std::make_shared<PeerRecords>();
  records->bytes.append(bytes);
  return records;
}

}  // namespace warren::broker::testing
