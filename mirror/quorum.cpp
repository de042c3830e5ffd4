#include "mirror/quorum.hpp"

#include <algorithm>
#include <array>
#include <functional>
#include <utility>

#include "base/limits.hpp"
#include "broker/catalog/assignment/members.hpp"

namespace warren::mirror {

using ChangeKind = broker::ChangeMembers::Kind;

void Quorum::set_members(const broker::QueueDefinition& definition) {
  queue_ = definition.ref;
  seats_ = definition.has_members() ? static_cast<std::uint8_t>(broker::seats_of(definition)) : 0;
  vacant_seats_ = definition.group->vacant_seats;
  if (std::exchange(mirrors_version_, definition.mirrors_version) == definition.mirrors_version) return;
  change_.reset();
  is_proposed_ = false;
}

std::size_t Quorum::seats_after(const Change& change) const {
  if (!change) return seats_;
  // A new member takes a vacant seat if there is one.
  if (change->kind == ChangeKind::add) return vacant_seats_ == 0 ? seats_ + 1u : seats_;
  return change->kind == ChangeKind::remove ? seats_ - 1u : std::size_t{seats_} - vacant_seats_;
}

bool Quorum::is_member_after(const Change& change, const MirrorProgress& progress) {
  return change && change->node == progress.node ? change->kind == ChangeKind::add : progress.is_member;
}

// ---- progress ----

// Returns the highest batch that the owner and enough members have. With five seats the owner needs two members: if
// they are at 9, 7, 4 and 2, that is batch 7.
std::uint64_t Quorum::reached_by_majority(const Change& change, Mirrors mirrors, std::uint64_t last_index,
                                          BatchOf batch_of) const {
  const std::size_t needed = seats_after(change) / 2;  // beside the owner
  if (needed == 0) return last_index;
  std::array<std::uint64_t, limits::kNodesMax> storage;
  std::size_t count = 0;
  for (const MirrorProgress& progress : mirrors)
    if (is_member_after(change, progress)) storage[count++] = (progress.*batch_of)();
  if (count < needed) return 0;
  const std::span batches(storage.data(), count);
  std::ranges::nth_element(batches, batches.begin() + static_cast<std::ptrdiff_t>(needed - 1), std::greater{});
  return batches[needed - 1];
}

std::uint64_t Quorum::reached_by_both(Mirrors mirrors, std::uint64_t last_index, BatchOf batch_of) const {
  const std::uint64_t by_old = reached_by_majority(std::nullopt, mirrors, last_index, batch_of);
  if (!change_) return by_old;
  return std::min(by_old, reached_by_majority(change_, mirrors, last_index, batch_of));
}

std::uint64_t Quorum::durable_batch(Mirrors mirrors, std::uint64_t last_index) const {
  return reached_by_both(mirrors, last_index, &MirrorProgress::durable_batch);
}

std::uint64_t Quorum::received_batch(Mirrors mirrors, std::uint64_t last_index) const {
  return reached_by_both(mirrors, last_index, &MirrorProgress::received_batch);
}

// ---- changes of the members ----

void Quorum::plan_change(Mirrors mirrors) {
  if (is_proposed_) return;
  const auto follows = [](const MirrorProgress& one) { return one.has_caught_up() && !one.is_lagging; };
  const auto plan = [&](ChangeKind kind, NodeId node) {
    change_ = broker::ChangeMembers{queue_, mirrors_version_, kind, node};
    return is_majority_after(change_, mirrors, follows);
  };
  // Additions come first, so that a member that is replaced stays until its successor counts.
  bool has_joining = false;
  for (const MirrorProgress& progress : mirrors) {
    has_joining |= !progress.is_member;
    if (!progress.is_member && follows(progress) && plan(ChangeKind::add, progress.node)) return;
  }
  for (const MirrorProgress& progress : mirrors)
    if (progress.is_leaving && plan(ChangeKind::remove, progress.node)) return;
  // A vacant seat is kept for a node that is joining.
  if (vacant_seats_ != 0 && !has_joining && plan(ChangeKind::remove_seats, {})) return;
  change_.reset();
}

std::optional<broker::ChangeMembers> Quorum::take_proposal(Mirrors mirrors, std::uint64_t confirmed_index) {
  if (!change_ || is_proposed_) return std::nullopt;
  const auto has_all = [&](const MirrorProgress& one) {
    return one.has_caught_up() && one.durable_batch() >= confirmed_index;
  };
  is_proposed_ = is_majority_after(change_, mirrors, has_all);
  return is_proposed_ ? change_ : std::nullopt;
}

}  // namespace warren::mirror
