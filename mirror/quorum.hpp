// The owner's majority logic for a queue with members: which batches a majority holds, and when the membership may
// change (docs/internals/election.md).
//
// An election relies on every majority of the members having each confirmed message. A careless membership change
// breaks that. Suppose that A and B have confirmed a message, C lacks it, and D is added: A and B are two of four, and
// after B has left, C and D are a majority without the message.
//
// So members change one at a time. The owner proposes a change only when a majority of the new members has everything
// that was confirmed. It cannot know when the controller commits the proposal, so from before it proposes until it
// learns the result, a batch needs both a majority of the old members and a majority of the new members (joint
// consensus; Raft paper, 6). Whichever of them the next election asks, it finds every confirmed message.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "broker/definitions/commands.hpp"
#include "broker/definitions/definitions.hpp"
#include "mirror/mirror_progress.hpp"

namespace warren::mirror {

// Computes majorities for a queue with members, and plans membership changes. The size of a majority depends on the
// number of *seats*. A seat is either taken by a member or vacant: its member is gone along with its data, so it holds
// no batch. Joining nodes have no seat.
//
// In all functions, `mirrors` is the progress of the mirrors in the queue's definition. The owner counts as a member
// that holds every batch; PendingConfirms waits for the owner's own fsync.
class Quorum {
 public:
  using Mirrors = std::span<const MirrorProgress>;

  // Updates the membership from the definition. A proposal is valid only for the version that it names, so a new
  // version ends the pending membership change, whether it was committed or not.
  void set_members(const broker::QueueDefinition& definition);
  // Whether the queue has members; false for a classic queue. The functions below require a queue with members.
  bool has_members() const { return seats_ != 0; }

  // The index of the last batch that a majority has on disk (durable_batch) or has received (received_batch); 0 if no
  // majority has caught up. `last_index`: the index of the owner's last batch.
  std::uint64_t durable_batch(Mirrors mirrors, std::uint64_t last_index) const;
  std::uint64_t received_batch(Mirrors mirrors, std::uint64_t last_index) const;
  // Whether the owner and the members for which wanted(progress) is true are a majority; during a change, both before
  // and after it.
  template <class Wanted>
  bool is_majority(Mirrors mirrors, const Wanted& wanted) const {
    return is_majority_after(std::nullopt, mirrors, wanted) &&
           (!change_ || is_majority_after(change_, mirrors, wanted));
  }

  // Chooses the next membership change that the definition asks for, unless one is already proposed. From then on,
  // batches need both the old and the new majority. So it skips a change that would make confirms wait for a lagging
  // mirror, and abandons a change that is not proposed yet if that happens later.
  void plan_change(Mirrors mirrors);
  bool is_changing() const { return change_.has_value(); }
  // Returns the planned membership change, once, as soon as a majority of the new members holds every confirmed batch.
  // `confirmed_index`: the last batch with a confirm. Requires: that batch and the owner's version are on the owner's
  // disk.
  std::optional<broker::ChangeMembers> take_proposal(Mirrors mirrors, std::uint64_t confirmed_index);

 private:
  using Change = std::optional<broker::ChangeMembers>;

  // In the functions below, an empty `change` stands for the current membership.
  std::size_t seats_after(const Change& change) const;
  static bool is_member_after(const Change& change, const MirrorProgress& progress);
  template <class Wanted>
  bool is_majority_after(const Change& change, Mirrors mirrors, const Wanted& wanted) const {
    std::size_t replicas = 1;
    for (const MirrorProgress& progress : mirrors) replicas += is_member_after(change, progress) && wanted(progress);
    return 2 * replicas > seats_after(change);
  }
  using BatchOf = std::uint64_t (MirrorProgress::*)() const;
  std::uint64_t reached_by_majority(const Change& change, Mirrors mirrors, std::uint64_t last_index,
                                    BatchOf batch_of) const;
  std::uint64_t reached_by_both(Mirrors mirrors, std::uint64_t last_index, BatchOf batch_of) const;

  QueueRef queue_;
  std::uint64_t mirrors_version_ = 0;
  // The number of members, including the owner and members that are gone with their data; 0 for a classic queue.
  std::uint8_t seats_ = 0;
  // The number of members that are gone with their data; less than seats_.
  std::uint8_t vacant_seats_ = 0;
  bool is_proposed_ = false;  // change_ has been proposed to the controller
  Change change_;             // the membership change that is planned or proposed
};

}  // namespace warren::mirror
