#include <doctest/doctest.h>

#include "tests/manage/core/ask.hpp"

namespace warren::manage::testing {

TEST_CASE("join_cluster passes on the member and the node type") {
  const AdminFixture fixture;
  const auto plain = node_command<cluster::JoinCluster>(fixture, "join_cluster", JsonMap{{"member", "b@h"}});
  CHECK(plain.member == "b@h");
  CHECK(plain.kind == broker::NodeKind::disc);
  CHECK_FALSE(plain.accept_loss);
  const auto ram = node_command<cluster::JoinCluster>(
      fixture, "join_cluster", JsonMap{{"member", "b@h"}, {"ram", true}, {"accept_loss", true}}, false);
  CHECK(ram.kind == broker::NodeKind::ram);
  CHECK(ram.accept_loss);
}

TEST_CASE("join_cluster rejects the node itself and contradictory node types") {
  const AdminFixture fixture;
  CHECK(request_error(fixture, "join_cluster", JsonMap{{"member", "a@h"}}).code == kSoftware);
  CHECK(request_error(fixture, "join_cluster", JsonMap{{"member", "b@h"}, {"ram", true}, {"disc", true}}).code ==
        kDataError);
  CHECK(request_error(fixture, "change_cluster_node_type", JsonMap{{"kind", "tape"}}, false).code == kDataError);
}

TEST_CASE("a node changes its type") {
  const AdminFixture fixture;
  CHECK(node_command<cluster::ChangeNodeType>(fixture, "change_cluster_node_type", JsonMap{{"kind", "disk"}}, false)
            .kind == broker::NodeKind::disc);
  CHECK(node_command<cluster::ChangeNodeType>(fixture, "change_cluster_node_type", JsonMap{{"kind", "ram"}}, false)
            .kind == broker::NodeKind::ram);
}

TEST_CASE("only a stopped member can be removed") {
  const AdminFixture fixture;
  CHECK(node_command<cluster::ForgetNode>(fixture, "forget_cluster_node", JsonMap{{"member", "b@h"}}).member == "b@h");
  CHECK(request_error(fixture, "forget_cluster_node", JsonMap{{"member", "x@h"}}).kind == "not_a_cluster_node");
  CHECK(request_error(fixture, "forget_cluster_node", JsonMap{{"member", "a@h"}}).kind == "still_running");
}

TEST_CASE("a node with a stopped broker removes another one only with the offline option") {
  const AdminFixture fixture;
  const JsonMap online = JsonMap{{"member", "b@h"}};
  const JsonMap offline = JsonMap{{"member", "b@h"}, {"offline", true}};
  CHECK(request_error(fixture, "forget_cluster_node", online, false).kind == "offline_node_no_offline_flag");
  CHECK(request_error(fixture, "forget_cluster_node", offline, true).kind == "online_node_offline_flag");
  CHECK(node_command<cluster::ForgetNode>(fixture, "forget_cluster_node", offline, false).offline);
}

}  // namespace warren::manage::testing
