// Operations on user and operator policies. Errors are returned before a proposal is made; the catalog checks again.
#include <fmt/core.h>

#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "amqp/json_values.hpp"
#include "base/features.hpp"
#include "base/regex.hpp"
#include "base/work_budget.hpp"
#include "broker/access/topic_permissions.hpp"
#include "broker/catalog/assignment/member_commands.hpp"
#include "broker/catalog/checks.hpp"
#include "broker/catalog/policies/policy_checks.hpp"
#include "broker/definitions/erlang_terms.hpp"
#include "broker/queue/queue_types.hpp"
#include "broker/queue/stream/reader_arguments.hpp"
#include "broker/queue/stream/stream_type.hpp"
#include "manage/core/arguments.hpp"
#include "manage/core/catalog_scan.hpp"
#include "manage/core/operation_table.hpp"
#include "manage/core/rules.hpp"
#include "manage/http/api_rows.hpp"
#include "manage/http/responses.hpp"
#include "manage/http/routes.hpp"
#include "manage/replication/member_changes.hpp"
#include "manage/topology/policy_preview.hpp"
#include "manage/topology/policy_rows.hpp"
#include "shovel/definitions/definitions.hpp"

namespace warren::manage {
namespace {

using broker::PolicyKind;

AdminError not_valid(const std::string& what) { return admin_error(broker::validation_failed(what)); }

Result<amqp::Table, AdminError> read_definition(const JsonValue& value) {
  if (const auto* map = value.if_object()) return amqp_table(*map);
  const std::string term = broker::erlang_term(amqp_value(value));
  return not_valid(value.if_array() == nullptr ? "parse error while reading policy: " + term
                                               : "definition must be a dictionary: " + term);
}

// Missing options are empty.
std::optional<AdminError> read_options(const JsonMap& arguments, broker::PolicyDefinition& policy) {
  if (const JsonValue* given = arguments.if_contains("priority"); given != nullptr && *given != JsonValue("")) {
    const auto priority = typed_value({"priority", ValueType::integer}, *given);
    if (!priority || !std::in_range<decltype(policy.priority)>(priority->get_int64()))
      return not_valid("priority should be a number, actually was " + broker::erlang_term(amqp_value(*given)));
    policy.priority = static_cast<decltype(policy.priority)>(priority->get_int64());
  }
  const std::string_view apply_to = text_of(arguments, "apply_to");
  if (!apply_to.empty() && !broker::parse_apply_to(apply_to, policy.apply_to))
    return not_valid(
        "apply-to should be one of [all,exchanges,queues,classic_queues,quorum_queues,streams], actually was " +
        broker::erlang_binary_term(apply_to));
  return {};
}

AdminError too_costly(std::string_view names) {
  return not_valid(
      fmt::format("the pattern is too costly to match against {}; anchor it with ^, and repeat .* less often", names));
}

Result<broker::PolicyDefinition, AdminError> read_policy(PolicyKind kind, const JsonMap& arguments) {
  broker::PolicyDefinition policy;
  policy.kind = kind;
  policy.name = text_of(arguments, "name");
  policy.pattern = text_of(arguments, "pattern");
  if (auto failure = read_options(arguments, policy)) return std::move(*failure);
  auto definition = read_definition(arguments.at("definition"));
  if (!definition) return std::move(definition.error());
  policy.definition = std::move(*definition);
  if (const auto error = broker::check_new_policy(policy)) return admin_error(*error);
  if (Regex::compile(policy.pattern)->is_too_costly()) return too_costly("ordinary names");
  return policy;
}

AdminError no_such_policy() { return {"Parameter does not exist", kUnavailable, "no_such_policy", {}}; }

// Whether the policy passes messages to or from an exchange that the policy does not name, or under another key.
bool redirects_messages(const broker::PolicyDefinition& policy) {
  const bool federates_exchanges =
      !broker::federation_key(policy).empty() && broker::applies_to_exchanges(policy.apply_to);
  return federates_exchanges || policy.definition.find("alternate-exchange") != nullptr ||
         policy.definition.find("dead-letter-routing-key") != nullptr;
}

// A policy forwards messages with any routing key, which would bypass the user's topic permissions.
std::optional<AdminError> check_topics(const broker::PolicyDefinition& policy, const std::string& vhost_name,
                                       const AdminContext& context) {
  const access::Principal& user = *context.user->principal();
  if (!user.has_catalog_permissions() || user.has_tag(context.catalog, "administrator")) return std::nullopt;
  const broker::VhostRecord& vhost = *context.catalog.tenants().vhost(vhost_name);
  const auto of_user = vhost.topic_permissions.find(user.account());
  if (of_user == vhost.topic_permissions.end()) return std::nullopt;
  const amqp::Value* dead_letter_exchange = policy.definition.find("dead-letter-exchange");
  for (const auto& entry : of_user->second) {
    const std::string& exchange = entry.first;
    const auto restricts = [&](access::Permission right) {
      return access::restricts_topics(context.catalog, vhost.definition.id, user.account(), exchange, right);
    };
    const bool may_write =
        redirects_messages(policy) || (dead_letter_exchange != nullptr && *dead_letter_exchange->text() == exchange);
    if ((may_write && restricts(access::Permission::write)) ||
        (redirects_messages(policy) && restricts(access::Permission::read)))
      return AdminError{fmt::format("this policy could bypass the topic permissions of user '{}' for {}; ask an "
                                    "administrator to set it",
                                    user.name(), broker::describe_exchange(exchange, vhost_name)),
                        kUnavailable,
                        "not_authorised",
                        {}};
  }
  return std::nullopt;
}

// ---- the operations ----

// A policy must not be accepted if it might silently miss an existing queue or exchange.
template <PolicyKind kKind>
RequestStep set_policy(const JsonMap& arguments, const AdminContext& context) {
  const std::string vhost = vhost_in(arguments);
  if (context.catalog.find_vhost(vhost) == nullptr) return AdminResult(no_such_vhost(vhost));
  Result<broker::PolicyDefinition, AdminError> policy = read_policy(kKind, arguments);
  if (!policy) return AdminResult(std::move(policy.error()));
  if (std::optional<AdminError> refusal = check_topics(*policy, vhost, context))
    return AdminResult(*std::move(refusal));
  if (!broker::federation_key(*policy).empty() && context.catalog.feature_level() >= kPolicyAuthors.level)
    policy->author = shovel::policy_author_for(*context.user->principal(), context.catalog);
  const auto undecided = std::make_shared<std::string>();
  const auto try_name = [undecided, pattern = std::make_shared<Regex>(std::move(*Regex::compile(policy->pattern)))](
                            const std::string& name) {
    if (undecided->empty() && !pattern->try_match(name)) *undecided = name;
  };
  CatalogScan scan{queues_in(context.catalog, vhost), exchanges_in(context.catalog, vhost)};
  scan.on_queue = [try_name](CatalogScan&, const broker::QueueDefinition& queue, const AdminContext&) {
    try_name(queue.name);
  };
  scan.on_exchange = [try_name](CatalogScan&, const broker::Exchange& exchange, const AdminContext&) {
    try_name(exchange.definition.name);
  };
  scan.finish = [undecided, command = broker::SetPolicy{vhost, *std::move(policy)}](
                    Rows&, const AdminContext&) -> RequestStep {
    if (!undecided->empty()) return AdminResult(too_costly(fmt::format("the name '{}'", *undecided)));
    return propose(command);
  };
  return run_scan(std::move(scan), context);
}

RequestStep preview_policy(const JsonMap& arguments, const AdminContext& context) {
  const broker::VhostDefinition* vhost = context.catalog.find_vhost(vhost_in(arguments));
  if (vhost == nullptr) return AdminResult(no_such_vhost(vhost_in(arguments)));
  PolicyChange change{vhost->id, flag_of(arguments, "operator") ? PolicyKind::operators : PolicyKind::user,
                      text_in(arguments, "name")};
  if (arguments.contains("pattern") != arguments.contains("definition"))
    return AdminResult(invalid_argument("specify both a pattern and a definition, or neither to preview a deletion"));
  if (arguments.contains("definition")) {
    Result<broker::PolicyDefinition, AdminError> policy = read_policy(change.kind, arguments);
    if (!policy) return AdminResult(std::move(policy.error()));
    change.policy = *std::move(policy);
  } else if (context.catalog.find_policy(vhost->id, change.kind, change.name) == nullptr) {
    return AdminResult(no_such_policy());
  }
  return preview_policy_change(change, context);
}

RequestStep preview_queue_conversion(const JsonMap& arguments, const AdminContext& context) {
  const std::string_view name = text_of(arguments, "type");
  if (name != "classic" && name != "quorum")
    return refuse("the type must be classic or quorum", kUsage, "bad_argument");
  const broker::QueueDefinition* queue = queue_in(arguments, context);
  if (queue == nullptr)
    return refuse(fmt::format("no queue '{}' in vhost '{}'", text_of(arguments, "queue"), vhost_in(arguments)),
                  kUnavailable, "not_found");
  const broker::QueueType type = broker::queue_type_named(name);
  if (type != queue->type)
    if (const auto error = broker::check_convertible(context.catalog, *queue, type))
      return AdminResult(admin_error(*error));
  return preview_conversion(*queue, type, context);
}

template <PolicyKind kKind>
bool policy_exists(const JsonMap& path, const broker::Catalog& catalog) {
  return catalog.find_policy(vhost_in_path(path, catalog), kKind, text_of(path, "name")) != nullptr;
}

template <PolicyKind kKind>
RequestStep clear_policy(const JsonMap& arguments, const AdminContext& context) {
  std::string vhost = vhost_in(arguments);
  const broker::VhostDefinition* found = context.catalog.find_vhost(vhost);
  if (found == nullptr) return AdminResult(no_such_vhost(vhost));
  const std::string name(text_of(arguments, "name"));
  if (context.catalog.find_policy(found->id, kKind, name) == nullptr) return AdminResult(no_such_policy());
  return propose(broker::ClearPolicy{std::move(vhost), kKind, name});
}

template <PolicyKind kKind>
RequestStep list_policies(const JsonMap& arguments, const AdminContext& context) {
  return list_in_vhosts(arguments, context, [](const broker::Catalog& catalog, const broker::VhostDefinition& vhost) {
    return policy_rows(catalog, vhost.name, kKind);
  });
}

RequestStep set_stream_retention(const JsonMap& arguments, const AdminContext& context) {
  const auto streams = named_member_queues(arguments, context, broker::QueueType::stream, "set the retention of");
  if (!streams) return AdminResult(streams.error());
  const std::string_view age = text_of(arguments, "max_age");
  if (!broker::parse_interval_ms(age))
    return AdminResult(
        invalid_argument("invalid_max_age: specify a number followed by one of the units Y, M, D, h, m or s"));
  broker::PolicyDefinition policy =
      own_policy(context.catalog, *context.catalog.queue(streams->front()), "stream-retention");
  policy.definition.set(broker::kMaxAgeKey, age);
  if (const auto error = broker::check_new_policy(policy)) return AdminResult(admin_error(*error));
  return propose(broker::SetPolicy{vhost_in(arguments), std::move(policy)});
}

// Policies that are compared with a name, as many in each step as its work allows.
struct PolicySearch {
  std::string name;
  JsonList policies;  // that are for objects of its type
  std::size_t next = 0;
  JsonList matching = {};
};

RequestStep continue_search(const std::shared_ptr<PolicySearch>& search) {
  WorkBudget work;
  for (work.refill(limits::kStepUnits); search->next < search->policies.size(); ++search->next) {
    if (work.spent()) return LaterStep{[search](const AdminContext&) { return continue_search(search); }};
    JsonMap& policy = search->policies[search->next].get_object();
    const auto pattern = Regex::compile(text_of(policy, "pattern"));
    if (pattern && pattern->matches(search->name)) search->matching.push_back(std::move(policy));
  }
  std::ranges::stable_sort(search->matching, std::greater(),
                           [](const JsonValue& row) { return integer_of(*row.if_object(), "priority").value_or(0); });
  return AdminResult(std::move(search->matching));
}

RequestStep list_matching_policies(const JsonMap& arguments, const AdminContext& context) {
  const std::string_view type = text_of(arguments, "object_type");
  if (!type.empty() && type != "queue" && type != "exchange")
    return AdminResult(invalid_argument(fmt::format("the object type must be queue or exchange, not '{}'", type)));
  const broker::VhostDefinition* vhost = context.catalog.find_vhost(vhost_in(arguments));
  if (vhost == nullptr) return AdminResult(JsonList());
  const broker::QueueDefinition* queue = context.catalog.find_queue(vhost->id, text_of(arguments, "name"));
  const broker::QueueType queue_type = queue == nullptr ? broker::QueueType::classic : queue->type;
  JsonList policies;
  for (JsonValue& row : policy_rows(context.catalog, vhost_in(arguments), PolicyKind::user)) {
    const broker::PolicyDefinition& policy =
        *context.catalog.find_policy(vhost->id, PolicyKind::user, text_of(row.get_object(), "name"));
    if (is_applicable(policy, type == "exchange" ? std::nullopt : std::optional(queue_type)))
      policies.push_back(std::move(row));
  }
  return continue_search(std::make_shared<PolicySearch>(PolicySearch{text_in(arguments, "name"), std::move(policies)}));
}

constexpr Argument kPolicyDefinition{.name = "definition", .type = ValueType::json, .accepted = kOnlyObjects};

constexpr Option kPolicyPriority{.name = "priority",
                                 .value = "priority",
                                 .meaning = "the matching policy with the highest priority applies (default: 0)",
                                 .type = ValueType::any,
                                 .accepted = {.kind = FieldKind::integer}};
constexpr Option kPolicyTargets{
    .name = "apply_to",
    .value = "kind",
    .meaning = "all, queues, exchanges, classic_queues, quorum_queues or streams (default: all)",
    .accepted = one_of("all, queues, exchanges, classic_queues, quorum_queues, streams")};
const std::initializer_list<Option> kPolicyOptions = {kPolicyPriority, kPolicyTargets};

const ColumnSpecs kPreviewColumns = {"kind",
                                     "name",
                                     "type",
                                     "change",
                                     nullable("policy_before"),
                                     nullable("policy_after"),
                                     nullable("ignored_key"),
                                     integer_column("replicas_lost"),
                                     "harm"};

const ColumnSpecs kPolicyColumns = {"vhost",
                                    "name",
                                    "pattern",
                                    "apply-to",
                                    object_column({"definition", "definition", parsed_json}),
                                    integer_column("priority")};

const Operation kPolicyOperations[] = {
    {.name = "set_policy",
     .meaning = "Sets a policy for queues and exchanges whose names match a pattern; its definition is JSON",
     .arguments = {{"name"}, {"pattern"}, kPolicyDefinition},
     .options = kPolicyOptions,
     .takes_vhost = true,
     .banner = "Setting policy \"{name}\" for pattern \"{pattern}\" to \"{definition}\" for vhost \"{vhost}\" ...",
     .run = set_policy<PolicyKind::user>,
     .required_tag = RequiredTag::policymaker,
     .routes = {{"PUT", "/api/policies/{vhost}/{name}", respond_put, policy_exists<PolicyKind::user>}}},
    {.name = "clear_policy",
     .meaning = "Deletes a policy",
     .arguments = {{"name"}},
     .takes_vhost = true,
     .banner = "Clearing policy \"{name}\" on vhost \"{vhost}\" ...",
     .run = clear_policy<PolicyKind::user>,
     .required_tag = RequiredTag::policymaker,
     .routes = {{"DELETE", "/api/policies/{vhost}/{name}"}}},
    {.name = "preview_policy",
     .meaning =
         "Shows what setting a policy would do to queues and exchanges, or clearing it if only the name is given",
     .arguments =
         {{"name"},
          {"pattern", Presence::optional},
          {.name = "definition", .presence = Presence::optional, .type = ValueType::json, .accepted = kOnlyObjects}},
     .options = {kPolicyPriority, kPolicyTargets, {.name = "operator", .meaning = "it is an operator policy"}},
     .takes_vhost = true,
     .shape = ResultShape::rows,
     .columns = kPreviewColumns,
     .run = preview_policy,
     .required_tag = RequiredTag::policymaker,
     .routes = {{.method = "POST", .path = "/api/policies/{vhost}/{name}/preview", .id = "preview_policy"},
                {.method = "POST",
                 .path = "/api/operator-policies/{vhost}/{name}/preview",
                 .preset = "operator=true",
                 .tag = RequiredTag::administrator,
                 .id = "preview_operator_policy"}}},
    {.name = "preview_conversion",
     .meaning = "Shows what convert_queue would do to the policy, the replicas and the messages of a queue",
     .arguments = {{"queue"}, {.name = "type", .accepted = one_of("classic, quorum")}},
     .takes_vhost = true,
     .shape = ResultShape::rows,
     .columns = kPreviewColumns,
     .run = preview_queue_conversion,
     .routes = {{"POST", "/api/queues/{vhost}/{queue}/convert/preview"}}},
    {.name = "list_policies",
     .meaning = "Lists the policies of a virtual host",
     .options = {{.name = "global", .meaning = "include all virtual hosts"}},
     .takes_vhost = true,
     .shape = ResultShape::rows,
     .banner = "Listing policies for vhost \"{vhost}\" ...",
     .columns = kPolicyColumns,
     .run = list_policies<PolicyKind::user>,
     .required_tag = RequiredTag::management,
     .routes = {{"GET", "/api/policies", respond_plain_list},
                {"GET", "/api/policies/{vhost}", respond_plain_list},
                {.method = "GET",
                 .path = "/api/policies/{vhost}/{name}",
                 .respond = respond_object,
                 .tag = RequiredTag::policymaker}}},
    {.name = "list_policies_that_match",
     .meaning = "Lists the policies whose pattern matches a name; the first one listed takes effect",
     .arguments = {{"name"}},
     .options = {{.name = "object_type", .value = "type", .meaning = "queue or exchange (default: queue)"}},
     .takes_vhost = true,
     .shape = ResultShape::rows,
     .banner = "Listing policies that match \"{name}\" in vhost \"{vhost}\" ...",
     .columns = kPolicyColumns,
     .run = list_matching_policies},
    {.name = "set_stream_retention_policy",
     .meaning = "Sets a policy for one stream with a max-age such as 7D, keeping the other keys of its current policy",
     .arguments = {{"queue"}, {"max_age"}},
     .takes_vhost = true,
     .banner = "Setting retention policy of stream queue {queue} to {max_age} ...",
     .run = set_stream_retention},
    {.name = "set_operator_policy",
     .meaning =
         "Sets an operator policy: limits that policies and arguments cannot exceed, for names matching a pattern",
     .arguments = {{"name"}, {"pattern"}, kPolicyDefinition},
     .options = kPolicyOptions,
     .takes_vhost = true,
     .banner = "Setting operator policy override \"{name}\" for pattern \"{pattern}\" to \"{definition}\" for vhost "
               "\"{vhost}\" ...",
     .run = set_policy<PolicyKind::operators>,
     .routes = {{"PUT", "/api/operator-policies/{vhost}/{name}", respond_put, policy_exists<PolicyKind::operators>}}},
    {.name = "clear_operator_policy",
     .meaning = "Deletes an operator policy",
     .arguments = {{"name"}},
     .takes_vhost = true,
     .banner = "Clearing operator policy \"{name}\" on vhost \"{vhost}\" ...",
     .run = clear_policy<PolicyKind::operators>,
     .routes = {{"DELETE", "/api/operator-policies/{vhost}/{name}"}}},
    {.name = "list_operator_policies",
     .meaning = "Lists the operator policies of a virtual host",
     .options = {{.name = "global", .meaning = "include all virtual hosts"}},
     .takes_vhost = true,
     .shape = ResultShape::rows,
     .banner = "Listing operator policy overrides for vhost \"{vhost}\" ...",
     .columns = kPolicyColumns,
     .run = list_policies<PolicyKind::operators>,
     .required_tag = RequiredTag::management,
     .routes = {{"GET", "/api/operator-policies", respond_plain_list},
                {"GET", "/api/operator-policies/{vhost}", respond_plain_list},
                {.method = "GET",
                 .path = "/api/operator-policies/{vhost}/{name}",
                 .respond = respond_object,
                 .tag = RequiredTag::administrator}}},
};

}  // namespace

std::span<const Operation> policy_operations() { return kPolicyOperations; }

}  // namespace warren::manage
