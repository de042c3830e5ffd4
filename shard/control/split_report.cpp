#include "shard/control/split_report.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>
#include <span>
#include <utility>

#include "base/record_tags.hpp"
#include "base/records.hpp"
#include "shard/divergent/divergent_queue.hpp"

namespace warren::shard {
namespace {

// `doctor` shows only the first line.
constexpr std::size_t kUndonePerLineMax = 10;

std::string summary_of(const cluster::SplitResolved& split, std::size_t undone_count) {
  std::string text = fmt::format(
      "partition: the split brain has ended: the side of node {} won. This node has discarded its own definitions and "
      "closed its client connections, and republishes its messages.",
      split.winner);
  if (!split.file.empty())
    text +=
        fmt::format(" Definitions that the winner lacks or has in another form are saved for import_definitions in {}.",
                    split.file);
  if (undone_count == 0) return text + " No deletion or password change was undone";
  text += fmt::format(" Undone: {}", fmt::join(split.undone, ", "));
  if (undone_count > split.undone.size())
    text += fmt::format(", and {} more in the log", undone_count - split.undone.size());
  return text;
}

}  // namespace

void SplitReport::restore(const cluster::RaftStateRecords& records) {
  const auto found = records.find(raft::record_key(RaftStateTag::baseline));
  if (found != records.end() && !read_record(found->second, baseline_.emplace())) baseline_.reset();
}

broker::DefinitionWrite SplitReport::take_baseline() {
  baseline_ = manage::take_baseline(catalog_);
  return {raft::record_key(RaftStateTag::baseline), write_record(*baseline_)};
}

void SplitReport::on_snapshot(const broker::CatalogImage& next, const registry::RegistryStore& next_registry,
                              const registry::RegistryStore& registry, const cluster::Controller& controller) {
  const cluster::ClusterView view = controller.view();
  if (!view.has_definitions() || view.identity.kind == broker::NodeKind::witness) return;
  const broker::GenerationHistory generations = next.generations();
  const std::optional<DiscardedChanges> changes = find_discarded_changes(catalog_.counters(), generations);
  if (!changes || std::exchange(reported_generation_, generations.current()) == generations.current()) return;
  broker::Catalog winner;
  (void)next.restore(winner);
  const bool has_baseline =
      changes->has_own_generation && baseline_ && baseline_->generation == changes->common_generation;
  manage::DiscardedDefinitions found = manage::find_discarded_definitions({catalog_, registry}, {winner, next_registry},
                                                                          has_baseline ? &*baseline_ : nullptr);
  // A winner that has only missed failovers has undone nothing that an operator could repeat.
  if (!changes->has_own_generation && found.file.empty() && found.undone.empty()) return;
  winner_ = view.generation.recovered_by;
  discarded_ = std::move(found);
}

void SplitReport::collect_effects(const Now& now, ShardEffects& effects) {
  if (!discarded_) return;
  manage::DiscardedDefinitions found = *std::exchange(discarded_, std::nullopt);
  cluster::SplitResolved split{winner_, settings_.identity.name};
  if (!found.file.empty()) {
    split.file = fmt::format("{}/{}{:%Y%m%dT%H%M%S}Z.json", settings_.data_directory, kDiscardedDefinitionsPrefix,
                             fmt::gmtime(now.wall_s));
    effects.saved_file = SavedFile{split.file, std::move(found.file)};
  }
  std::span<const std::string> rest = found.undone;
  const auto take_line = [&rest] {
    const auto line = rest.first(std::min(rest.size(), kUndonePerLineMax));
    rest = rest.subspan(line.size());
    return line;
  };
  std::ranges::copy(take_line(), std::back_inserter(split.undone));
  effects.log.push_back(
      fault_line(LastingFault::split_brain, summary_of(split, found.undone_count), LogLevel::warning));
  while (!rest.empty())
    effects.log.emplace_back(fmt::format("partition: also undone: {}", fmt::join(take_line(), ", ")));
  event_ = std::move(split);
}

}  // namespace warren::shard
