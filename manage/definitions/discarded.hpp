// Finds the definitions that a node discards when it loses a split brain (docs/internals/two-node-split.md).
//
// Two catalogs alone do not show which side changed a definition, so a node records a *baseline* before it continues
// alone. Without a baseline, as on a node that only followed the losing side, every difference counts as the loser's
// change.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "broker/catalog/catalog.hpp"
#include "registry/store/store.hpp"

namespace warren::manage {

struct Baseline {
  std::uint64_t generation = 0;  // the catalog's generation; see broker::GenerationHistory::current()
  QueueId last_queue = {};
  ExchangeId last_exchange = {};
  std::uint64_t last_binding = 0;
  // Sorted digests of the name and content of each definition that has no id, such as users and policies.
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

  std::string file = {};  // a definitions file with what the losing side added or changed; empty if there is nothing
  // The loser's deletions and replacements, as phrases: "deletion of user 'bob'". Users come first.
  std::vector<std::string> undone = {};
  // The number of the loser's deletions and replacements, including those omitted from `undone` (kUndoneMax).
  std::size_t undone_count = 0;
};

// Returns the definitions that the loser of a split brain discards. Visits every definition of both sides. `baseline`
// may be null.
DiscardedDefinitions find_discarded_definitions(const Side& loser, const Side& winner, const Baseline* baseline);

}  // namespace warren::manage
