// Store writes for the changes of a command.
#pragma once

#include <string>
#include <vector>

#include "broker/catalog/catalog.hpp"

namespace warren::broker {

// Sets or erases one record of the stored catalog. An erased record need not exist.
struct DefinitionWrite {
  std::string key;
  std::string value;  // the record's new value; empty if `erased`
  bool erased = false;
};

// Appends the writes for one applied command. They include transient objects: the other nodes continue to use them, and
// a restarted node removes its own with NodeUp. The writes must become durable together and in this order. Requires:
// `after` is the catalog right after the command.
//
// The counters are part of every set of writes, so that no identity is reused and the stored revision matches the
// stored definitions.
void definition_writes(const Catalog& after, const CatalogChanges& applied, std::vector<DefinitionWrite>& writes);

// Returns the write for the catalog's counters alone, which change when a generation starts.
DefinitionWrite counters_write(const Catalog& catalog);

// Appends the records that belong to no vhost and no user.
void add_global_writes(const Catalog& catalog, std::vector<DefinitionWrite>& writes);
// Appends the records of a vhost, except those of its exchanges, queues and bindings.
void add_vhost_writes(const Catalog& catalog, const VhostDefinition& vhost, std::vector<DefinitionWrite>& writes);

// Returns the records of a whole catalog, sorted by key. Equal catalogs have equal records.
std::vector<DefinitionWrite> all_definition_writes(const Catalog& catalog);

}  // namespace warren::broker
