// Checks the invariants of a Raft group from outside. They are named as in figure 3 of the paper.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "tests/cluster/raft/sim/node.hpp"

namespace warren::raft::sim {

class InvariantChecker {
 public:
  // The first broken invariant; empty: none.
  const std::string& violation() const { return violation_; }
  void report_violation(std::string what);

  // Election safety and leader completeness.
  void on_elected(const Node& node, Term term);
  // State machine safety.
  void on_applied(const Node& node, const Entry& entry);
  void on_snapshot_installed(const Node& node);
  // Log matching.
  void compare_logs(const std::vector<Node>& nodes);

  void on_definition_proposed(ProposalId proposal_id, const Node& at) {
    guarded_.insert(proposal_id);
    if (!at.disc_alive) must_be_rejected_.insert(proposal_id);
  }
  void on_proposal_committed(ProposalId proposal_id, Index index, const Node& by, const std::vector<Node>& nodes);
  // Acknowledged definitions are on disc members, so they survive if all nodes lose their memory now.
  void check_definitions_durable(const std::vector<Node>& nodes);

  std::size_t definition_count() const { return definitions_.size(); }
  Index last_committed() const { return committed_.empty() ? 0 : committed_.rbegin()->first; }

 private:
  std::string violation_;
  std::map<Term, NodeId> leaders_;
  std::map<Index, Entry> committed_;  // as first applied by a member
  std::map<Index, Term>
      applied_in_term_;  // term of the first member that applied it: it was committed in that term or earlier
  std::map<Index, std::uint64_t> checksums_;  // checksum of the state machine after each entry
  std::set<ProposalId> guarded_;
  std::set<ProposalId> must_be_rejected_;  // definitions proposed on a node that knew no live disc member
  std::vector<Entry> definitions_;         // acknowledged
};

}  // namespace warren::raft::sim
