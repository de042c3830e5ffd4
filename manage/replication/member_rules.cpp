// Problems of the members of queues. The catalog shows them, so they are found while an owner is down too.
#include "manage/replication/member_rules.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "cluster/placement/layout.hpp"
#include "manage/core/columns.hpp"
#include "manage/core/rules.hpp"
#include "manage/replication/member_state.hpp"

namespace warren::manage {
namespace {

// Returns the nodes whose replicas cannot confirm a message, sorted by name.
struct AbsentReplicas {
  std::vector<std::string_view> down;
  std::vector<std::string_view> behind;  // online, and not in sync
};

AbsentReplicas absent_replicas(const broker::Catalog& catalog, const broker::QueueDefinition& queue) {
  AbsentReplicas absent;
  for (const NodeId node : nodes_with_replica(queue))
    if (!catalog.node_reachable(node))
      absent.down.push_back(node_name(catalog, node));
    else if (node != queue.owner && !contains(queue.in_sync, node))
      absent.behind.push_back(node_name(catalog, node));
  std::ranges::sort(absent.down);
  std::ranges::sort(absent.behind);
  return absent;
}

class MemberRules {
 public:
  MemberRules(const broker::Catalog& catalog, const broker::QueueDefinition& queue, ProblemList& problems)
      : catalog_(catalog), queue_(queue), problems_(problems) {}

  // Requires: the queue is a classic one.
  void examine_promotion() {
    const auto is_reachable = [this](NodeId node) { return catalog_.node_reachable(node); };
    if (catalog_.node_running(queue_.owner) || !queue_.in_sync.empty()) return;
    if (std::ranges::none_of(queue_.mirrors, is_reachable)) return;
    add("mirror_not_promoted", Severity::critical, [&] {
      const std::string owner(node_name(catalog_, queue_.owner));
      return Problem{fmt::format("is unavailable: its node {} is down, and none of its mirrors is in sync. A mirror "
                                 "would have taken over with the policy key ha-promote-on-failure set to always "
                                 "before the failure; setting it now has no effect.",
                                 owner),
                     {{"Start that node. The queue then returns with all its persistent messages."},
                      {"If it will never return, remove it. A mirror then takes over.",
                       {ctl_command({"forget_cluster_node", "--accept-loss"}, {owner})},
                       "the messages that the mirror lacks, and that node's queues without mirrors"}}};
    });
  }

  void examine_seats() {
    if (queue_.group->vacant_seats == 0) return;
    add("vacant_seats", Severity::warning, [&] {
      return Problem{
          fmt::format("has lost {} of its {} members along with their data. The lost members still count toward the "
                      "required majority until the others are known to hold every confirmed message.",
                      int{queue_.group->vacant_seats}, broker::seats_of(queue_)),
          {{"Start all other members and keep them running. The owner then stops counting the lost members."}}};
    });
  }

  void examine_size(std::size_t target_group_size) {
    const std::size_t size = planned_members(queue_);
    if (queue_.group->vacant_seats != 0 || queue_.move.from) return;
    const std::size_t wanted = cluster::target_members(catalog_, queue_, target_group_size);
    // Without a majority the members cannot change, and another problem has the cause.
    if (!broker::has_majority(catalog_, queue_)) return;
    if (size < wanted && spare_node() != nullptr)
      return add("members_missing", Severity::warning, [&] {
        return Problem{fmt::format("has only {} of its {} members.", size, wanted),
                       {{"The cluster adds members automatically after a delay, unless a node has an alarm, an upgrade "
                         "is unfinished, or membership reconciliation is disabled. This command adds one immediately.",
                         {add_command(spare_node()->name)}}}};
      });
    if (!queue_.group->leaving.empty() || (size > 1 && size % 2 != 0)) return;
    if (!absent_replicas(catalog_, queue_).down.empty()) return;
    const broker::NodeDefinition* spare = spare_node();
    if (size == 1 && (spare == nullptr || catalog_.node_count() < broker::kDefaultGroupSize)) return;
    add(size <= 2 ? "no_failure_tolerated" : "even_members", Severity::notice, [&] {
      return Problem{
          size <= 2 ? fmt::format("becomes unavailable if {} fails.",
                                  size == 1 ? "its only member" : "one of its two members")
                    : fmt::format("has {} members, which tolerate no more failures than {}.", size, size - 1),
          {spare == nullptr
               ? Remedy{"Add a node to the cluster, then add a member on that node."}
               : Remedy{"Add a member; three tolerate one failure, five tolerate two.", {add_command(spare->name)}}}};
    });
  }

 private:
  // The text of the problem continues a sentence whose subject is the queue.
  template <class Describe>
  void add(std::string_view rule, Severity severity, const Describe& describe) {
    problems_.add(rule, severity, [&] { return about_queue(catalog_, queue_, describe()); });
  }

