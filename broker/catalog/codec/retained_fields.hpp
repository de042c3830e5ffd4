// The stored form of RetainedCopies, which queue records and the command SetRetained share.
#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "base/limits.hpp"
#include "broker/catalog/codec/catalog_fields.hpp"
#include "broker/definitions/definitions.hpp"

namespace warren::broker {

// An unmerged replica or, without gaps, an awaited one. Version 0.5.0 kept both in one list, the awaited ones last.
struct ProtectedCopyRecord {
  NodeId node;
  Epoch stamp_epoch = {};  // zero: no stamp
  std::uint64_t stamp_batch = 0;
  std::vector<Position> gaps = {};

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.number(1, self.node.value);
    visit.number(2, self.stamp_epoch.value);
    visit.number(3, self.stamp_batch);
    visit.numbers(4, self.gaps, 2 * UnmergedCopy::kGapsMax);
  }
};

// Writes the fields `first` and `first + 1`.
inline void retained_fields(FieldNumber first, const RetainedCopies& copies, NumberedWriter& visit) {
  visit.numbers(first, copies.former_mirrors, limits::kNodesMax);
  std::vector<ProtectedCopyRecord> records;
  for (const UnmergedCopy& copy : copies.unmerged) {
    const UnmergedCopy::WinnerStamp stamp = copy.stamp.value_or(UnmergedCopy::WinnerStamp{});
    records.push_back({copy.node, stamp.epoch, stamp.batch, copy.gaps});
  }
  for (const NodeId node : copies.awaited) records.push_back({node});
  visit.records(static_cast<FieldNumber>(first + 1), records, limits::kNodesMax);
}

// Reads the fields `first` and `first + 1`. Requires: `copies` is empty.
inline void retained_fields(FieldNumber first, RetainedCopies& copies, NumberedReader& visit) {
  visit.numbers(first, copies.former_mirrors, limits::kNodesMax);
  std::vector<ProtectedCopyRecord> records;
  visit.records(static_cast<FieldNumber>(first + 1), records, limits::kNodesMax);
  for (ProtectedCopyRecord& record : records) {
    if (record.gaps.empty()) {
      copies.awaited.push_back(record.node);
      continue;
    }
    UnmergedCopy copy{record.node, {}, std::move(record.gaps)};
    if (record.stamp_epoch) copy.stamp = {record.stamp_epoch, record.stamp_batch};
    copies.unmerged.push_back(std::move(copy));
  }
}

}  // namespace warren::broker
