// Answers nodes that look for their cluster, or ask whether they are still members. No I/O.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/log_line.hpp"
#include "cluster/membership/formation_messages.hpp"
#include "cluster/membership/membership_view.hpp"

namespace warren::cluster {

struct FormationServiceEffects {
  LogLines log;
  struct Reply {
    std::uint64_t rpc_id = 0;
    std::string response;
  };
  std::vector<Reply> replies;
  // A catalog command to propose. The driver reports the outcome with on_proposal_result().
  struct Proposal {
    std::uint64_t rpc_id = 0;
    broker::Command command;
  };
  std::vector<Proposal> proposals;
};

class FormationService {
 public:
  explicit FormationService(NodeIdentity self) : self_(std::move(self)) {}

  // Handles another node's FormationRequest or RejoinRequest. Returns false if the request is for another service.
  bool on_request(std::uint64_t rpc_id, std::string_view request, const MembershipView& view,
                  FormationServiceEffects& effects);
  // Answers the RPC whose proposal has finished. `error` is empty if the proposal was committed.
  void on_proposal_result(std::uint64_t rpc_id, std::string error, FormationServiceEffects& effects);

 private:
  struct Rejoin {
    std::string name;
    std::string lost_data_warning;
  };

  MemberState membership(const FormationRequest& request, const MembershipView& view) const;
  void rejoin(std::uint64_t rpc_id, const RejoinRequest& request, const MembershipView& view,
              FormationServiceEffects& effects);

  const NodeIdentity self_;
  std::map<std::uint64_t, Rejoin> pending_rejoins_;  // the rejoin requests whose proposal is pending, keyed by RPC id
};

}  // namespace warren::cluster
