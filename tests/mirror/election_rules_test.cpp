// Enumerates the elections of a queue on three nodes.
#include "mirror/election_rules.hpp"

#include <doctest/doctest.h>
#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "tests/broker/catalog/peer_states.hpp"
#include "tests/broker/queue/queue_fixture.hpp"
#include "tests/broker/session/surroundings.hpp"

namespace warren::election_rules_test {

using namespace warren::mirror;
using broker::QueueType;
using broker::Trust;

namespace {

constexpr NodeId kCandidate{1};
constexpr std::uint64_t kOwnBatch = 10;
constexpr Trust kTrusts[] = {Trust::verified, Trust::unverified, Trust::damaged};

enum class Role : std::uint8_t { mirror, former_mirror, no_replica };
enum class Presence : std::uint8_t { answered, unresponsive, away };

struct Peer {
  NodeId node;
  Role role = Role::mirror;
  Presence presence = Presence::answered;
  Trust trust = Trust::verified;    // known only if it has answered
  std::uint64_t batch = kOwnBatch;  // likewise

  bool has_answered() const { return presence == Presence::answered; }
};

std::vector<Peer> all_states_of(NodeId node) {
  std::vector<Peer> peers;
  for (const Role role : {Role::mirror, Role::former_mirror, Role::no_replica}) {
    for (const Presence presence : {Presence::unresponsive, Presence::away}) peers.push_back({node, role, presence});
    if (role == Role::no_replica) {
      peers.push_back({node, role});
      continue;
    }
    for (const Trust trust : kTrusts)
      for (const std::uint64_t batch : {kOwnBatch - 1, kOwnBatch, kOwnBatch + 1, kOwnBatch + 2})
        peers.push_back({node, role, Presence::answered, trust, batch});
  }
  return peers;
}

struct Case {
  QueueType type = QueueType::classic;
  Trust trust = Trust::verified;  // of the candidate
  std::array<Peer, 2> peers;

  std::string text() const {
    std::string all = fmt::format("type {}, trust {}", static_cast<int>(type), static_cast<int>(trust));
    for (const Peer& peer : peers)
      all += fmt::format("; role {}, presence {}, trust {}, batch {}", static_cast<int>(peer.role),
                         static_cast<int>(peer.presence), static_cast<int>(peer.trust), peer.batch);
    return all;
  }

  // Whether the candidate provably holds every confirmed message.
  bool is_candidate_complete() const {
    if (type == QueueType::classic) return trust == Trust::verified;
    const auto is_witness = [](const Peer& peer) {
      return peer.role == Role::mirror && peer.has_answered() && peer.trust == Trust::verified &&
             peer.batch <= kOwnBatch;
    };
    const auto members = 1 + std::ranges::count(peers, Role::mirror, &Peer::role);
    const auto witnesses = std::ranges::count_if(peers, is_witness) + (trust == Trust::verified ? 1 : 0);
    return trust != Trust::damaged && 2 * witnesses > members;
  }

  // Whether the peer may hold a confirmed message that the candidate lacks.
  bool may_have_more(const Peer& peer) const {
    if (peer.role == Role::no_replica || is_candidate_complete()) return false;
    // A former mirror of a queue with members dates from before a conversion, like all that a verified member holds.
    if (peer.role == Role::former_mirror && type != QueueType::classic) return trust != Trust::verified;
    return !peer.has_answered() || trust == Trust::damaged || peer.batch > kOwnBatch;
  }
};

struct Elections : broker::session::testing::SessionFixture {
  Elections() {
    add_node("b@h");
    add_node("c@h");
    std::vector<broker::NodeUp> upgrades;
    catalog.for_each_node([&](const broker::NodeDefinition& node) {
      upgrades.push_back({node.id, node.incarnation + 1, node.host, node.cluster_port, {}, kFeatureLevel});
    });
    for (const broker::NodeUp& upgrade : upgrades) REQUIRE(catalog.apply(upgrade).ok());
    REQUIRE(catalog.feature_level() >= kRetainedReplicas.level);
  }

