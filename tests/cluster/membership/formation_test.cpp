#include "cluster/membership/formation.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <memory>
#include <set>
#include <utility>
#include <variant>

#include "base/rng.hpp"
#include "cluster/peer_protocol.hpp"

namespace warren::formation_test {

using namespace warren::cluster;
using Action = FormationDecision::Action;

namespace {

constexpr Instant kRpcTimeout_ms = 1000;

std::string name_of(std::size_t node) { return std::string(1, static_cast<char>('a' + node)) + "@h"; }

// New nodes that list each other, and a simulated network between them.
class FormationSimulation {
 public:
  struct Node {
    std::string name;
    Instant starts_at = 0;  // kNever: it stays off
    std::unique_ptr<Formation> formation;
    std::size_t cluster = 0;  // number of the founder + 1; zero: none yet
    int partition = 0;        // partition of the network
  };
  // A message and its time of arrival.
  struct Packet {
    Instant at = 0;
    std::size_t from = 0;
    std::size_t to = 0;
    std::variant<FormationRequest, FormationResponse, std::string> content;  // a string: the request failed
  };

  FormationSimulation(std::size_t size, std::uint64_t seed) : rng(seed) {
    for (std::size_t i = 0; i < size; ++i) nodes.push_back({name_of(i), 0, nullptr, 0, 0});
  }

  void run(Instant time) {
    for (const Instant end = now + time; now < end; now += 10) {
      deliver_next();
      for (std::size_t i = 0; i < nodes.size(); ++i) step(i);
    }
  }

  std::set<std::size_t> clusters() const {
    std::set<std::size_t> found;
    for (const Node& node : nodes)
      if (node.cluster != 0) found.insert(node.cluster);
    return found;
  }
  std::size_t member_count() const {
    return static_cast<std::size_t>(std::ranges::count_if(nodes, [](const Node& node) { return node.cluster != 0; }));
  }

  std::vector<Node> nodes;
  std::vector<std::vector<std::string>> seed_lists;  // of seeds per node, if they differ
  std::vector<Packet> packets;
  Rng rng;
  Instant now = 0;
  Instant delay_max_ms = 30;

 private:
  void start(std::size_t i) {
    std::vector<std::string> seeds;
    for (const Node& node : nodes) seeds.push_back(node.name);
    nodes[i].formation = std::make_unique<Formation>(FormationSettings{{nodes[i].name, i + 1}}, now);
    nodes[i].formation->set_seeds(seed_lists.empty() ? seeds : seed_lists[i], now);
  }

  bool connected(std::size_t a, std::size_t b) const {
    return nodes[a].partition == nodes[b].partition && nodes[a].formation && nodes[b].formation;
  }

  void send(std::size_t from, std::size_t to, decltype(Packet::content) content) {
    const auto delay = static_cast<Instant>(rng.below(static_cast<std::uint64_t>(delay_max_ms)));
    packets.push_back({now + 1 + delay, from, to, std::move(content)});
  }

  void step(std::size_t i) {
    Node& node = nodes[i];
    if (now < node.starts_at || node.cluster != 0) return;
    if (!node.formation) start(i);
    const FormationDecision decision = node.formation->decide(now);
    REQUIRE(decision.action != Action::fail);
    if (decision.action == Action::bootstrap) node.cluster = i + 1;
    if (decision.action == Action::join) {
      const std::size_t member = node_index(decision.seed);
      if (connected(i, member))
        node.cluster = nodes[member].cluster;
      else
        node.formation->on_failure(decision.seed, {"cut off"}, now);
    }
    for (const std::string& seed : decision.seeds_to_query) {
      const std::size_t to = node_index(seed);
      if (connected(i, to)) send(i, to, FormationRequest{node.name});
      // The driver's timeout; an earlier response wins. A host without the process rejects the connection at once.
      const bool refuses = !nodes[to].formation && nodes[to].starts_at != kNever;
      packets.push_back({now + (refuses ? 10 : kRpcTimeout_ms), to, i, std::string("no answer")});
    }
  }

  std::size_t node_index(const std::string& name) const { return static_cast<std::size_t>(name.front() - 'a'); }

