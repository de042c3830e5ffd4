#include "broker/session/channel/shares.hpp"

#include <algorithm>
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

void Shares::on_announced(std::size_t partition, NodeId owner, const ActiveConsumer& announced) {
  View& view = partitions_[partition];
  if (view.active != announced.active) view = {announced.active, ++changes_};
  view.is_here = owner == node_;
  view.is_remote = announced.active != 0 && announced.active_node != owner;
  if (claimed_ == partition) claimed_.reset();
}

std::optional<Shares::Wanted> Shares::next_claim() {
  const std::span<const View> views(partitions_.data(), in_use_);
  const auto is_unknown = [](const View& view) { return view.is_available && view.active == 0; };
  // With an incomplete view the shares would be miscounted, and partitions would move without need.
  if (claimed_ || std::ranges::any_of(views, is_unknown)) return std::nullopt;
  constexpr std::uint64_t kViewUnits = 5;
  WorkBudget::spend_from_all(kViewUnits * views.size());
  Counts counts{{self_, 0}};
  for (const View& view : views) counts[view.active] += view.is_available ? 1 : 0;
  const View* wanted = find_surplus(views, counts);
  if (wanted == nullptr) wanted = find_nearer(views, counts);
  if (wanted == nullptr) return std::nullopt;
  claimed_ = static_cast<std::size_t>(wanted - views.data());
  return Wanted{*claimed_, wanted->active};
}

const Shares::View* Shares::find_surplus(std::span<const View> views, const Counts& counts) const {
  const auto best = std::ranges::max_element(views, {}, [&](const View& view) {
    return std::tuple(counts.at(view.active), view.is_here, view.is_remote, view.changed);
  });
  return best != views.end() && counts.at(best->active) >= counts.at(self_) + 2 ? &*best : nullptr;
}

const Shares::View* Shares::find_nearer(std::span<const View> views, const Counts& counts) const {
  const bool has_remote =
      std::ranges::any_of(views, [this](const View& view) { return view.active == self_ && view.is_remote; });
  std::size_t count_min = counts.at(self_) + (has_remote ? 0 : 1);
  const View* best = nullptr;
  for (const View& view : views) {
    if (!view.is_here || !view.is_remote || counts.at(view.active) < count_min) continue;
    best = &view;
    count_min = counts.at(view.active) + 1;
  }
  return best;
}

bool Shares::is_standby() const {
  return std::ranges::count(std::span(partitions_.data(), in_use_), self_, &View::active) == 0;
}

}  // namespace warren::broker
