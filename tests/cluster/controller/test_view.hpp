// A view of a cluster of disc nodes, for tests of single components. It is node 1's view, which is the leader.
#pragma once

#include <vector>

#include "cluster/controller/cluster_view.hpp"
#include "cluster/controller/disc_rule.hpp"
#include "cluster/controller/members/freshness.hpp"

namespace warren::cluster::testing {

struct TestView {
  explicit TestView(std::uint32_t nodes) {
    std::vector<raft::Member> members;
    cluster::ClusterMembers known;
    for (std::uint32_t id = 1; id <= nodes; ++id) {
      (void)catalog.apply(broker::AddNode{"n" + std::to_string(id), broker::NodeKind::disc, "h", 1});
      (void)catalog.apply(broker::NodeUp{NodeId(id), id, "h", 1});
      members.push_back({NodeId(id), kDiscMember, true, id});
      known.members.emplace_back(id);
    }
    raft.configuration = applied = raft::Configuration(std::move(members));
    raft.role = raft::Role::leader;
    raft.leader = NodeId(1);
    raft.member_id = 1;
    raft.promoted = true;
    cluster::DetectorEffects ignored;
    detector.step(known, 0, ignored);
  }

  // All other nodes have been unresponsive for longer than the wait limit.
  void isolate() {
    cluster::DetectorEffects ignored;
    for (Instant now = 0; now <= 5000; now += 50) detector.step(cluster::DetectorTick{}, now, ignored);
  }

  ClusterView view() const {
    return {.identity = identity,
            .handling = handling,
            .catalog = catalog,
            .raft = raft,
            .log = log,
            .applied_configuration = applied,
            .generation = generation,
            .detector = detector,
            .outages = outages,
            .peer_statuses = peer_statuses,
            .freshness = freshness,
            .proposals = proposals,
            .definition_limits = definition_limits,
            .is_disc_alive = true,
            .has_peers = catalog.node_count() > 1};
  }

  NodeIdentity identity;
  NetsplitHandling handling;
  broker::Catalog catalog;
  raft::Status raft;
  raft::Log log;
  raft::Configuration applied;
  LogGeneration generation{7, {}, {}};
  cluster::FailureDetector detector{NodeId(1), {}, 0};
  Outages outages{60'000, 1000, 1000};
  PeerStatuses peer_statuses;
  Freshness freshness{DetectorSettings{}};
  LocalProposals proposals;
  DefinitionLimits definition_limits;
};

}  // namespace warren::cluster::testing
