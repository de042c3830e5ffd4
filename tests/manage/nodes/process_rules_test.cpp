#include <doctest/doctest.h>

#include "base/password.hpp"
#include "manage/core/rules.hpp"

namespace warren::process_rules_test {

using namespace warren::manage;

namespace {

// A node with the user guest, that listens on all addresses.
struct Examined {
  Examined() {
    for (const broker::Command& command : broker::default_definitions(hash_password("guest", 1)))
      REQUIRE(catalog.apply(command).ok());
    process.app_running = true;
    process.target_cluster_size = 0;  // the catalog has no nodes
    process.listeners = {{"[::]", 5672, "amqp", ""}};
  }
  std::string rules(bool is_administrator = true) const {
    ProblemList problems;
    find_process_problems(process, findings, catalog, problems);
    const JsonMap report = problems.report([](std::string_view) { return true; }, is_administrator);
    std::string names;
    for (const JsonValue& problem : list_of(report, "problems")) names += text_of(problem.get_object(), "rule");
    return names;
  }

  broker::Catalog catalog;
  ProcessStatus process;
  ProcessFindings findings{.loopback_users = {"guest"}};
};

}  // namespace

TEST_CASE_FIXTURE(Examined, "each lasting fault of the log has its own rule, which only administrators see") {
  std::set<std::string> names;
  constexpr auto kLast = static_cast<std::size_t>(LastingFault::log_unwritable);
  for (std::size_t fault = 0; fault <= kLast; ++fault) {
    findings.logged = {{static_cast<LastingFault>(fault), "line", 1}};
    names.insert(rules());
    CHECK(rules(false) == "");
  }
  CHECK(names.size() == kLast + 1);
}

TEST_CASE_FIXTURE(Examined, "the password guest is a problem only if other hosts can use it") {
  CHECK(rules() == "");
  findings.loopback_users.clear();
  CHECK(rules() == "default_password");
  process.listeners.front().interface = "127.0.0.1";
  CHECK(rules() == "");
}

TEST_CASE_FIXTURE(Examined, "missing nodes get no advice to join while a seed node has another cluster") {
  process.target_cluster_size = 3;
  CHECK(rules() == "cluster_too_small");
  findings.seeds_elsewhere = {"b@h"};
  CHECK(rules() == "seed_in_other_cluster");
}

TEST_CASE_FIXTURE(Examined, "a peer that processes nothing is a problem") {
  findings.stalled_peers = {"b@h"};
  CHECK(rules() == "peer_stalled");
}

TEST_CASE("a running node that cannot prove that its definitions are current is a problem") {
  ClusterStatus cluster;
  cluster.cluster_mode = broker::ClusterMode::unsure;
  ProblemList problems;
  find_cluster_problems(cluster, broker::Catalog(), problems);
  const JsonMap report = problems.report([](std::string_view) { return true; }, true);
  REQUIRE(list_of(report, "problems").size() == 1);
  CHECK(text_of(list_of(report, "problems").front().get_object(), "rule") == "definitions_stale");
}

}  // namespace warren::process_rules_test
