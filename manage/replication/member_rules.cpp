// Problems of the members of one queue. The catalog shows them, so they are found while the owner is down too.
#include <fmt/format.h>

#include "cluster/placement/layout.hpp"
#include "manage/core/columns.hpp"
#include "manage/core/rules.hpp"
#include "manage/replication/member_state.hpp"

namespace warren::manage {
namespace {

class MemberRules {
 public:
  MemberRules(const broker::Catalog& catalog, const broker::QueueDefinition& queue, ProblemList& problems)
      : catalog_(catalog), queue_(queue), problems_(problems) {
    for (const NodeId node : nodes_with_copy(queue))
      if (!catalog.node_reachable(node))
        down_.push_back(node_name(catalog, node));
      else if (node != queue.owner && !contains(queue.in_sync, node))
        behind_.push_back(node_name(catalog, node));
  }

  void examine_availability() {
    if (broker::are_members_suspended(catalog_))
      return add("members_suspended", Severity::critical, [&] {
        return Problem{"does not serve: the cluster has continued without a majority of its nodes.",
                       {{"Start the missing nodes, or repair the network."}}};
      });
    // With all nodes up, only vacant seats can be missing.
    if (!down_.empty() && !broker::has_majority(catalog_, queue_))
      return add("queue_without_majority", Severity::critical, [&] {
        return Problem{fmt::format("neither confirms nor delivers without {}.", fmt::join(down_, ", ")),
                       {{"Start these nodes, or repair the network."}}};
      });
    if (!down_.empty())
      add("member_down", Severity::warning, [&] {
        const bool has_spare = serving_members(catalog_, queue_) > broker::majority_of(queue_);
        Problem problem{fmt::format("lacks its copy on {}{}.", fmt::join(down_, ", "),
                                    has_spare ? "" : ", and tolerates no further failure"),
                        {{"Start the node. By default, a member that is down for 15 minutes is replaced."}}};
        if (const broker::NodeDefinition* spare = spare_node())
          problem.remedies.push_back({"Or replace it.", {command(true, spare->name), command(false, down_.front())}});
        return problem;
      });
    if (!behind_.empty())
      add("member_catching_up", Severity::notice, [&] {
        return Problem{fmt::format("has a copy on {} that is not in sync yet.", fmt::join(behind_, ", ")),
                       {{"Wait, and stop no other member. If it lasts, check that node's disk, alarms and links."}}};
      });
  }

  void examine_seats() {
    if (queue_.group->vacant_seats == 0) return;
    add("vacant_seats", Severity::warning, [&] {
      return Problem{fmt::format("has lost {} of its {} members with their data. They count for its majority until the "
                                 "others are known to have every confirmed message.",
                                 int{queue_.group->vacant_seats}, broker::seats_of(queue_)),
                     {{"Start all other members, and stop none of them. The owner then removes the vacant seats."}}};
    });
  }

  void examine_size(std::size_t target_group_size) {
    const std::size_t size = planned_members(queue_);
    if (queue_.group->vacant_seats != 0 || queue_.move.from) return;
    const std::size_t wanted = cluster::target_members(catalog_, queue_, target_group_size);
    if (size < wanted && spare_node() != nullptr)
      return add("members_missing", Severity::warning, [&] {
        return Problem{fmt::format("has only {} of its {} members.", size, wanted),
                       {{"The cluster adds members by itself within seconds, unless a node has an alarm, an upgrade is "
                         "unfinished, or the reconciliation is off. This adds one at once.",
                         {command(true, spare_node()->name)}}}};
      });
    if (!down_.empty() || !queue_.group->leaving.empty() || (size > 1 && size % 2 != 0)) return;
    const broker::NodeDefinition* spare = spare_node();
    if (size == 1 && (spare == nullptr || catalog_.node_count() < broker::kDefaultGroupSize)) return;
    add(size <= 2 ? "no_failure_tolerated" : "even_members", Severity::notice, [&] {
      return Problem{
          size <= 2 ? fmt::format("stops if {} fails.", size == 1 ? "its only member" : "one of its two members")
                    : fmt::format("has {} members, which tolerate no more failures than {}.", size, size - 1),
          {spare == nullptr
               ? Remedy{"Add a node to the cluster, and then to the members."}
               : Remedy{"Add a member; three tolerate one failure, five tolerate two.", {command(true, spare->name)}}}};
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
      if (broker::takes_new_queues(node) && !queue_.has_copy_on(node.id)) spare = &node;
    });
    return spare;
  }

  std::string command(bool adds, std::string_view node) const {
    const std::string_view vhost = vhost_name(catalog_, queue_.vhost);
    if (queue_.type == broker::QueueType::delayed)
      return ctl_command({adds ? "grow" : "shrink", "--vhost-pattern", exact_pattern(vhost), "--queue-pattern",
                          exact_pattern(queue_.name)},
                         {node}) +
             (adds ? " all" : "");
    const std::string name =
        fmt::format("{}_{}", adds ? "add" : "delete", queue_.type == broker::QueueType::stream ? "replica" : "member");
    if (!queue_.is_partition()) return ctl_command({name, "-p", vhost}, {queue_.name, node});
    return ctl_command({name, "-p", vhost, "--partition", std::to_string(queue_.partitioning->number)},
                       {queue_.name, node});
  }

  const broker::Catalog& catalog_;
  const broker::QueueDefinition& queue_;
  ProblemList& problems_;
  std::vector<std::string_view> down_;    // nodes with a copy
  std::vector<std::string_view> behind_;  // online, and not in sync
};

}  // namespace

void find_member_problems(const broker::Catalog& catalog, const broker::QueueDefinition& queue,
                          std::size_t target_group_size, ProblemList& problems) {
  if (!queue.has_members()) return;
  MemberRules rules(catalog, queue, problems);
  rules.examine_availability();
  rules.examine_seats();
  rules.examine_size(target_group_size);
}

}  // namespace warren::manage
