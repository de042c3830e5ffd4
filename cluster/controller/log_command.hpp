// A catalog command or a batch of the registry in the Raft log, with the id of its proposal.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/ids.hpp"
#include "broker/definitions/commands.hpp"

namespace warren::cluster {

// Numbers the proposals of one process, from 1.
using ProposalSeq = std::uint64_t;

struct LogCommand {
  NodeId proposer;
  std::uint64_t incarnation = 0;  // of the proposer's process
  ProposalSeq seq = 0;
  bool transient = false;           // everything it creates disappears with its node, so a single node does not sync it
  std::string user;                 // the user who requested it; empty: the broker
  std::string command;              // encoded with broker::encode
  ProposalSeq lowest_pending = 0;   // the proposer has the results of all lower numbers
  std::string registry_batch = {};  // in place of `command`

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.number(1, self.proposer.value);
    visit.number(2, self.incarnation);
    visit.number(3, self.seq);
    visit.flag(4, self.transient);
    visit.text(5, self.user);
    visit.text(6, self.command);
    visit.number(7, self.lowest_pending);
    visit.text(8, self.registry_batch);
  }
};

std::string encode(const LogCommand& command);
bool decode(std::string_view bytes, LogCommand& command);

}  // namespace warren::cluster
