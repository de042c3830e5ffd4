// Commands about policies, and about the mirrors that they want.
#pragma once

#include "broker/catalog/checks.hpp"
#include "broker/catalog/replicated_catalog.hpp"

namespace warren::broker {

// Lives for one command. A change of policies visits no queue: effective policies are found when they are needed, and
// mirrors follow with ReassignMirrors.
class ReplicatedCatalog::PolicyCommands {
 public:
  PolicyCommands(ReplicatedCatalog& catalog, Changes& changes) : catalog_(catalog), changes_(changes) {}

  CheckError execute(const SetPolicy& command);
  CheckError execute(const ClearPolicy& command);
  CheckError execute(const ReassignMirrors& command);

 private:
  // Calls modify(), which returns whether it has changed the vhost's policies. Then mirrors and routes follow them.
  template <class Modify>
  void change_policies(VhostRecord& vhost, Change change, const Modify& modify);

  ReplicatedCatalog& catalog_;
  Changes& changes_;
};

}  // namespace warren::broker
