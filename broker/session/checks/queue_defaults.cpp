#include "broker/session/checks/queue_defaults.hpp"

#include <algorithm>

#include "base/limits.hpp"
#include "broker/catalog/checks.hpp"
#include "broker/queue/queue_types.hpp"
#include "broker/session/methods/names.hpp"

namespace warren::broker::session {
namespace {

void add_quorum_arguments(const QueueDefaults& defaults, amqp::Table& arguments) {
  const auto add = [&arguments](std::string_view name, std::int64_t number) {
    if (arguments.find(name) == nullptr) arguments.set(name, number);
  };
  if (defaults.quorum_delivery_limit) add(kDefaultDeliveryLimitArgument, *defaults.quorum_delivery_limit);
  if (defaults.quorum_max_priority != 0) add(kQuorumPriorityArgument, defaults.quorum_max_priority);
}

}  // namespace

QueueType wanted_type(const QueueDefinition& wanted, QueueType default_type) {
  const bool may_have_members =
      wanted.survives_restart() && !wanted.auto_delete && !wanted.name.starts_with(kReservedPrefix);
  return declared_type(wanted.arguments, may_have_members ? default_type : QueueType::classic);
}

void add_defaults(const Catalog& catalog, const QueueDefaults& defaults, QueueDefinition& queue) {
  const bool is_quorum = queue.type == QueueType::quorum;
  // An import may bring the mark along.
  const bool is_by_default = queue.group->has_default_type || queue.arguments.find(kQueueTypeArgument) == nullptr;
  const bool is_marked = is_quorum && is_by_default && catalog.has_feature(kDefaultTypeMarks);
  if (is_marked != queue.group->has_default_type) queue.group.edit().has_default_type = is_marked;
  if (!queue.has_members()) return;
  queue.arguments.set(kQueueTypeArgument, queue_type_name(queue.type));
  if (is_quorum) add_quorum_arguments(defaults, queue.arguments);
  std::int64_t size = is_quorum ? defaults.quorum_members : 0;
  if (const PolicyList::EffectivePolicyPtr policy = catalog.policy_for_queue(queue))
    if (const amqp::Value* value = policy->settings.find(is_quorum ? kGroupSizeKey : "initial-cluster-size"))
      size = amqp::as_integer(*value).value_or(size);
  if (size > 0)
    queue.group.edit().wanted_size = static_cast<std::uint8_t>(std::min<std::int64_t>(size, limits::kNodesMax));
}

}  // namespace warren::broker::session