  void deliver_next() {
    std::vector<Packet> due;
    std::erase_if(packets, [&](Packet& letter) {
      if (letter.at > now) return false;
      due.push_back(std::move(letter));
      return true;
    });
    for (Packet& letter : due) {
      Node& to = nodes[letter.to];
      if (std::holds_alternative<FormationRequest>(letter.content)) {
        if (!connected(letter.from, letter.to)) continue;
        FormationResponse answer = to.formation->response();
        answer.is_forming = to.cluster == 0;
        send(letter.to, letter.from, answer);
      } else if (const auto* answer = std::get_if<FormationResponse>(&letter.content)) {
        if (!connected(letter.from, letter.to) || to.cluster != 0) continue;
        to.formation->on_response(nodes[letter.from].name, *answer, now);
        // Completes the request.
        const auto timeout = std::ranges::find_if(packets, [&](const Packet& other) {
          return other.from == letter.from && other.to == letter.to &&
                 std::holds_alternative<std::string>(other.content);
        });
        if (timeout != packets.end()) packets.erase(timeout);
      } else if (to.formation && to.cluster == 0) {
        to.formation->on_failure(nodes[letter.from].name, {std::get<std::string>(letter.content)}, now);
      }
    }
  }
};

}  // namespace

TEST_CASE("nodes that list each other form one cluster, in any order of start, with nodes off, slow or cut off" *
          doctest::test_suite("long")) {
  for (std::uint64_t seed = 1; seed <= 1000; ++seed) {
    CAPTURE(seed);
    Rng rng(seed);
    FormationSimulation world(1 + rng.below(5), seed);
    world.delay_max_ms = static_cast<Instant>(1 + rng.below(rng.one_in(3) ? 400 : 30));
    std::size_t on = 0;
    for (FormationSimulation::Node& node : world.nodes) {
      node.starts_at = rng.one_in(4) ? kNever : static_cast<Instant>(rng.below(rng.one_in(2) ? 50 : 8000));
      on += node.starts_at != kNever ? 1 : 0;
    }
    for (int change = 0; change < 6; ++change) {
      for (FormationSimulation::Node& node : world.nodes)
        node.partition = rng.one_in(2) ? 0 : static_cast<int>(rng.below(2));
      world.run(static_cast<Instant>(rng.below(2500)));
      REQUIRE(world.clusters().size() <= 1);
    }
    for (FormationSimulation::Node& node : world.nodes) node.partition = 0;
    world.run(25'000);
    REQUIRE(world.clusters().size() <= 1);
    REQUIRE(world.member_count() == (world.nodes.front().starts_at == kNever ? 0 : on));
  }
}

TEST_CASE("three nodes that start together form a cluster within a second") {
  FormationSimulation world(3, 1);
  world.run(1000);
  CHECK(world.member_count() == 3);
}

TEST_CASE("the first node and one more of three form a cluster within two seconds") {
  for (std::size_t off = 1; off < 3; ++off) {
    FormationSimulation world(3, off + 1);
    world.nodes[off].starts_at = kNever;
    world.run(2000);
    CHECK(world.member_count() == 2);
  }
}

TEST_CASE("a waiting node reports which nodes it waits for and why, and bootstraps alone if an operator allows it") {
  FormationSimulation world(3, 1);
  world.nodes[0].starts_at = kNever;
  world.run(30'000);
  CHECK(world.member_count() == 0);
  Formation& formation = *world.nodes[1].formation;
  CHECK(formation.describe_missing(world.now) ==
        "a@h, which bootstraps the cluster, or any existing cluster member; missing: a@h (no answer)");
  CHECK(formation.missing_seeds(world.now) == std::vector<std::string>{"a@h"});
  formation.force_bootstrap();
  CHECK(formation.decide(world.now).action == Action::bootstrap);
}

TEST_CASE("nodes that list each other in different orders form one cluster when all of them run") {
  FormationSimulation world(3, 1);
  world.seed_lists = {{"b@h", "a@h", "c@h"}, {"c@h", "b@h", "a@h"}, {"a@h", "c@h", "b@h"}};
  world.nodes[2].starts_at = 10'000;
  world.run(9000);
  CHECK(world.member_count() == 0);
  CHECK(world.nodes[0].formation->describe_missing(world.now).find("b@h lists a different one") != std::string::npos);
  world.run(3000);
  CHECK(world.member_count() == 3);
  CHECK(world.clusters().size() == 1);
}

TEST_CASE(
    "the first seed does not bootstrap alone after it has seen a cluster, nor beside a node with another secret") {
  for (const bool has_cluster : {true, false}) {
    Formation formation({{"a@h", 1}}, 0);
    formation.set_seeds({"a@h", "b@h"}, 0);
    if (has_cluster) formation.on_response("b@h", {"b@h", 2}, 1);
    formation.on_failure("b@h", {"an error", has_cluster ? PeerError::Kind::other : PeerError::Kind::secrets_differ},
                         2);
    CHECK(formation.decide(60'000).action == Action::wait);
  }
}

TEST_CASE("the node with the first address from DNS bootstraps when the addresses have not changed for a while") {
  Formation formation({{"b@h", 2}, SeedSource::dns}, 0);
  CHECK(formation.decide(10'000).action == Action::wait);
  formation.set_seeds({"10.0.0.2:1"}, 10'000);
  formation.on_response("10.0.0.2:1", formation.response(), 10'001);
  CHECK(formation.decide(12'000).action == Action::wait);
  SUBCASE("alone") { CHECK(formation.decide(13'000).is_provisional); }
  SUBCASE("but not after a lower one has appeared") {
    formation.set_seeds({"10.0.0.1:1", "10.0.0.2:1"}, 12'000);
    formation.on_failure("10.0.0.1:1", {"refused"}, 12'001);
    CHECK(formation.decide(60'000).action == Action::wait);
  }
}

TEST_CASE("a pod derives its seeds from the ordinal in its host name") {
  using Names = std::vector<std::string>;
  CHECK(stateful_set_seeds("r@mq-1-0.svc-2.ns", 0, 2) == Names{"r@mq-1-0.svc-2.ns", "r@mq-1-1.svc-2.ns"});
  CHECK(stateful_set_seeds("r@mq-11", 9, 1) == Names{"r@mq-9", "r@mq-10", "r@mq-11"});
  for (const char* name : {"r@mq", "r-0@mq", "r@mq-", "r@mq-x", "r@mq.svc-0", "r@10.0.0.1", "mq-0", "r@", "r@mq-0"})
    CHECK(stateful_set_seeds(name, 1, 3).empty());
}

TEST_CASE("a node that is not in its seed list joins, but never bootstraps") {
  FormationSimulation world(2, 1);
  world.seed_lists = {{"a@h"}, {"a@h"}};
  world.nodes[0].starts_at = 20'000;
  world.run(19'000);
  CHECK(world.member_count() == 0);
  world.run(3000);
  CHECK(world.member_count() == 2);
  CHECK(world.clusters().size() == 1);
}

TEST_CASE("a node that is listed under another name reports the name that it needs") {
  Formation formation({{.name = "warren@vm", .incarnation = 7}}, 0);
  formation.set_seeds({"warren@h1"}, 0);
  CHECK(formation.decide(0).seeds_to_query == std::vector<std::string>{"warren@h1"});
  formation.on_response("warren@h1", {.name = "warren@vm", .incarnation = 7, .is_forming = true}, 1);
  const FormationDecision decision = formation.decide(1);
  CHECK(decision.action == Action::fail);
  CHECK(decision.error ==
        "the configuration lists this node as warren@h1, but its name is warren@vm: start it with --name warren@h1");
}

TEST_CASE("a listed node waits for another seed of its host, although that one's default port is its own") {
  Formation formation({{.name = "b@h", .incarnation = 7}}, 0);
  formation.set_seeds({"a@h", "b@h"}, 0);
  CHECK(formation.decide(0).seeds_to_query == std::vector<std::string>{"a@h"});
  formation.on_response("a@h", {.name = "b@h", .incarnation = 7, .is_forming = true}, 1);
  const FormationDecision decision = formation.decide(5000);
  CHECK(decision.action != Action::fail);
  CHECK(decision.seeds_to_query == std::vector<std::string>{"a@h"});
}

TEST_CASE("among nodes on one host with the same cluster name, the one that started first bootstraps") {
  const auto node = [](std::string name, std::uint64_t started_at) {
    return FormationResponse{
        .name = std::move(name), .incarnation = started_at, .is_forming = true, .started_at = started_at};
  };
  Formation first({node("x@h", 1), SeedSource::local}, 0), second({node("a@h", 2), SeedSource::local}, 0);
  first.set_seeds({"a@h"}, 0);
  second.set_seeds({"x@h"}, 0);
  CHECK(first.decide(300).action == Action::wait);  // it has not found the other node yet
  first.on_response("a@h", second.response(), 300);
  second.on_response("x@h", first.response(), 300);
  CHECK(second.decide(300).action == Action::wait);
  CHECK(first.decide(300).action == Action::bootstrap);
  second.on_response("x@h", {.name = "x@h", .incarnation = 1}, 400);
  CHECK(second.decide(400).action == Action::join);
}

}  // namespace warren::formation_test
