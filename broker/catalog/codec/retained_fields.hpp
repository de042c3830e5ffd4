// The stored form of RetainedReplicas, which queue records and the command SetRetained share.
#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "base/limits.hpp"
#include "broker/catalog/codec/catalog_fields.hpp"
#include "broker/definitions/definitions.hpp"

namespace warren::broker {

// The stored form of an entry in RetainedReplicas::unmerged or, if `gaps` is empty, in RetainedReplicas::awaited.
// Version 0.5.0 stores both kinds in one list, with the awaited replicas last.
struct ProtectedReplicaRecord {
  NodeId node;
  Epoch version_epoch = {};  // the epoch of UnmergedReplica::version; zero if there is no version
  std::uint64_t version_batch = 0;
  std::vector<Position> gaps = {};

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.number(1, self.node.value);
    visit.number(2, self.version_epoch.value);
    visit.number(3, self.version_batch);
    visit.numbers(4, self.gaps, 2 * UnmergedReplica::kGapsMax);
  }
};

// Writes the retained replicas as the two fields numbered `first` and `first + 1`.
inline void retained_fields(FieldNumber first, const RetainedReplicas& replicas, NumberedWriter& visit) {
  visit.numbers(first, replicas.former_mirrors, limits::kNodesMax);
  std::vector<ProtectedReplicaRecord> records;
  for (const UnmergedReplica& replica : replicas.unmerged) {
    const UnmergedReplica::WinnerVersion version = replica.version.value_or(UnmergedReplica::WinnerVersion{});
    records.push_back({replica.node, version.epoch, version.batch, replica.gaps});
  }
  for (const NodeId node : replicas.awaited) records.push_back({node});
  visit.records(static_cast<FieldNumber>(first + 1), records, limits::kNodesMax);
}

// Reads the retained replicas from the two fields numbered `first` and `first + 1`. Requires: `replicas` is empty.
inline void retained_fields(FieldNumber first, RetainedReplicas& replicas, NumberedReader& visit) {
  visit.numbers(first, replicas.former_mirrors, limits::kNodesMax);
  std::vector<ProtectedReplicaRecord> records;
  visit.records(static_cast<FieldNumber>(first + 1), records, limits::kNodesMax);
  for (ProtectedReplicaRecord& record : records) {
    if (record.gaps.empty()) {
      replicas.awaited.push_back(record.node);
      continue;
    }
    UnmergedReplica replica{record.node, {}, std::move(record.gaps)};
    if (record.version_epoch) replica.version = {record.version_epoch, record.version_batch};
    replicas.unmerged.push_back(std::move(replica));
  }
}

}  // namespace warren::broker
