#include "cluster/controller/controller_effects.hpp"

#include <iterator>

namespace warren::cluster {
namespace {

template <class T>
void move_to(std::vector<T>& target, std::vector<T>& source) {
  if (target.empty()) return target.swap(source);
  target.insert(target.end(), std::make_move_iterator(source.begin()), std::make_move_iterator(source.end()));
}

}  // namespace

bool ControllerEffects::empty() const {
  return raft_writes.empty() && committed.empty() && session_messages.empty() && admin_replies.empty() &&
         control_messages.empty() && log_lines.empty() && node_events.empty() && !peers_changed && !new_generation &&
         !changed_generation && fatal_error.empty();
}

void ControllerEffects::append(ControllerEffects&& later) {
  move_to(raft_writes, later.raft_writes);
  move_to(committed, later.committed);
  move_to(session_messages, later.session_messages);
  move_to(admin_replies, later.admin_replies);
  move_to(control_messages, later.control_messages);
  move_to(log_lines, later.log_lines);
  move_to(node_events, later.node_events);
  if (fatal_error.empty()) fatal_error = std::move(later.fatal_error);
  peers_changed |= later.peers_changed;
  if (later.new_generation) new_generation = std::move(later.new_generation);
  if (later.changed_generation) changed_generation = std::move(later.changed_generation);
}

ProposalSeq StepEffects::propose(OwnCommand own) {
  commands.push_back(std::move(own));
  return last_proposal + commands.size();
}

}  // namespace warren::cluster
