// Reads the mirror settings of an effective policy (docs/guides/mirroring.md).
#pragma once

#include "broker/catalog/assignment/assignment.hpp"
#include "broker/definitions/policy.hpp"

namespace warren::broker {

class ReplicatedCatalog;

// Returns whether the policy sets a mirror mode. `policy` is null if there is no policy.
bool is_mirrored(const EffectivePolicy* policy);

// Returns the mirrors that the policy wants. Ignores names of nodes that are not members.
MirrorSpec mirror_spec(const ReplicatedCatalog& catalog, const EffectivePolicy* policy);

// Returns whether a mirror that is not in sync may become owner after an orderly shutdown of the owner, or otherwise
// after its failure. By default it may not, so that no confirmed message is lost.
bool allows_unsynced_owner(const EffectivePolicy* policy, bool orderly);

// Returns whether new mirrors catch up without a command.
bool syncs_automatically(const EffectivePolicy* policy);

}  // namespace warren::broker
