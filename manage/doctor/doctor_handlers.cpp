// The operations doctor and cluster_report.
#include <algorithm>

#include "manage/doctor/cluster_report.hpp"
#include "manage/doctor/rules.hpp"
#include "manage/listings/feature_rows.hpp"
#include "manage/service/request_step.hpp"

namespace warren::manage {
namespace {

RequestStep report_problems(const Rows& rows, const JsonMap&, const AdminContext& context) {
  const broker::Catalog& catalog = context.catalog;
  const broker::UserDefinition* user = catalog.find_user(context.user);
  const bool sees_all =
      context.user.empty() || (user != nullptr && std::ranges::count(user->tags, "administrator") != 0);
  ProblemList problems;
  problems.add_rows(rows);
  find_cluster_problems(context.cluster_status(), catalog, problems);
  // The definitions of a node that does not serve may be outdated.
  if (context.app_running) find_vhost_problems(catalog, problems);
  if (context.app_running && sees_all) find_user_problems(catalog, problems);
  return AdminResult(JsonValue(problems.report([&](std::string_view name) {
    const broker::VhostDefinition* vhost = catalog.find_vhost(name);
    return sees_all || name.empty() ||
           (vhost != nullptr && catalog.find_permission(vhost->id, context.user) != nullptr);
  })));
}

RequestStep doctor(const JsonMap&, const AdminContext& context) {
  return ShardQueryStep{.query = {QueryKind::problems, {}, {}},
                        .local_only = check_supported(kClusterDiagnosis, context.cluster_status()).has_value(),
                        .next_step = report_problems};
}

RequestStep report_with_timeline(const Rows& rows, const JsonMap&, const AdminContext& context) {
  JsonList timeline;
  for (const Row& row : rows) timeline.emplace_back(row.cells);
  return AdminResult(JsonValue(cluster_report(context.cluster_status(), context.catalog, std::move(timeline))));
}

RequestStep report_cluster(const JsonMap&, const AdminContext&) {
  return ShardQueryStep{.query = {QueryKind::timeline, {}, {}}, .local_only = true, .next_step = report_with_timeline};
}

constexpr Handler kDoctorHandlers[] = {{"doctor", doctor}, {"cluster_report", report_cluster}};

}  // namespace

std::span<const Handler> doctor_handlers() { return kDoctorHandlers; }

}  // namespace warren::manage
