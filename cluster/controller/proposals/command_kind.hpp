// How the controller treats a catalog command.
#pragma once

#include "broker/catalog/catalog.hpp"
#include "broker/definitions/commands.hpp"
#include "cluster/raft/persistent_state.hpp"

namespace warren::cluster {

// Whether everything that a command creates or changes disappears when its node stops.
bool is_transient(const broker::Command& command, const broker::Catalog& catalog);
// Whether the command may create a new route for messages, or a new name that clients can refer to.
bool is_declaration(const broker::Command& command);
raft::EntryType entry_type_of(const broker::Command& command);
// Whether the command may be applied in several parts, so that follow-up commands must finish it (Catalog::rest_of).
bool may_have_parts(const broker::Command& command);

}  // namespace warren::cluster
