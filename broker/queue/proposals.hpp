// The catalog changes that a session, or the owner of a queue, proposes to the controller.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "broker/definitions/commands.hpp"
#include "broker/queue/queue_protocol.hpp"

namespace warren::broker {

// A catalog command for the controller. The session `from`, if set, receives a ProposalReply. DeleteOwnedQueue and
// VetoDeletion are answered with DeletionResult instead, and their `from` names only a node and a shard.
struct CatalogProposal {
  SessionRef from;
  ChannelRef channel;
  Command command;
  std::string user = {};  // user who requested the change; empty: the broker itself
  // If true, `command` is ignored, and the reply waits until all shards have applied the catalog.
  bool is_barrier = false;
};

// A restricted view of the proposal list that accepts only commands that name the owner's epoch. Queues, replicators,
// transfers and deletions have no other access to the list, so they cannot propose something that would still take
// effect after a failover.
class OwnerProposals {
 public:
  // Requires: the list outlives this.
  OwnerProposals(std::vector<CatalogProposal>& list) : list_(list) {}  // NOLINT(google-explicit-constructor)

  // Proposes a command. `from`: the recipient of the reply, if any. `user`: who requested the change; empty for the
  // broker itself.
  template <OwnerCommand Kind>
  void add(Kind command, SessionRef from = {}, std::string user = {}) const {
    list_.push_back({.from = from, .channel = {}, .command = std::move(command), .user = std::move(user)});
  }

 private:
  std::vector<CatalogProposal>& list_;
};

}  // namespace warren::broker
