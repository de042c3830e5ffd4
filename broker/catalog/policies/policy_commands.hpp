// Commands about policies, and about the mirrors that they want.
#pragma once

#include "broker/catalog/checks.hpp"
#include "broker/catalog/replicated_catalog.hpp"

namespace warren::broker {

// Applies one policy command, and lives for that command only. Changing a policy visits no queue: effective policies
// are looked up on demand, and mirrors are adjusted later by ReassignMirrors.
class ReplicatedCatalog::PolicyCommands {
 public:
  PolicyCommands(ReplicatedCatalog& catalog, Changes& changes) : catalog_(catalog), changes_(changes) {}

  CheckError execute(const SetPolicy& command);
  CheckError execute(const ClearPolicy& command);
  CheckError execute(const ReassignMirrors& command);

 private:
  // Calls modify(), which returns whether it has changed the vhost's policies. If so, mirrors and routes are updated to
  // match.
  template <class Modify>
  void change_policies(VhostRecord& vhost, Change change, const Modify& modify);

  ReplicatedCatalog& catalog_;
  Changes& changes_;
};

}  // namespace warren::broker
