#include "broker/catalog/assignment/mirror_spec.hpp"

#include <algorithm>
#include <cstdint>
#include <string_view>

#include "broker/catalog/replicated_catalog.hpp"
#include "broker/definitions/mirror_keys.hpp"

namespace warren::broker {
namespace {

std::string_view text_setting(const EffectivePolicy* policy, std::string_view key) {
  const amqp::Value* value = policy == nullptr ? nullptr : policy->settings.find(key);
  const std::string* text = value == nullptr ? nullptr : value->text();
  return text == nullptr ? std::string_view() : std::string_view(*text);
}

std::vector<NodeId> members(const ReplicatedCatalog& catalog, const amqp::Value* names) {
  std::vector<NodeId> nodes;
  const auto* listed = names == nullptr ? nullptr : names->get<amqp::Array>();
  if (listed == nullptr) return nodes;
  for (const amqp::Value& name : *listed)
    if (const std::string* text = name.text())
      if (const NodeDefinition* node = catalog.find_node(*text)) nodes.push_back(node->id);
  return nodes;
}

}  // namespace

bool is_mirrored(const EffectivePolicy* policy) { return !text_setting(policy, kMirrorModeKey).empty(); }

MirrorSpec mirror_spec(const ReplicatedCatalog& catalog, const EffectivePolicy* policy) {
  const std::string_view mode = text_setting(policy, kMirrorModeKey);
  if (mode == "all") return {MirrorSpec::Mode::all, 1, {}};
  if (mode.empty()) return {};
  const amqp::Value* params = policy->settings.find(kMirrorParamsKey);
  if (mode == "nodes") return {MirrorSpec::Mode::nodes, 1, members(catalog, params)};
  const std::int64_t replicas = params == nullptr ? 1 : amqp::as_integer(*params).value_or(1);
  return {MirrorSpec::Mode::exactly, static_cast<std::size_t>(std::max<std::int64_t>(replicas, 1)), {}};
}

bool allows_unsynced_owner(const EffectivePolicy* policy, bool orderly) {
  return text_setting(policy, orderly ? kPromoteOnShutdownKey : kPromoteOnFailureKey) == "always";
}

bool syncs_automatically(const EffectivePolicy* policy) { return text_setting(policy, "ha-sync-mode") == "automatic"; }

}  // namespace warren::broker
