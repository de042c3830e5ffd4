#include "cluster/controller/proposals/proposals.hpp"

#include <doctest/doctest.h>

#include <algorithm>

#include "base/limits.hpp"
#include "tests/cluster/controller/test_cluster.hpp"

namespace warren::proposals_test {

using namespace warren::cluster;
using namespace warren::cluster::testing;
using Kinds = broker::NodeKind;

TEST_CASE("a proposal that is lost on its way to the leader is sent again, after later ones") {
  ControllerCluster cluster;
  cluster.start({Kinds::disc, Kinds::disc, Kinds::disc});
  const std::uint32_t leader = cluster.leader().value;
  const std::uint32_t other = leader == 1 ? 2 : 1;
  cluster.node(other).disconnected = true;
  cluster.node(other).controller->on_admin_request(71, {}, broker::AddVhost{"lost"}, cluster.now);
  cluster.run_until_idle();
  cluster.node(other).disconnected = false;
  CHECK(cluster.add_vhost(other, "later") == "");
  cluster.advance(1500);
  for (std::uint32_t at = 1; at <= 3; ++at) CHECK(cluster.node(at).catalog->find_vhost("lost") != nullptr);
  const std::vector<AdminReply>& answers = cluster.node(other).admin_replies;
  const auto found = std::ranges::find(answers, AdminRequestId{71}, &AdminReply::request_id);
  REQUIRE(found != answers.end());
  CHECK_FALSE(found->error.has_value());
  CHECK(found->changed);
}

TEST_CASE("the end of a connection does not overtake its lost declaration of an exclusive queue") {
  ControllerCluster cluster;
  cluster.start({Kinds::disc, Kinds::disc, Kinds::disc});
  const std::uint32_t other = cluster.leader().value == 1 ? 2 : 1;
  REQUIRE(cluster.add_vhost(other, "v") == "");
  const SessionRef session{SessionId(9), NodeId(other), 0};
  broker::QueueDefinition queue;
  queue.vhost = cluster.node(other).catalog->find_vhost("v")->id;
  queue.name = "q";
  queue.owner = session.node;
  queue.exclusive_owner = session;
  cluster.node(other).disconnected = true;
  cluster.node(other).controller->propose({session, {}, broker::DeclareQueue{queue}}, cluster.now);
  cluster.run_until_idle();
  cluster.node(other).disconnected = false;
  cluster.node(other).controller->propose({{}, {}, broker::DeleteExclusiveQueues{session}}, cluster.now);
  cluster.advance(3000);
  CHECK(cluster.node(other).catalog->counters().queue != QueueId());
  CHECK(cluster.node(other).catalog->find_queue(queue.vhost, "q") == nullptr);
}

TEST_CASE("a change of definitions waits while a lost quorum may return") {
  ControllerCluster cluster;
  cluster.settings.wait_limit_ms = ControllerCluster::kShortWaitLimit_ms;
  cluster.start({Kinds::disc, Kinds::disc});
  cluster.node(1).disconnected = true;
  for (const char* name : {"at once", "later", "later still"}) {
    cluster.node(2).controller->on_admin_request(80, {}, broker::AddVhost{name}, cluster.now);
    cluster.advance(350);
  }
  cluster.advance(1000);
  CHECK(cluster.node(2).admin_replies.size() == 3);
  for (const AdminReply& answer : cluster.node(2).admin_replies) CHECK_FALSE(answer.error.has_value());
}

TEST_CASE("a failed change that a recovery commits counts as use when the user repeats it") {
  ControllerCluster cluster;
  cluster.feature_levels = {{1, kFeatureLevel}, {2, kFeatureLevel}};
  cluster.start({Kinds::disc, Kinds::disc});
  const std::uint32_t leader = cluster.leader().value;
  cluster.node(leader).disconnected = true;
  REQUIRE(cluster.add_vhost(leader, "v", 5000).starts_with("no majority"));
  cluster.advance(cluster.settings.wait_limit_ms + 5000);
  REQUIRE(cluster.node(leader).catalog->find_vhost("v") != nullptr);
  CHECK_FALSE(cluster.node(leader).controller->generation().is_used);
  REQUIRE(cluster.add_vhost(leader, "v") == "");
  CHECK(cluster.node(leader).controller->generation().is_used);
}

TEST_CASE("no change is rejected if the majority returns in time") {
  ControllerCluster cluster;
  cluster.start({Kinds::disc, Kinds::disc, Kinds::disc});
  cluster.node(2).disconnected = cluster.node(3).disconnected = true;
  cluster.advance(1000);
  cluster.node(1).controller->on_admin_request(81, {}, broker::AddVhost{"v"}, cluster.now);
  cluster.advance(500);
  cluster.node(2).disconnected = cluster.node(3).disconnected = false;
  cluster.advance(3000);
  REQUIRE(cluster.node(1).admin_replies.back().request_id == 81);
  CHECK_FALSE(cluster.node(1).admin_replies.back().error.has_value());
}

TEST_CASE("a client's change waits for an unresponsive majority, but an operator's does not") {
  ControllerCluster cluster;
  cluster.start({Kinds::disc, Kinds::disc, Kinds::disc});
  cluster.node(2).disconnected = cluster.node(3).disconnected = true;
  cluster.advance(3000);
  cluster.node(1).controller->propose({{SessionId(9), NodeId(1), 0}, {}, broker::AddVhost{"client"}}, cluster.now);
  CHECK(cluster.add_vhost(1, "operator", 0).starts_with("no majority"));
  cluster.advance(20'000);
  CHECK(cluster.node(1).session_messages.empty());
  cluster.node(2).disconnected = cluster.node(3).disconnected = false;
  cluster.advance(3000);
  CHECK(cluster.node(1).session_messages.size() == 1);
  CHECK(cluster.node(1).catalog->find_vhost("client") != nullptr);
}

TEST_CASE("definitions are rejected at once when the majority has been lost for two seconds") {
  ControllerCluster cluster;
  cluster.settings.wait_limit_ms = ControllerCluster::kShortWaitLimit_ms;
  cluster.start({Kinds::disc, Kinds::disc, Kinds::disc});
  cluster.node(2).disconnected = cluster.node(3).disconnected = true;
  cluster.advance(3000);
  const std::string why = "no majority of the cluster is reachable: definitions cannot be changed";
  CHECK(cluster.add_vhost(1, "v", 0) == why);
  CHECK(cluster.add_vhost(1, "w", 0) == why);
  CHECK(std::ranges::count(cluster.node(1).event_texts, "definition.refused n1") == 1);
  CHECK(cluster.node(1).log.back() == "controller: rejected a definition change: " + why);
  cluster.advance(1000);
  broker::CatalogProposal proposal;
  proposal.from = {SessionId(9), NodeId(1), 0};
  proposal.user = "bob";
  proposal.command = broker::AddVhost{"x"};
  cluster.node(1).controller->propose(proposal, cluster.now);
  cluster.run_until_idle();
  CHECK(std::ranges::count(cluster.node(1).event_texts, "definition.refused n1") == 2);
  CHECK(cluster.node(1).log.back() ==
        "controller: rejected a definition change by user 'bob': " + why + " (1 more since the last message)");
}

TEST_CASE("pending changes are rejected when the majority is lost, with an event that names their user") {
  ControllerCluster cluster;
  cluster.start({Kinds::disc, Kinds::disc, Kinds::disc});
  cluster.node(2).disconnected = cluster.node(3).disconnected = true;
  cluster.node(1).controller->on_admin_request(73, "eve", broker::AddVhost{"v"}, cluster.now);
  cluster.run_until_idle();
  CHECK(std::ranges::count(cluster.node(1).event_texts, "definition.refused n1") == 0);
  cluster.advance(3000);
  CHECK(std::ranges::count(cluster.node(1).event_texts, "definition.refused n1") == 1);
  CHECK(cluster.node(1).log.back().find("by user 'eve'") != std::string::npos);
}

TEST_CASE("the result of a former process's proposal does not complete a new one with the same number") {
  ControllerCluster cluster;
  cluster.start({Kinds::disc, Kinds::disc, Kinds::disc});
  const std::uint32_t leader = cluster.leader().value;
  const std::uint32_t other = leader == 1 ? 2 : 1;
  Controller& controller = *cluster.node(other).controller;
  cluster.node(other).disconnected = true;
  controller.on_admin_request(72, {}, broker::AddVhost{"lost"}, cluster.now);
  cluster.run_until_idle();
  cluster.node(other).disconnected = false;
  ForwardResults verdicts{{}, cluster.node(other).identity.incarnation - 1};
  for (ProposalSeq seq = 1; seq < 20; ++seq) verdicts.results.push_back({seq, ForwardResult::Outcome::committed});
  controller.on_control(NodeId(leader), encode(verdicts), cluster.now);
  cluster.advance(1500);
  CHECK(cluster.node(leader).catalog->find_vhost("lost") != nullptr);
}

TEST_CASE("a queue with very many bindings is deleted by several commands, and its client gets one reply") {
  ControllerCluster cluster;
  cluster.start({Kinds::disc, Kinds::disc, Kinds::disc});
  const std::uint32_t other = cluster.leader() == NodeId(1) ? 2 : 1;
  broker::QueueDefinition queue;
  for (std::uint32_t at = 1; at <= 3; ++at) {
    broker::Catalog& catalog = *cluster.node(at).catalog;
    (void)catalog.apply(broker::AddVhost{"v"});
    queue.vhost = catalog.find_vhost("v")->id;
    queue.name = "q";
    queue.durable = true;
    queue.owner = NodeId(1);
    (void)catalog.apply(broker::DeclareQueue{queue});
    for (std::size_t i = 0; i < 2 * limits::kRemovedPerCommandMax + 1; ++i)
      (void)catalog.apply(
          broker::Bind{queue.vhost, "amq.direct", broker::DestinationKind::queue, "q", std::to_string(i), {}});
  }
  broker::CatalogProposal proposal;
  proposal.from = {SessionId(9), NodeId(other), 0};
  proposal.command = broker::DeleteQueue{cluster.node(1).catalog->find_queue(queue.vhost, "q")->ref.id};
  cluster.node(other).session_messages.clear();
  cluster.node(other).controller->propose(proposal, cluster.now);
  cluster.advance(2000);
  for (std::uint32_t at = 1; at <= 3; ++at) CHECK(cluster.node(at).catalog->queue_count() == 0);
  CHECK(cluster.node(other).session_messages.size() == 1);
}

TEST_CASE("a rejected deletion is answered, and not proposed again") {
  ControllerCluster cluster;
  cluster.start({Kinds::disc});
  broker::Catalog& catalog = *cluster.node(1).catalog;
  (void)catalog.apply(broker::AddVhost{"v"});
  broker::CatalogProposal proposal;
  proposal.from = {SessionId(9), NodeId(1), 0};
  proposal.command = broker::DeleteExchange{catalog.find_vhost("v")->id, "amq.direct", false};
  cluster.node(1).session_messages.clear();
  cluster.node(1).controller->propose(proposal, cluster.now);
  cluster.advance(1000);
  REQUIRE(cluster.node(1).session_messages.size() == 1);
  const auto* decided = std::get_if<broker::ProposalReply>(&cluster.node(1).session_messages.front().content);
  REQUIRE(decided != nullptr);
  CHECK(decided->error.has_value());
}

TEST_CASE("a proposal that is committed twice is applied once") {
  ControllerCluster cluster;
  cluster.start({Kinds::disc, Kinds::disc, Kinds::disc});
  const std::uint32_t other = cluster.leader() == NodeId(1) ? 2 : 1;
  Controller& controller = *cluster.node(other).controller;
  LogCommand logged;
  logged.proposer = NodeId(other);
  logged.incarnation = cluster.node(other).identity.incarnation;
  logged.seq = 100;
  CHECK(controller.begin_apply({{1, 500}, logged}, cluster.now));
  CHECK_FALSE(controller.begin_apply({{1, 501}, logged}, cluster.now));
}

TEST_CASE("a node is removed once it is marked as down, but not while it serves clients") {
  ControllerCluster cluster;
  cluster.start({Kinds::disc, Kinds::disc, Kinds::disc});
  const std::uint32_t at = cluster.leader().value;
  const std::uint32_t leaver = at == 3 ? 2 : 3;
  std::vector<AdminReply>& answers = cluster.node(at).admin_replies;
  answers.clear();
  cluster.node(at).controller->on_admin_request(76, {}, broker::RemoveNode{NodeId(leaver)}, cluster.now);
  cluster.advance(400);
  REQUIRE(answers.size() == 1);
  REQUIRE(answers.front().error.has_value());
  CHECK(answers.front().error->text.find("must be stopped") != std::string::npos);
  cluster.node(leaver).disconnected = true;
  cluster.node(at).controller->on_admin_request(77, {}, broker::RemoveNode{NodeId(leaver)}, cluster.now);
  cluster.advance(3000);
  REQUIRE(answers.size() == 2);
  CHECK_FALSE(answers.back().error.has_value());
  CHECK(cluster.node(at).catalog->node(NodeId(leaver)) == nullptr);
}

TEST_CASE("a change is reported as done when every reachable node has applied it") {
  ControllerCluster cluster;
  cluster.start({Kinds::disc, Kinds::disc, Kinds::ram});
  for (std::uint32_t at = 1; at <= 3; ++at) {
    const std::string name = "v" + std::to_string(at);
    REQUIRE(cluster.add_vhost(at, name, 100) == "");
    for (std::uint32_t other = 1; other <= 3; ++other) CHECK(cluster.node(other).catalog->find_vhost(name) != nullptr);
  }
}

TEST_CASE("a node that does not confirm delays the result only briefly") {
  ControllerCluster cluster;
  cluster.start({Kinds::disc, Kinds::disc, Kinds::disc});
  const std::uint32_t idle = cluster.leader() == NodeId(3) ? 2 : 3;
  cluster.node(idle).frozen = true;
  CHECK(cluster.add_vhost(1, "v", 400) == "");
}

namespace {

// Three nodes, of which a follower owns a queue.
struct OwnedQueueCluster : ControllerCluster {
  explicit OwnedQueueCluster(Kinds others = Kinds::disc) {
    settings.wait_limit_ms = kShortWaitLimit_ms;
    start({Kinds::disc, others, others});
    owner = leader() == NodeId(2) ? 3 : 2;
    REQUIRE(add_vhost(1, "v") == "");
    broker::QueueDefinition definition;
    definition.vhost = node(1).catalog->find_vhost("v")->id;
    definition.name = "q";
    definition.durable = true;
    definition.owner = NodeId(owner);
    node(1).controller->on_admin_request(90, {}, broker::DeclareQueue{definition}, now);
    advance(200);
    queue = node(owner).catalog->find_queue(definition.vhost, "q")->ref;
  }
  void propose(broker::DeletionCause cause) {
    const broker::DeleteOwnedQueue deletion{queue, node(owner).identity.incarnation, cause};
    node(owner).controller->propose({{{}, NodeId(owner), 0}, {}, deletion}, now);
    run_until_idle();
  }
  // The results since the last call.
  std::string take_results() {
    std::string text;
    for (const broker::SessionMessage& message : std::exchange(node(owner).session_messages, {})) {
      const auto& result = std::get<broker::DeletionResult>(message.content);
      text += !result.is_final ? "unknown;" : result.error ? "refused;" : "done;";
    }
    return text;
  }
  bool has_queue() { return node(owner).catalog->queue(queue.id) != nullptr; }

  std::uint32_t owner = 0;
  QueueRef queue;
};

}  // namespace

TEST_CASE("a node lets no queue expire while it is cut off, nor in the first seconds after that") {
  OwnedQueueCluster cluster;
  cluster.node(cluster.owner).disconnected = true;
  cluster.advance(1500);
  cluster.propose(broker::DeletionCause::expiry);
  cluster.propose(broker::DeletionCause::auto_delete);
  cluster.node(cluster.owner).disconnected = false;
  cluster.advance(3000);
  cluster.propose(broker::DeletionCause::expiry);
  CHECK(cluster.take_results() == "refused;refused;refused;");
  cluster.advance(5000);
  CHECK(cluster.has_queue());
  cluster.propose(broker::DeletionCause::expiry);
  cluster.advance(200);
  CHECK(cluster.take_results() == "done;");
  CHECK_FALSE(cluster.has_queue());
}

TEST_CASE("a deletion that loses its majority is withdrawn, and its result is final when that is committed") {
  for (const auto cause : {broker::DeletionCause::request, broker::DeletionCause::expiry}) {
    OwnedQueueCluster cluster;
    cluster.node(cluster.owner).disconnected = true;
    cluster.propose(cause);
    cluster.advance(4000);
    CHECK(cluster.take_results() == "unknown;");
    cluster.node(cluster.owner).disconnected = false;
    cluster.advance(3000);
    CHECK(cluster.take_results() == "refused;");
    CHECK(cluster.has_queue());
  }
}

TEST_CASE("a veto without a majority has a result that is not final, and is committed when the majority is back") {
  OwnedQueueCluster cluster;
  cluster.node(cluster.owner).disconnected = true;
  cluster.advance(3000);
  cluster.node(cluster.owner)
      .controller->propose({{{}, NodeId(cluster.owner), 0}, {}, broker::VetoDeletion{cluster.queue}}, cluster.now);
  cluster.advance(4000);
  CHECK(cluster.take_results() == "unknown;");
  cluster.node(cluster.owner).disconnected = false;
  cluster.advance(3000);
  CHECK(cluster.take_results() == "done;");
}

TEST_CASE("a deletion that fails for lack of a disc node is not applied after its final result") {
  for (const bool is_loss_known : {false, true}) {
    OwnedQueueCluster cluster(Kinds::ram);
    cluster.node(1).disconnected = true;
    if (is_loss_known) cluster.advance(4000);
    cluster.propose(broker::DeletionCause::request);
    cluster.advance(5000);
    CHECK(cluster.take_results() == "refused;");
    // A leader that still counts on the disc node accepts the command, and the ram nodes apply it.
    const bool is_kept = cluster.has_queue();
    CHECK((is_kept || !is_loss_known));
    cluster.node(1).disconnected = false;
    cluster.advance(3000);
    CHECK(cluster.has_queue() == is_kept);
  }
}

}  // namespace warren::proposals_test
