// Tells operators what this node discards when it loses a split brain: saves its definitions to a file, and produces
// the log lines and the event (docs/internals/two-node-split.md, step 3).
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "broker/catalog/codec/catalog_image.hpp"
#include "broker/catalog/codec/definition_writes.hpp"
#include "cluster/controller/controller.hpp"
#include "manage/definitions/discarded.hpp"
#include "shard/shard_io.hpp"
#include "shard/shard_settings.hpp"

namespace warren::shard {

// The prefix of the file in the data directory that stores the discarded definitions. The time and ".json" follow it.
inline constexpr std::string_view kDiscardedDefinitionsPrefix = "discarded-definitions-";

class SplitReport {
 public:
  // Requires: the arguments outlive this.
  SplitReport(const ShardSettings& settings, const broker::Catalog& catalog) : settings_(settings), catalog_(catalog) {}

  void restore(const cluster::RaftStateRecords& records);
  // Records the current definitions as the baseline for finding this node's own changes later. Call when a forced
  // recovery begins, before the rest of the log is applied. Returns the baseline's record, which a disc node must
  // store.
  broker::DefinitionWrite take_baseline();
  // Determines which definitions the snapshot `next` discards. Call before it replaces the catalog, on disk or in
  // memory. `registry`: the node's current registry store.
  void on_snapshot(const broker::CatalogImage& next, const registry::RegistryStore& next_registry,
                   const registry::RegistryStore& registry, const cluster::Controller& controller);

  // Adds the file and the log lines to `effects`, if a snapshot has discarded anything in this step.
  void collect_effects(const Now& now, ShardEffects& effects);
  // Returns and clears the pending event about the resolved split brain. Call it only when the node has rejoined, or
  // the event would not reach other nodes.
  std::optional<cluster::SplitResolved> take_event() { return std::exchange(event_, std::nullopt); }
  // Whether an event is pending, and this node has adopted the winner's catalog.
  bool has_event() const { return event_ && catalog_.counters().generations.current() == reported_generation_; }

 private:
  const ShardSettings& settings_;
  const broker::Catalog& catalog_;
  std::optional<manage::Baseline> baseline_;
  std::uint64_t reported_generation_ = 0;  // generation of the last snapshot that discarded something
  std::string winner_;
  // The definitions that a snapshot discarded in this step, until collect_effects() takes them.
  std::optional<manage::DiscardedDefinitions> discarded_;
  std::optional<cluster::SplitResolved> event_;
};

}  // namespace warren::shard