  // Calls check(case, decision) for every case, `elapsed_ms` after the beginning of the election and of all absences.
  template <class Check>
  void for_each_case(Instant elapsed_ms, const Check& check) {
    for (const QueueType type : {QueueType::classic, QueueType::quorum, QueueType::stream})
      for (const Trust trust : kTrusts)
        for (const Peer& second : all_states_of(NodeId(2)))
          for (const Peer& third : all_states_of(NodeId(3))) {
            const Case one{type, trust, {second, third}};
            check(one, decide(one, elapsed_ms));
          }
  }

  ElectionDecision decide(const Case& one, Instant elapsed_ms) {
    broker::QueueDefinition queue;
    queue.ref = {QueueId(7), Epoch(5)};
    queue.type = one.type;
    queue.durable = true;
    queue.owner = kCandidate;
    VersionAnswers answers;
    std::vector<NodeId> away;
    for (const Peer& peer : one.peers) {
      if (peer.role == Role::mirror) queue.mirrors.push_back(peer.node);
      if (peer.role == Role::former_mirror) queue.retained.edit().former_mirrors.push_back(peer.node);
      if (peer.presence == Presence::away) away.push_back(peer.node);
      if (!peer.has_answered()) continue;
      answers[peer.node] = peer.role == Role::no_replica ? VersionResponse{broker::kDroppedReplica}
                                                         : VersionResponse{{{Epoch(2), peer.batch}, peer.trust}};
    }
    catalog.set_peers(broker::testing::unresponsive(away));
    const VersionResponse own{{{Epoch(2), kOwnBatch}, one.trust}};
    return decide_election({catalog, queue, source.queue.messages(), own, Absences()}, answers, 0, elapsed_ms);
  }

  broker::testing::QueueFixture source;
};

}  // namespace

TEST_CASE_FIXTURE(Elections, "a replica that may hold a message which the winner lacks is merged or listed") {
  std::size_t protected_replicas = 0;
  for (const Instant elapsed_ms : {Instant{0}, kShortElectionWait_ms, kLongElectionWait_ms})
    for_each_case(elapsed_ms, [&](const Case& one, const ElectionDecision& decision) {
      const auto* win = std::get_if<ElectionWin>(&decision);
      for (const Peer& peer : one.peers) {
        if (win == nullptr || !one.may_have_more(peer)) continue;
        const bool is_merged = std::ranges::count(win->merged, peer.node, &MergeSource::node) != 0;
        if (!is_merged && !contains(win->unmerged, peer.node)) FAIL("node ", peer.node.value, " in: ", one.text());
        ++protected_replicas;
      }
    });
  CHECK(protected_replicas > 1000);
}

TEST_CASE_FIXTURE(Elections, "an election that waits without a limit because of damage lists the absent members") {
  std::size_t waits = 0;
  for_each_case(kLongElectionWait_ms, [&](const Case& one, const ElectionDecision& decision) {
    const auto* wait = std::get_if<ElectionWait>(&decision);
    if (wait == nullptr) return;
    if (wait->until != kNever) FAIL("a timeout outlasts the long wait in: ", one.text());
    const auto may_answer = [](const Peer& peer) {
      return peer.role == Role::mirror && peer.presence == Presence::unresponsive;
    };
    if (one.trust != Trust::damaged || std::ranges::any_of(one.peers, may_answer)) return;
    ++waits;
    for (const Peer& peer : one.peers)
      if (peer.role == Role::mirror && !peer.has_answered() && !contains(wait->awaited, peer.node))
        FAIL("node ", peer.node.value, " in: ", one.text());
  });
  CHECK(waits > 100);
}

TEST_CASE_FIXTURE(Elections, "an undamaged candidate concedes only to a replica that has answered and is ahead") {
  std::size_t concessions = 0;
  for_each_case(kLongElectionWait_ms, [&](const Case& one, const ElectionDecision& decision) {
    const auto* concession = std::get_if<Concession>(&decision);
    if (concession == nullptr) return;
    ++concessions;
    const Peer& winner = one.peers.at(concession->winner.value - 2);
    const bool is_better = one.trust == Trust::damaged || winner.batch > kOwnBatch;
    if (!winner.has_answered() || winner.role == Role::no_replica || !is_better) FAIL(one.text());
  });
  CHECK(concessions > 1000);
}

}  // namespace warren::election_rules_test
