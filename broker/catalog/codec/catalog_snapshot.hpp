// Encodes a whole catalog.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/work_budget.hpp"
#include "broker/catalog/catalog.hpp"
#include "broker/catalog/codec/definition_writes.hpp"

namespace warren::broker {

// Encodes the catalog. Equal catalogs produce equal snapshots. CatalogImage::read_snapshot() reads one. The restored
// catalog is equal and handles further commands in the same way, unless restore() reports warnings.
//
//   snapshot = u8 version, u32 count, record*        record = u32 length, key, u32 length, value        keys ascend
std::string catalog_snapshot(const Catalog& catalog);

// Builds the same snapshot as catalog_snapshot() in steps, while commands change the catalog. It first reads the
// objects and tracks changes until its records equal the catalog. It then writes the records, and ignores further
// changes.
class SnapshotBuilder {
 public:
  // Requires: the catalog outlives this, and is not reset meanwhile.
  explicit SnapshotBuilder(const Catalog& catalog);

  // Tracks the changes of a command. Must be called after every command.
  void on_applied(const CatalogChanges& applied);
  // Reads catalog objects until the budget is spent. The snapshot shows the catalog as it is when has_read_all()
  // becomes true.
  void read_some(WorkBudget& work);
  bool has_read_all() const { return has_read_all_; }
  // Writes records until the budget is spent. Returns whether the snapshot is complete. Requires: has_read_all().
  bool write_some(WorkBudget& work);
  std::string take() { return std::move(snapshot_); }

 private:
  // Returns whether all bindings of the exchange have been read.
  bool read_exchange(const Exchange& exchange, WorkBudget& work);
  void set(std::string key, std::string value);
  void set_all(std::vector<DefinitionWrite> writes);

  const Catalog& catalog_;
  std::vector<QueueId> queues_;                 // the queues that have not been read yet
  std::vector<std::string> users_;              // the users that have not been read yet
  std::vector<VhostId> vhosts_;                 // the vhosts that have not been read yet
  std::vector<ExchangeId> exchanges_;           // the exchanges that have not been read yet
  std::uint64_t last_binding_ = 0;              // the number of the last binding read from the current exchange
  std::map<std::string, std::string> records_;  // the records that have not been written to snapshot_ yet
  std::size_t bytes_ = 0;                       // upper bound of the size of all records
  bool has_read_all_ = false;
  std::string snapshot_;
};

}  // namespace warren::broker
