// The members of quorum queues, streams and delayed exchanges: fixed nodes, of which a majority must be in sync
// (decision 63; Kafka's KIP-966). All functions require QueueDefinition::has_members().
//
// The owner and the in-sync mirrors have every confirmed message on their disks. No failure makes them fewer than a
// majority: the last ones stay in the set while they are down. So every majority of the members has a possible owner.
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
inline std::size_t majority_of(const QueueDefinition& queue) {
  return (1 + queue.mirrors.size() - queue.group->joining.size()) / 2 + 1;
}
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
// Returns the in-sync mirror to which an owner that leaves must transfer the queue. None: it stays for now.
NodeId successor_of_leaving_owner(const Catalog& catalog, const QueueDefinition& queue);

// The part of a definition that changes with the state of the nodes.
struct MemberRoles {
  explicit MemberRoles(const QueueDefinition& queue)
      : assignment{queue.owner, queue.mirrors, queue.in_sync}, group(*queue.group) {}

  // Makes every change that is due and safe: joining nodes that are in sync become members, an owner that is down is
  // replaced, leaving members go, and members that are down leave the in-sync set.
  void update(const Catalog& catalog);
  // Removes a mirror from the in-sync set, unless the rest would be no majority.
  void leave_in_sync_set(NodeId node);
  // The node and its data are gone for good. An owner stays only if there is no other copy.
  void forget(NodeId node);
  // Makes this node the owner and the only member; the other nodes join again. Requires: it is the owner or in sync.
  void reduce_to(NodeId node);
  // The former owner becomes an in-sync mirror.
  void promote(NodeId mirror);

  friend bool operator==(const MemberRoles&, const MemberRoles&) = default;

  QueueAssignment assignment;
  MemberGroup group;

 private:
  std::size_t member_count() const { return 1 + assignment.mirrors.size() - group.joining.size(); }
};

}  // namespace warren::broker
