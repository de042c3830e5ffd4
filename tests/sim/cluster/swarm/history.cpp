#include "tests/sim/cluster/swarm/history.hpp"

#include <algorithm>

namespace warren::sim::multi_node::swarm {
namespace {

using broker::QueueType;

bool may_apply(const broker::PolicyDefinition& policy, const std::string& queue, QueueType type) {
  if (policy.pattern != "." && policy.pattern != '^' + queue + '$') return false;
  // A policy with a key that the type does not support is skipped as a whole. This is the key that users meet.
  if (type != QueueType::classic && policy.definition.find("ha-mode") != nullptr) return false;
  return broker::applies_to_queues(policy.apply_to, type);
}

bool is_word(const amqp::Value* value, std::string_view word) {
  return value != nullptr && value->text() != nullptr && *value->text() == word;
}

// `key`: a policy key, or an argument without "x-".
void add_rule(std::string_view key, const amqp::Value& value, QueueType type, Rules& rules) {
  const std::int64_t number = amqp::as_integer(value).value_or(kUnreached);
  const bool is_reached = number < kUnreached;
  if (type == QueueType::stream) {
    rules.has_retention |= (key == "max-length-bytes" && is_reached) || (key == "max-age" && !is_word(&value, "1Y"));
    return;
  }
  if (key == "expires") rules.least_expires_ms = std::min(rules.least_expires_ms, number);
  if (key == "max-length-bytes") rules.least_limit_bytes = std::min(rules.least_limit_bytes, number);
  rules.has_ttl |= key == "message-ttl" && is_reached;
  rules.has_length_limit |= key.starts_with("max-length") && is_reached;
  rules.has_delivery_limit |= key.ends_with("delivery-limit") && is_reached;
  rules.has_at_most_once |= key == "dead-letter-strategy" && is_word(&value, "at-most-once");
  rules.promotes_any_mirror |= key.starts_with("ha-promote") && is_word(&value, "always");
}

}  // namespace

Rules History::rules_of(const QueueHistory& queue) const {
  const broker::QueueDefinition& declared = queue.declaration;
  std::vector<QueueType> types{declared.type};
  if (queue.may_be_converted) types = {QueueType::classic, QueueType::quorum};
  Rules rules;
  const amqp::Value* overflow = declared.arguments.find("x-overflow");
  // With reject-publish-dlx a quorum queue drops its head. A classic one accepts dead letters and delayed messages, and
  // dead-letters those that do not fit (docs/internals/dead-letters.md).
  bool may_drop_head = !is_word(overflow, "reject-publish");
  for (const QueueType type : types) {
    for (const auto& [name, value] : declared.arguments.entries) add_rule(name.substr(2), value, type, rules);
    for (const amqp::Table& changes : queue.updates) {
      for (const auto& [name, value] : changes.entries) add_rule(name.substr(2), value, type, rules);
      may_drop_head |= changes.find("x-overflow") != nullptr;
    }
    for (const broker::PolicyDefinition& policy : policies) {
      if (!may_apply(policy, declared.name, type)) continue;
      for (const auto& [key, value] : policy.definition.entries)
        if (key != "delivery-limit" || type == QueueType::quorum) add_rule(key, value, type, rules);
      rules.has_dead_letter_policy |= policy.definition.find("dead-letter-exchange") != nullptr;
      // The policy of a quorum queue overrides the argument.
      may_drop_head |= type == QueueType::quorum && policy.definition.find("overflow") != nullptr;
    }
  }
  rules.drops_head = rules.has_length_limit && may_drop_head;
  return rules;
}

}  // namespace warren::sim::multi_node::swarm
