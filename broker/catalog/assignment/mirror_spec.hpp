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

// Returns whether an unsynchronized mirror may become the owner after the owner's shutdown (if `orderly`) or failure
// (otherwise). By default it may not, so that no confirmed message is lost.
bool allows_unsynced_owner(const EffectivePolicy* policy, bool orderly);

// Returns whether the policy makes new mirrors synchronize without an operator's command.
bool syncs_automatically(const EffectivePolicy* policy);

}  // namespace warren::broker
