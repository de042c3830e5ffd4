// The way from the owner of a queue to the controller.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "broker/catalog/commands.hpp"
#include "broker/session/session_messages.hpp"

namespace warren::broker {

// Accepts only commands that name the owner's epoch. Queues, replicators, transfers and deletions have no other access
// to the list of proposals, so they cannot propose something that would still take effect after a failover.
class OwnerProposals {
 public:
  // Requires: the list outlives this.
  OwnerProposals(std::vector<CatalogProposal>& list) : list_(list) {}  // NOLINT(google-explicit-constructor)

  // `from` and `user`: see CatalogProposal.
  template <OwnerCommand Kind>
  void add(Kind command, SessionRef from = {}, std::string user = {}) const {
    list_.push_back({.from = from, .channel = {}, .command = std::move(command), .user = std::move(user)});
  }

 private:
  std::vector<CatalogProposal>& list_;
};

}  // namespace warren::broker