  // A node that could become a member, or null.
  const broker::NodeDefinition* spare_node() const {
    const broker::NodeDefinition* spare = nullptr;
    catalog_.for_each_node([&](const broker::NodeDefinition& node) {
      if (broker::takes_new_queues(node) && !queue_.has_replica_on(node.id)) spare = &node;
    });
    return spare;
  }

  std::string add_command(std::string_view node) const {
    const std::string_view vhost = vhost_name(catalog_, queue_.vhost);
    if (queue_.type == broker::QueueType::delayed)
      return ctl_command(
          {"grow", "--vhost-pattern", exact_pattern(vhost), "--queue-pattern", exact_pattern(queue_.name)},
          {node, "all"});
    const std::string_view name = queue_.type == broker::QueueType::stream ? "add_replica" : "add_member";
    if (!queue_.is_partition()) return ctl_command({name, "-p", vhost}, {queue_.name, node});
    return ctl_command({name, "-p", vhost, "--partition", std::to_string(queue_.partitioning->number)},
                       {queue_.name, node});
  }

  const broker::Catalog& catalog_;
  const broker::QueueDefinition& queue_;
  ProblemList& problems_;
};

}  // namespace

void MemberOutages::examine(const broker::Catalog& catalog, const broker::QueueDefinition& queue) {
  const auto count = [&](Kind kind, const std::vector<std::string_view>& nodes) {
    Affected& affected = by_cause_[{kind, fmt::format("{}", fmt::join(nodes, ", "))}];
    if (affected.queues++ == 0) affected.first_subject = subject_of(catalog, queue);
    add_linked_object(affected.objects, object_of(catalog, queue));
  };
  if (!queue.has_members()) {
    std::vector<std::string_view> names;
    for (const NodeId node : irreplaceable_replicas(catalog, queue)) names.push_back(node_name(catalog, node));
    std::ranges::sort(names);
    if (!names.empty()) count(Kind::without_majority, names);
    return;
  }
  const AbsentReplicas absent = absent_replicas(catalog, queue);
  if (broker::are_members_suspended(catalog))
    count(Kind::suspended, {});
  else if (!absent.down.empty() && !broker::has_majority(catalog, queue))  // otherwise only vacant seats are missing
    count(Kind::without_majority, absent.down);
  else if (!absent.behind.empty())
    count(Kind::catching_up, absent.behind);
}

Problem MemberOutages::describe(Kind kind, const std::string& nodes, const Affected& affected) {
  const bool is_one = affected.queues == 1;
  const std::string subject = is_one ? affected.first_subject : fmt::format("{} queues", affected.queues);
  // A problem of several queues is shown to all users, so its text must not name any of them.
  Problem problem{{}, {}, affected.objects.size() == 1 ? affected.objects.front().vhost : "", false, affected.objects};
  switch (kind) {
    case Kind::suspended:
      problem.text =
          fmt::format("{} cannot serve clients: the cluster has continued without a majority of its nodes.", subject);
      problem.remedies = {{"Start the missing nodes, or restore network connectivity."},
                          {"If they will never return, remove them with the command under node_down. The queues then "
                           "serve clients again, with the messages that the remaining replicas contain."}};
      break;
    case Kind::without_majority:
      problem.text = fmt::format("{} can neither confirm nor deliver without {}.", subject, nodes);
      problem.remedies = {{"Start these nodes, or restore network connectivity."}};
      break;
    case Kind::catching_up:
      problem.text =
          fmt::format("{} {} a replica on {} that is not in sync yet.", subject, is_one ? "has" : "have", nodes);
      problem.remedies = {
          {"Wait, and do not stop any other member. If the problem persists, check that node's disk, alarms and "
           "network connectivity."}};
      break;
  }
  return problem;
}

void MemberOutages::report(ProblemList& problems) const {
  for (const auto& entry : by_cause_) {
    const Kind kind = entry.first.first;
    const auto problem = [&] { return describe(kind, entry.first.second, entry.second); };
    switch (kind) {
      case Kind::suspended: problems.add("members_suspended", Severity::critical, problem); break;
      case Kind::without_majority: problems.add("queue_without_majority", Severity::critical, problem); break;
      case Kind::catching_up: problems.add("member_catching_up", Severity::notice, problem); break;
    }
  }
}

void find_member_problems(const broker::Catalog& catalog, const broker::QueueDefinition& queue,
                          std::size_t target_group_size, ProblemList& problems) {
  MemberRules rules(catalog, queue, problems);
  if (!queue.has_members()) return rules.examine_promotion();
  rules.examine_seats();
  rules.examine_size(target_group_size);
}

}  // namespace warren::manage
