// Rows and columns about policies.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/text/json.hpp"
#include "broker/catalog/catalog.hpp"

namespace warren::manage {

// Returns a row for each of the vhost's policies of this kind, sorted by name, with its definition as JSON text. The
// list is empty if the vhost does not exist.
JsonList policy_rows(const broker::Catalog& catalog, std::string_view vhost, broker::PolicyKind kind);

// The fields of a policy in a definitions file, without name and vhost.
JsonMap policy_map(const broker::PolicyDefinition& policy);

// Returns the name of the effective policy of this kind, if any.
std::optional<std::string> policy_name(const broker::PolicyList::EffectivePolicyPtr& policy, broker::PolicyKind kind);
// The merged settings of user and operator policy; empty if there is none.
JsonMap policy_settings(const broker::PolicyList::EffectivePolicyPtr& policy);

}  // namespace warren::manage
