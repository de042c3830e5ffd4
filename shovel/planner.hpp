// Finds all links that the catalog defines, in steps, and chooses a node for each. Equal catalogs give equal plans.
#pragma once

#include <functional>
#include <map>
#include <vector>

#include "base/regex.hpp"
#include "base/work_budget.hpp"
#include "broker/catalog/catalog.hpp"
#include "shovel/plan.hpp"

namespace warren::shovel {

// Builds a Plan for each link in one pass over the catalog. The pass takes several steps, between which the catalog may
// change.
class Planner {
 public:
  static constexpr std::size_t kLinksPerVhostMax = 20'000;
  // Each link keeps its own copy of its upstream's definition. This limits their total JSON size per vhost.
  static constexpr std::size_t kUpstreamBytesPerVhostMax = 16 << 20;
  static constexpr std::size_t kUpstreamsPerObjectMax = 100;

  // `nodes`: the nodes that can run links. `cluster_id`: this cluster's unique id. Requires: the catalog outlives the
  // planner.
  Planner(const broker::Catalog& catalog, std::uint64_t cluster_id, std::vector<NodeId> nodes,
          std::function<void(Plan)> on_plan);

  // Continues the pass, and returns true when it is complete. The work counts against all WorkBudgets of the thread.
  bool step(const WorkBudget& work);

 private:
  // A running migration of the vhost, and the queues that were found for it.
  struct Migration {
    std::string name;
    Regex queue_pattern;
    bool has_one_part = false;
    std::map<std::string, std::vector<QueueId>> parts = {};
  };

  const broker::ParameterDefinition* parameter(std::string_view component, std::string_view name) const;
  std::vector<std::string> names_of(std::string_view component) const;
  void enter_vhost(VhostId id);
  void plan_shovel(const std::string& name);
  // Returns the named queue if `end` refers to this cluster and the queue exists, otherwise null.
  const broker::QueueDefinition* local_queue(const Uri& end, std::string_view name) const;
  void plan_exchange(ExchangeId id);
  void plan_queue(QueueId id);
  void add_to_migration(const broker::QueueDefinition& queue, Migration& migration) const;
  void plan_migration(const Migration& planned);
  // Plans the links of a federated exchange or queue. `object` supplies the kind, name, version and preferred node.
  void plan_federation(const Plan& object, const broker::EffectivePolicy* policy);
  // Plans the link to one upstream. `set`: the upstream set that contains `entry`, or null. `chooser`: the user whose
  // policy or upstream set selected the upstream.
  void plan_upstream(Plan plan, const JsonMap& entry, const broker::ParameterDefinition* set, std::string_view chooser);
  // Assigns the plan to a node, keeping its preferred node if that node can run it.
  void place(Plan plan);

  const broker::Catalog& catalog_;
  const std::uint64_t cluster_id_;
  const std::vector<NodeId> nodes_;
  const std::function<void(Plan)> on_plan_;
  std::vector<VhostId> vhosts_;  // the vhosts still to visit

  // The vhost being visited. The members below count its links and list its unvisited objects.
  VhostId vhost_;
  std::string vhost_name_;
  std::size_t links_ = 0;
  std::size_t upstream_bytes_ = 0;
  std::vector<std::string> shovels_;
  std::vector<ExchangeId> exchanges_;
  std::vector<QueueId> queues_;  // the vhost's unvisited queues, in descending order
  std::vector<Migration> migrations_;
};

}  // namespace warren::shovel
