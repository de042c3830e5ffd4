// Formats a member's messages and effects as lines of text.
#pragma once

#include <string>

#include "cluster/raft/effects.hpp"
#include "cluster/raft/raft.hpp"

namespace warren::raft::testing {

std::string text_of(LogId id);
std::string text_of(const Entry& entry);
std::string text_of(const Configuration& configuration);
std::string text_of(const RaftMessage& message);
std::string text_of(const Persist& persist);
std::string text_of(const StateMachineInput& effect);
std::string text_of(const ProposalResult& answer);
std::string text_of(const RaftEvent& event);
std::string text_of(const Status& status);

}  // namespace warren::raft::testing
