// Finds the definitions that a node gives up when it loses a split brain (docs/internals/two-node-split.md).
//
// Two catalogs alone do not show which side has changed a definition. So a node records a *baseline* before it
// continues alone. Without one, as on a node that has only followed the losing side, every difference counts as its
// own.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "broker/catalog/catalog.hpp"
#include "registry/store/store.hpp"

namespace warren::manage {

struct Baseline {
  std::uint64_t generation = 0;  // of the catalog; see broker::GenerationHistory::current()
  QueueId last_queue = {};
  ExchangeId last_exchange = {};
  std::uint64_t last_binding = 0;
  // Of the names and contents of the definitions that have no ids, such as users and policies; ascending.
  std::vector<std::uint64_t> digests = {};

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.number(1, self.generation);
    visit.number(2, self.last_queue.value);
    visit.number(3, self.last_exchange.value);
    visit.number(4, self.last_binding);
    visit.numbers(5, self.digests, SIZE_MAX);
  }
};

Baseline take_baseline(const broker::Catalog& catalog);

// One side of a split brain.
struct Side {
  const broker::Catalog& catalog;
  const registry::RegistryStore& registry;
};

struct DiscardedDefinitions {
  static constexpr std::size_t kUndoneMax = 1000;

  std::string file = {};  // for import_definitions: what only the loser has, or has changed; empty: there is nothing
  // The loser's deletions and replacements, as phrases: "deletion of user 'bob'". Users come first.
  std::vector<std::string> undone = {};
  std::size_t undone_count = 0;  // including those beyond kUndoneMax
};

// Visits every definition of both sides. `baseline` may be null.
DiscardedDefinitions find_discarded_definitions(const Side& loser, const Side& winner, const Baseline* baseline);

}  // namespace warren::manage
