// The members of quorum queues, streams and delayed exchanges: fixed nodes, of which a majority has each confirmed
// message (decisions 63 and 72). Unless they say otherwise, the functions require QueueDefinition::has_members().
//
// The catalog does not know which members those are. It names a running member as the owner, which is only a candidate
// until it has compared its copy with those of the other members (mirror/election). And it changes the members that
// count only when an owner proposes that (ChangeMembers).
#pragma once

#include <cstddef>
#include <vector>

#include "broker/catalog/assignment/assignment.hpp"
#include "broker/catalog/definitions.hpp"

namespace warren::broker {

class Catalog;

inline constexpr std::size_t kDefaultGroupSize = 3;

// The owner comes first. Joining nodes are not members yet.
std::vector<NodeId> members_of(const QueueDefinition& queue);
// The members and the vacant seats.
inline std::size_t seats_of(const QueueDefinition& queue) {
  return 1 + queue.mirrors.size() - queue.group->joining.size() + queue.group->vacant_seats;
}
inline std::size_t majority_of(const QueueDefinition& queue) { return seats_of(queue) / 2 + 1; }
// These two depend on the nodes that this one reaches, so commands must not use them.
std::vector<NodeId> online_members(const Catalog& catalog, const QueueDefinition& queue);
// Whether the queue can serve, at the latest when its online members have caught up.
bool has_majority(const Catalog& catalog, const QueueDefinition& queue);
// Whether this is one of two nodes and has continued alone. The other one may have done the same, and its generation
// may win; messages that were confirmed here would then lose their order and their offsets. So no queue with members
// serves or changes its members, until the other node has joined or an operator has given it up.
bool are_members_suspended(const Catalog& catalog);

// Chooses the members of a new queue, and sets its owner, mirrors and in-sync set.
void choose_members(const Catalog& catalog, QueueDefinition& queue);
// Returns the nodes that a queue with these `copies` lacks for its initial size: running ones first.
std::vector<NodeId> further_members(const Catalog& catalog, const QueueDefinition& queue,
                                    const std::vector<NodeId>& copies);
// Returns an in-sync mirror that can keep the queue, or none. Also for classic queues.
NodeId healthy_successor(const Catalog& catalog, const QueueDefinition& queue);

// The part of a definition that changes with the state of the nodes.
struct MemberRoles {
  explicit MemberRoles(const QueueDefinition& queue)
      : assignment{queue.owner, queue.mirrors, queue.in_sync}, group(*queue.group) {}

  // Replaces an owner that is down, and takes the members that are down out of the in-sync set.
  void update(const Catalog& catalog);
  // The node has no copy any more, and no seat. An owner stays only if there is no other copy.
  void forget(NodeId node);
  // The node and its data are gone for good. If it was a member, its seat stays vacant.
  void vacate(NodeId node);
  // Makes this node the owner and the only member; the other nodes join again. Requires: it is the owner or in sync.
  void reduce_to(NodeId node);
  // The former owner becomes an in-sync mirror.
  void promote(NodeId mirror);

  friend bool operator==(const MemberRoles&, const MemberRoles&) = default;

  QueueAssignment assignment;
  MemberGroup group;

 private:
  // Returns the running member that most likely wins an election, or none.
  NodeId choose_candidate(const Catalog& catalog) const;
};

}  // namespace warren::broker
