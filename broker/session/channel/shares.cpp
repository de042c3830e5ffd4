#include "broker/session/channel/shares.hpp"

#include <algorithm>
#include <map>
#include <span>
#include <tuple>

#include "base/work_budget.hpp"

namespace warren::broker {

void Shares::resize(std::size_t all, std::size_t in_use) {
  partitions_.resize(all);
  in_use_ = in_use;
}

void Shares::reset(std::size_t partition, bool is_available) {
  partitions_[partition] = {.is_available = is_available};
  if (claimed_ == partition) claimed_.reset();
}

void Shares::on_announced(std::size_t partition, ConsumerIdentity active) {
  if (partitions_[partition].active != active) partitions_[partition] = {active, ++changes_};
  if (claimed_ == partition) claimed_.reset();
}

std::optional<Shares::Wanted> Shares::next_claim() {
  const std::span<const View> views(partitions_.data(), in_use_);
  const auto is_unknown = [](const View& view) { return view.is_available && view.active == 0; };
  // With an incomplete view the shares would be miscounted, and partitions would move without need.
  if (claimed_ || std::ranges::any_of(views, is_unknown)) return std::nullopt;
  constexpr std::uint64_t kViewUnits = 5;
  WorkBudget::spend_from_all(kViewUnits * views.size());
  std::map<ConsumerIdentity, std::size_t> shares;
  for (const View& view : views) shares[view.active] += view.is_available ? 1 : 0;
  const auto best = std::ranges::max_element(
      views, {}, [&](const View& view) { return std::tuple(shares[view.active], view.changed); });
  if (best == views.end() || shares[best->active] < shares[self_] + 2) return std::nullopt;
  claimed_ = static_cast<std::size_t>(best - views.begin());
  return Wanted{*claimed_, best->active};
}

bool Shares::is_standby() const {
  return std::ranges::count(std::span(partitions_.data(), in_use_), self_, &View::active) == 0;
}

}  // namespace warren::broker
