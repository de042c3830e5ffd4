#include <doctest/doctest.h>

#include "manage/core/rules.hpp"

namespace warren::health_rules_test {

using namespace warren::manage;

namespace {

struct Examined {
  Examined() { member.running = true; }
  std::string rules() const {
    ProblemList problems;
    find_health_problems(member, problems);
    find_damage_problems(process, problems);
    const JsonMap report = problems.report([](std::string_view) { return true; });
    std::string names;
    for (const JsonValue& problem : list_of(report, "problems")) names += text_of(problem.get_object(), "rule");
    return names;
  }

  MemberStatus member;
  ProcessStatus process;
};

}  // namespace

TEST_CASE_FIXTURE(Examined, "each health of a running node but the best has a rule of its name") {
  for (const std::string_view health : kHealthNames) {
    member.health = health;
    CHECK(rules() == std::string(health == kHealthy ? "" : health));
  }
  member.running = false;
  CHECK(rules() == "");
}

TEST_CASE_FIXTURE(Examined, "the alarm shows the failed disk of a single node") {
  member.alarms = {"disk_failure"};
  CHECK(rules() == "failed_disk");
}

TEST_CASE_FIXTURE(Examined, "damage is still reported after its repair") {
  process.damage = DamageCounts{.scrub_passes = 1, .scrubbed_chunks = 10};
  CHECK(rules() == "");
  process.damage->damaged_chunks = 1;
  CHECK(rules() == "damage_unrepaired");
  process.damage->repaired_chunks = 1;
  CHECK(rules() == "damage_repaired");
}

}  // namespace warren::health_rules_test
