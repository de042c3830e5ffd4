// The records of a stored catalog, from which recovery restores it.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/catalog/catalog.hpp"
#include "broker/catalog/codec/definition_writes.hpp"

namespace warren::broker {

struct RestoreReport {
  std::vector<std::string> warnings;    // warnings for the log, at most kWarningsMax
  std::vector<DefinitionWrite> writes;  // repairs that must be made durable like the writes of a command; usually empty
};

// The records of a stored catalog, collected in the order in which they were written: first from the store, then from
// the WAL. Every restore() of one image gives an equal catalog.
class CatalogImage {
 public:
  void set(std::string_view key, std::string_view value);
  void erase(std::string_view key);
  void apply(const DefinitionWrite& write);
  // Replaces the image by the records of a catalog_snapshot(). Returns false for an invalid snapshot and keeps the
  // image.
  bool read_snapshot(std::string_view snapshot);
  // Prevents reuse of a queue id that something on disk refers to, even if the queue does not exist.
  void reserve(QueueId queue);

  bool empty() const { return records_.empty(); }
  // Returns the records in the order of their keys.
  std::vector<DefinitionWrite> writes() const;
  // Returns the generation history of the catalog that restore() would produce.
  GenerationHistory generations() const;

  // Describes the first record that this version does not understand, such as "the record of queue 7". Records have
  // passed a checksum, so a newer version wrote it, and the image must not be used.
  std::optional<std::string> find_undecodable() const;

  // Fills the catalog. Skips corrupt records, and records that depend on them, with a warning. Requires: the catalog is
  // empty.
  RestoreReport restore(Catalog& catalog) const;

 private:
  std::map<std::string, std::string, std::less<>> records_;
  QueueId reserved_;
};

}  // namespace warren::broker
