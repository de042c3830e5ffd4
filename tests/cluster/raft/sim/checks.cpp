#include "tests/cluster/raft/sim/checks.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

namespace warren::raft::sim {

void InvariantChecker::report_violation(std::string what) {
  if (violation_.empty()) violation_ = std::move(what);
}

void InvariantChecker::on_elected(const Node& node, Term term) {
  const auto [found, first] = leaders_.emplace(term, node.id);
  if (!first && found->second != node.id)
    report_violation(
        fmt::format("election safety: {} and {} lead in term {}", found->second.value, node.id.value, term));
  const Log& log = node.raft->log();
  for (const auto& [index, entry] : committed_) {
    if (index <= log.base().index || applied_in_term_.at(index) >= term) continue;
    if (index > log.last_index() || log.at(index) != entry)
      return report_violation(fmt::format("leader completeness: {} leads in term {} without the committed entry {}",
                                          node.id.value, term, index));
  }
}

void InvariantChecker::on_applied(const Node& node, const Entry& entry) {
  const Index index = entry.id.index;
  const auto [found, first] = committed_.emplace(index, entry);
  if (!first && found->second != entry)
    report_violation(fmt::format("state machine safety: {} applies another entry at {}", node.id.value, index));
  applied_in_term_.emplace(index, node.raft->status().term);
  const auto [sum, news] = checksums_.emplace(index, node.state_machine.checksum);
  if (!news && sum->second != node.state_machine.checksum)
    report_violation(fmt::format("state machine safety: {} comes to another state at {}", node.id.value, index));
}

void InvariantChecker::on_snapshot_installed(const Node& node) {
  const auto sum = checksums_.find(node.state_machine.index);
  if (sum == checksums_.end() || sum->second != node.state_machine.checksum)
    report_violation(fmt::format("state machine safety: {} is given a wrong snapshot at {}", node.id.value,
                                 node.state_machine.index));
}

void InvariantChecker::compare_logs(const std::vector<Node>& nodes) {
  for (const Node& left : nodes) {
    for (const Node& right : nodes) {
      if (!left.running || !right.running || left.id >= right.id) continue;
      const Log& a = left.raft->log();
      const Log& b = right.raft->log();
      bool agreed = false;
      for (Index index = std::min(a.last_index(), b.last_index()); index > std::max(a.base().index, b.base().index);
           --index) {
        const bool same = a.at(index).id == b.at(index).id;
        agreed = agreed || same;
        if (agreed && (!same || a.at(index) != b.at(index)))
          return report_violation(fmt::format("log matching: {} and {} differ at {} before a common entry",
                                              left.id.value, right.id.value, index));
      }
    }
  }
}

void InvariantChecker::on_proposal_committed(ProposalId proposal_id, Index index, const Node& by,
                                             const std::vector<Node>& nodes) {
  const Log& log = by.raft->log();
  if (index <= log.base().index && !committed_.contains(index))
    return report_violation("an answer for what was never applied");
  const Entry entry = index > log.base().index ? log.at(index) : committed_.at(index);
  if (must_be_rejected_.contains(proposal_id))
    report_violation(fmt::format("a definition was accepted at {} without a live disc member", entry.id.index));
  const auto [found, first] = committed_.emplace(entry.id.index, entry);
  applied_in_term_.emplace(index, by.raft->status().term);
  if (!first && found->second != entry)
    report_violation(fmt::format("entry {} was accepted and is another", entry.id.index));
  if (!guarded_.contains(proposal_id)) return;
  definitions_.push_back(entry);
  const auto holds = [&](const Node& node) { return node.kind == kDisc && node.disk.contains(entry); };
  if (std::none_of(nodes.begin(), nodes.end(), holds))
    report_violation(fmt::format("definition {} was acknowledged before a disc held it", entry.id.index));
}

void InvariantChecker::check_definitions_durable(const std::vector<Node>& nodes) {
  for (const Entry& entry : definitions_) {
    const auto holds = [&](const Node& node) { return node.kind == kDisc && node.disk.contains(entry); };
    if (std::none_of(nodes.begin(), nodes.end(), holds))
      return report_violation(
          fmt::format("definition {} was acknowledged and no disc holds it any more", entry.id.index));
  }
}

}  // namespace warren::raft::sim
