// The members of quorum queues, streams and delayed exchanges: fixed nodes, of which a majority holds each confirmed
// message (docs/internals/election.md). Unless they say otherwise, the functions require
// QueueDefinition::has_members().
//
// The catalog sees no messages, and does not know which members make up that majority. This limits what it may do by
// itself:
// - It names a running member as the owner, but that is only a candidate until it has compared its replica with those
//   of the other members (mirror/election).
// - It does not change which nodes count for a majority on request. It only marks a node as *joining* or *leaving*. The
//   owner proposes the change itself (ChangeMembers) when the new members hold every confirmed message.
// - A member that is gone with its data leaves a *vacant seat*, which still counts. Suppose that A, B and C of five
//   members hold a message. If B and C just vanished, D and E would be a majority without it.
#pragma once

#include <cstddef>
#include <vector>

#include "broker/catalog/assignment/assignment.hpp"
#include "broker/definitions/definitions.hpp"

namespace warren::broker {

class Catalog;
class ReplicatedCatalog;

inline constexpr std::size_t kDefaultGroupSize = 3;

// Returns the queue's members, the owner first. Joining nodes are not members yet.
std::vector<NodeId> members_of(const QueueDefinition& queue);
// Returns the group size from which the majority is computed: the members, plus lost members that still count.
inline std::size_t seats_of(const QueueDefinition& queue) {
  return 1 + queue.mirrors.size() - queue.group->joining.size() + queue.group->vacant_seats;
}
inline std::size_t majority_of(const QueueDefinition& queue) { return seats_of(queue) / 2 + 1; }
// The number of members that the queue should have, if the cluster has enough nodes.
inline std::size_t wanted_members(const QueueDefinition& queue) {
  return queue.group->wanted_size != 0 ? queue.group->wanted_size : kDefaultGroupSize;
}
// Returns the queue's members that this node can reach. ReplicatedCatalog commands must use neither this function nor
// has_majority(), because a command must have the same result on every node.
std::vector<NodeId> online_members(const Catalog& catalog, const QueueDefinition& queue);
// Whether the queue can serve, at the latest when its online members have caught up: its owner and a majority of its
// members are reachable, and queues with members are not suspended.
bool has_majority(const Catalog& catalog, const QueueDefinition& queue);
// Whether queues with members are suspended: a forced recovery began this generation, and a majority of the nodes has
// not run in it yet. The missing node may have continued alone too, and its generation may win. Messages that were
// confirmed here would then be republished, and lose their order and their offsets. So such queues neither serve
// clients nor change their members until that node has joined, or an operator has declared it failed
// (docs/internals/two-node-split.md).
bool are_members_suspended(const ReplicatedCatalog& catalog);

// Chooses the members of a new queue, and sets its owner, mirrors, in-sync set and wanted number of members.
void choose_members(const ReplicatedCatalog& catalog, QueueDefinition& queue);
// Returns the nodes to add to `replicas` so that the queue reaches its initial group size. Prefers running nodes and,
// among those, nodes in other zones. Requires: `replicas` begins with the owner.
std::vector<NodeId> further_members(const ReplicatedCatalog& catalog, const QueueDefinition& queue,
                                    const std::vector<NodeId>& replicas);
// Returns an in-sync mirror whose node is healthy and is not about to stop, drain or leave the queue, or none. Also
// works for classic queues.
NodeId healthy_successor(const ReplicatedCatalog& catalog, const QueueDefinition& queue);

// A working copy of a queue's owner, mirrors and member group. A command edits it in several steps, and then passes it
// to MemberCommands::apply(), which turns it into one catalog change.
struct MemberRoles {
  explicit MemberRoles(const QueueDefinition& queue)
      : assignment{queue.owner, queue.mirrors, queue.in_sync, queue.move}, group(*queue.group) {}

  // Replaces an owner that is down, takes the members that are down out of the in-sync set, and continues the move.
  void update(const ReplicatedCatalog& catalog);
  // The number of members when all changes in progress are complete.
  std::size_t planned_size() const;
  void set_wanted_size(std::size_t size);
  // Adds a node without a replica as a joining member. It counts toward the majority once it is in sync.
  void invite(NodeId node);
  // Removes a joining node at once, or marks a member as leaving. Returns false if the node is the last member.
  bool dismiss(NodeId node);
  // Cancels the move. Its destination keeps its replica only if it has become a member.
  void cancel_move();
  // Removes the node's replica, and stops counting the node for the majority. An owner stays only if there is no other
  // replica.
  void forget(NodeId node);
  // Removes a node whose data is permanently lost. If it was a member, it still counts for the majority as a vacant
  // seat.
  void vacate(NodeId node);
  // Makes this node the owner and the only member; the other nodes join again. Requires: it is the owner or in sync.
  void reduce_to(NodeId node);
  // Exchanges the roles of a mirror and the owner. The former owner becomes an in-sync mirror; the caller or update()
  // takes it out of that set if it must not be there.
  void promote(NodeId mirror);

  friend bool operator==(const MemberRoles&, const MemberRoles&) = default;

  QueueAssignment assignment;
  MemberGroup group;

 private:
  // Returns the running member that is most likely to win an election, or none. A wrong guess loses no messages, but
  // the candidate must then pass the queue to the winner in another epoch.
  NodeId choose_candidate(const ReplicatedCatalog& catalog) const;
  void continue_move(const ReplicatedCatalog& catalog);
};

}  // namespace warren::broker
