#include "manage/topology/policy_rows.hpp"

#include <string>

#include "base/text/json.hpp"
#include "manage/core/columns.hpp"

namespace warren::manage {

using broker::PolicyKind;
using broker::PolicyList;

JsonList policy_rows(const broker::Catalog& catalog, std::string_view vhost, PolicyKind kind) {
  JsonList rows;
  const broker::VhostDefinition* found = catalog.find_vhost(vhost);
  if (found == nullptr) return rows;
  catalog.for_each_policy(found->id, [&](const broker::PolicyDefinition& policy) {
    if (policy.kind != kind) return;
    rows.emplace_back(JsonMap{{"vhost", vhost},
                              {"name", policy.name},
                              {"pattern", policy.pattern},
                              {"apply-to", broker::apply_to_name(policy.apply_to)},
                              {"definition", to_json(value_of(policy.definition))},
                              {"priority", policy.priority}});
  });
  return rows;
}

JsonMap policy_map(const broker::PolicyDefinition& policy) {
  return {{"pattern", policy.pattern},
          {"apply-to", broker::apply_to_name(policy.apply_to)},
          {"definition", value_of(policy.definition)},
          {"priority", policy.priority}};
}

std::optional<std::string> policy_name(const PolicyList::EffectivePolicyPtr& policy, PolicyKind kind) {
  if (policy == nullptr) return {};
  const std::string& name = kind == PolicyKind::user ? policy->user : policy->operators;
  return name.empty() ? std::nullopt : std::optional(name);
}

JsonMap policy_settings(const PolicyList::EffectivePolicyPtr& policy) {
  return policy == nullptr ? JsonMap() : value_of(policy->settings);
}

}  // namespace warren::manage
