// The metrics of queues with members. RabbitMQ has none of them.
#include "cluster/placement/layout.hpp"
#include "manage/core/metric_table.hpp"
#include "manage/replication/member_state.hpp"

namespace warren::manage {
namespace {

constexpr Metric member_gauge(std::string_view name, std::string_view help, MetricValue<MemberStats> value) {
  return {"queue_member_metrics", name, MetricType::gauge, help, MetricLabels::object, value};
}

constexpr Metric kMemberMetrics[] = {
    member_gauge("queue_members", "Number of members of a queue that has a replica on this node",
                 [](const MemberStats& one) -> double { return broker::members_of(one.definition).size(); }),
    member_gauge(
        "queue_members_wanted", "Target number of members, provided that the cluster has enough nodes",
        [](const MemberStats& one) -> double { return cluster::target_members(one.catalog, one.definition, 0); }),
    member_gauge("queue_members_in_sync", "Members that are online and in sync",
                 [](const MemberStats& one) -> double { return serving_members(one.catalog, one.definition); }),
    member_gauge("queue_without_majority", "1 if the queue has no majority, and can neither confirm nor deliver",
                 [](const MemberStats& one) -> double { return !broker::has_majority(one.catalog, one.definition); }),
    member_gauge(
        "queue_quorum_critical", "1 if the queue would have no majority without this node",
        [](const MemberStats& one) -> double { return is_quorum_critical(one.catalog, one.definition, one.self); }),
};

}  // namespace

std::span<const Metric> member_metrics() { return kMemberMetrics; }

}  // namespace warren::manage
