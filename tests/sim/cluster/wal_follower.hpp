// Decodes the writes of one shard's WAL as they are made, for the checks that follow messages.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/spliced_bytes.hpp"
#include "broker/queue/storage/wal_records.hpp"
#include "persist/wal/format.hpp"

namespace warren::sim::multi_node {

class WalFollower {
 public:
  // Requires: it gets every write of one process in order, and the previous reader is not used any more.
  broker::WalRecordReader read(const SplicedBytes& write) {
    batch_ = write.joined();
    const std::string_view records = std::string_view(batch_).substr(persist::kBatchHeaderBytes);
    const std::uint64_t lsn = next_lsn_;
    next_lsn_ += persist::batch_bytes(records.size());
    return {records, lsn, earlier_};
  }

 private:
  std::string batch_;
  std::uint64_t next_lsn_ = 0;  // records have only distances, so the first LSN does not matter
  broker::EarlierMessages earlier_;
};

}  // namespace warren::sim::multi_node
