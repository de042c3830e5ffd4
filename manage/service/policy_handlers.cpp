// Operations on user and operator policies. Errors are returned before a proposal is made; the catalog checks again.
#include <fmt/core.h>

#include <algorithm>
#include <charconv>
#include <functional>

#include "base/regex.hpp"
#include "broker/catalog/policies/erlang_terms.hpp"
#include "broker/catalog/policies/policy_checks.hpp"
#include "manage/listings/policy_rows.hpp"
#include "manage/protocol/json.hpp"
#include "manage/service/amqp_values.hpp"
#include "manage/service/request_step.hpp"

namespace warren::manage {
namespace {

using broker::PolicyKind;

AdminError not_valid(const std::string& what) { return admin_error(broker::validation_failed(what)); }

Result<amqp::Table, AdminError> read_definition(std::string_view text) {
  const Result<JsonValue, std::string> value = read_json(text);
  if (!value) return AdminError{"JSON decoding error. Reason: " + value.error(), kUnavailable, "bad_json", {}};
  if (const auto* map = value->if_object()) return amqp_table(*map);
  const std::string term = broker::erlang_term(amqp_value(*value));
  return not_valid(value->if_array() == nullptr ? "parse error while reading policy: " + term
                                                : "definition must be a dictionary: " + term);
}

// Missing options are empty.
std::optional<AdminError> read_options(const JsonMap& arguments, broker::PolicyDefinition& policy) {
  const std::string_view priority = text_of(arguments, "priority");
  const auto read = std::from_chars(priority.data(), priority.data() + priority.size(), policy.priority);
  if (!priority.empty() && (read.ec != std::errc() || read.ptr != priority.data() + priority.size()))
    return not_valid("priority should be a number, actually was " + broker::erlang_binary_term(priority));
  const std::string_view apply_to = text_of(arguments, "apply_to");
  if (!apply_to.empty() && !broker::parse_apply_to(apply_to, policy.apply_to))
    return not_valid(
        "apply-to should be one of [all,exchanges,queues,classic_queues,quorum_queues,streams], actually was " +
        broker::erlang_binary_term(apply_to));
  return {};
}

// ---- the operations ----

template <PolicyKind kKind>
RequestStep set_policy(const JsonMap& arguments, const AdminContext& context) {
  std::string vhost = vhost_in(arguments);
  if (context.catalog.find_vhost(vhost) == nullptr) return AdminResult(no_such_vhost(vhost));
  broker::PolicyDefinition policy;
  policy.kind = kKind;
  policy.name = text_of(arguments, "name");
  policy.pattern = text_of(arguments, "pattern");
  if (auto failure = read_options(arguments, policy)) return AdminResult(std::move(*failure));
  auto definition = read_definition(text_of(arguments, "definition"));
  if (!definition) return AdminResult(std::move(definition.error()));
  policy.definition = std::move(*definition);
  if (const auto error = broker::check_new_policy(policy)) return AdminResult(admin_error(*error));
  return propose(broker::SetPolicy{std::move(vhost), std::move(policy)});
}

template <PolicyKind kKind>
RequestStep clear_policy(const JsonMap& arguments, const AdminContext& context) {
  std::string vhost = vhost_in(arguments);
  const broker::VhostDefinition* found = context.catalog.find_vhost(vhost);
  if (found == nullptr) return AdminResult(no_such_vhost(vhost));
  const std::string name(text_of(arguments, "name"));
  if (context.catalog.find_policy(found->id, kKind, name) == nullptr)
    return AdminResult(AdminError{"Parameter does not exist", kUnavailable, "no_such_policy", {}});
  return propose(broker::ClearPolicy{std::move(vhost), kKind, name});
}

template <PolicyKind kKind>
RequestStep list_policies(const JsonMap& arguments, const AdminContext& context) {
  return AdminResult(rows_of_vhosts(
      arguments, context, [&context](std::string_view vhost) { return policy_rows(context.catalog, vhost, kKind); }));
}

RequestStep list_matching_policies(const JsonMap& arguments, const AdminContext& context) {
  const std::string_view type = text_of(arguments, "object_type");
  if (!type.empty() && type != "queue" && type != "exchange")
    return AdminResult(invalid_argument(fmt::format("the object type must be queue or exchange, not '{}'", type)));
  JsonList rows;
  for (JsonValue& row : policy_rows(context.catalog, vhost_in(arguments), PolicyKind::user)) {
    const JsonMap& policy = *row.if_object();
    broker::ApplyTo apply_to{};
    const auto pattern = Regex::parse(text_of(policy, "pattern"));
    const bool applies = broker::parse_apply_to(text_of(policy, "apply-to"), apply_to) &&
                         (type == "exchange" ? applies_to_exchanges(apply_to) : applies_to_queues(apply_to));
    if (applies && pattern && pattern->matches(text_of(arguments, "name"))) rows.push_back(std::move(row));
  }
  std::ranges::stable_sort(rows, std::greater(),
                           [](const JsonValue& row) { return integer_of(*row.if_object(), "priority").value_or(0); });
  return AdminResult(std::move(rows));
}

constexpr Handler kPolicyHandlers[] = {
    {"set_policy", set_policy<PolicyKind::user>},
    {"clear_policy", clear_policy<PolicyKind::user>},
    {"list_policies", list_policies<PolicyKind::user>},
    {"list_policies_that_match", list_matching_policies},
    {"set_operator_policy", set_policy<PolicyKind::operators>},
    {"clear_operator_policy", clear_policy<PolicyKind::operators>},
    {"list_operator_policies", list_policies<PolicyKind::operators>},
};

}  // namespace

std::span<const Handler> policy_handlers() { return kPolicyHandlers; }

}  // namespace warren::manage
