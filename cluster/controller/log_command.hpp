// The payload of a Raft log entry: a catalog command or a batch of service registry changes, with its proposal's id.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/ids.hpp"
#include "broker/definitions/commands.hpp"

namespace warren::cluster {

// The sequence number of a proposal. Each process numbers its proposals from 1.
using ProposalSeq = std::uint64_t;

struct LogCommand {
  NodeId proposer;
  std::uint64_t incarnation = 0;  // identifies the proposer's process
  ProposalSeq seq = 0;
  // The command affects only objects that disappear with their node, so a single node skips the fsync.
  bool transient = false;
  std::string user;                 // the user who requested the change; empty if the broker did
  std::string command;              // the catalog command, encoded with broker::encode
  ProposalSeq lowest_pending = 0;   // the proposer has received the results of all proposals below this number
  std::string registry_batch = {};  // service registry changes; set instead of `command`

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
