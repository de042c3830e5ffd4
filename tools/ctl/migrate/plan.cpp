#include "tools/ctl/migrate/plan.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "tools/ctl/migrate/definitions.hpp"
#include "tools/ctl/migrate/quorum_ttl.hpp"

namespace warren::ctl {
namespace {

void add_findings(const Findings& more, MigrationPlan& plan) {
  plan.findings.insert(plan.findings.end(), more.begin(), more.end());
}

void keep_queues_of_scope(const MigrationScope& scope, Survey& survey) {
  JsonList kept;
  for (JsonValue& queue : survey.queues)
    if (scope.has_queue(text_of(fields_of(queue), "vhost"), text_of(fields_of(queue), "name")))
      kept.push_back(std::move(queue));
  survey.queues = std::move(kept);
}

void plan_connections(const Survey& survey, const JsonMap& source, const MigrationScope& scope, MigrationPlan& plan) {
  for (const JsonValue& vhost : list_of(source, "vhosts"))
    if (const std::string_view name = text_of(fields_of(vhost), "name"); scope.has_vhost(name))
      plan.vhosts.emplace_back(name);
  plan.limited_vhosts = limited_vhosts(survey, plan.vhosts);
  if (!plan.limited_vhosts.empty())
    plan.findings.push_back(
        {fmt::format(
             "RabbitMQ has a connection limit, so the migration uses only one connection in each of these vhosts: '{}'",
             fmt::join(plan.limited_vhosts, "', '")),
         "If the clients need all connections or channels, raise the limit by one connection with two channels."});
}

// The password of the default user is public. So that user gives way to RabbitMQ's user of that name, or to none.
void plan_default_user(const Survey& survey, JsonMap& present, MigrationPlan& plan) {
  const JsonList& users = list_of(survey.definitions, "users");
  const auto guest =
      std::ranges::find(users, "guest", [](const JsonValue& user) { return text_of(fields_of(user), "name"); });
  if (guest != users.end() && is_default_user(fields_of(*guest))) return;
  if (!remove_default_user(present) || guest != users.end()) return;
  plan.deletes_default_user = true;
  plan.findings.push_back({"Warren has the default administrator guest with the password guest, but RabbitMQ does not",
                           "The migration deletes it before it moves any message."});
}

void plan_import(Survey& survey, JsonMap& present, const MigrationRequest& request, MigrationPlan& plan) {
  plan_default_user(survey, present, plan);
  if (!request.scope.vhost.empty()) keep_vhost(survey.definitions, request.scope.vhost);
  add_findings(findings_of(survey, request.has_external_backend), plan);
  plan.changed_defaults = changed_defaults_of(survey);
  plan.new_ttls = new_quorum_ttls(survey.definitions, survey.definitions, survey.version());
  if (plan.new_ttls.empty() && request.is_resumed)
    plan.new_ttls = new_quorum_ttls(survey.definitions, present, survey.version());
  add_findings(plan.new_ttls, plan);
  plan.definitions = missing_definitions(survey.definitions, request.is_resumed ? present : JsonMap());
  // The definitions that refer to a refused one are refused in the next round.
  for (JsonList refused; !(refused = request.refused_of(plan.definitions)).empty();) {
    for (const JsonValue& row : refused)
      plan.findings.push_back({fmt::format("Not imported: {}", text_of(fields_of(row), "error")),
                               "Change it on RabbitMQ, or define a replacement with that name on Warren.", true});
    remove_refused(plan.definitions, refused);
  }
}

void plan_export(const Survey& survey, JsonMap& present, const MigrationScope& scope, MigrationPlan& plan) {
  if (!scope.vhost.empty()) keep_vhost(present, scope.vhost);
  const JsonList& users = list_of(survey.definitions, "users");
  // An operator has deleted this user on RabbitMQ, or given it another password.
  if (std::ranges::none_of(users, [](const JsonValue& user) { return is_default_user(fields_of(user)); }))
    remove_default_user(present);
  plan.definitions = missing_definitions(present, survey.definitions);
  plan.definitions.erase("global_parameters");
  remove_links(plan.definitions);
  add_findings(findings_of_return(survey, present, plan.definitions), plan);
  if (!survey.is_warren()) remove_own_policy_keys(plan.definitions);
}

}  // namespace

MigrationPlan plan_migration(Survey survey, JsonMap present, const MigrationRequest& request) {
  MigrationPlan plan;
  if (request.is_outbound) remove_link_objects(present);
  keep_queues_of_scope(request.scope, survey);
  const bool lacks_queues = !request.is_outbound && !request.scope.queue_pattern.empty() && survey.queues.empty();
  // A queue may have been converted since it came to Warren. Before that, another type is more likely a mistake.
  plan.findings = conflicts_of(survey, present, request.is_outbound || request.is_resumed);
  plan.has_conflicts = !plan.findings.empty();
  if (lacks_queues) plan.findings.push_back({"No queue matches --queues", "Only definitions will be copied."});
  plan_connections(survey, request.is_outbound ? present : survey.definitions, request.scope, plan);
  if (request.is_outbound)
    plan_export(survey, present, request.scope, plan);
  else
    plan_import(survey, present, request, plan);
  return plan;
}

}  // namespace warren::ctl
