#include "tools/ctl/migrate/policy_conflicts.hpp"

#include <doctest/doctest.h>

namespace warren::ctl {
namespace {

// The number of findings for one queue "q" of this type.
std::size_t conflict_count(const std::string& type, const std::string& lists, std::string_view version = "3.13.7") {
  const std::string queues = R"("queues":[{"name":"q","arguments":{"x-queue-type":")" + type + R"("}}])";
  return policy_conflicts(manage::read_json('{' + queues + ',' + lists + '}')->as_object(), version).size();
}

}  // namespace

TEST_CASE("a policy that RabbitMQ skips is a conflict only if it would remove messages") {
  const std::string policies = R"("policies":[{"definition":{"ha-mode":"all","message-ttl":1}}])";
  CHECK(conflict_count("quorum", policies) == 1);
  CHECK(conflict_count("classic", policies) == 0);
  CHECK(conflict_count("stream", policies) == 0);
  CHECK(conflict_count("quorum", R"("policies":[{"definition":{"ha-mode":"all"}}])") == 0);
}

TEST_CASE("a skipped policy is a conflict if it hides the one that RabbitMQ applies") {
  const auto with = [](const std::string& fields) {
    return R"("policies":[{"definition":{"max-age":"1D"}},{"definition":{"ha-mode":"all"},)" + fields + "}]";
  };
  CHECK(conflict_count("stream", with(R"("priority":1)")) == 1);
  CHECK(conflict_count("stream", with(R"("priority":-1)")) == 0);
  CHECK(conflict_count("stream", with(R"("priority":1,"pattern":"^x")")) == 0);
  CHECK(conflict_count("stream", with(R"("priority":1,"apply-to":"classic_queues")")) == 0);
}

TEST_CASE("a TTL for a quorum queue is a conflict before RabbitMQ 3.10") {
  const std::string policies = R"("policies":[{"definition":{"message-ttl":1}}])";
  CHECK(conflict_count("quorum", policies, "3.9.29") == 1);
  CHECK(conflict_count("classic", policies, "3.9.29") == 0);
  CHECK(conflict_count("quorum", policies, "3.10.8") == 0);
}

TEST_CASE("operator policies are compared too") {
  CHECK(conflict_count("classic", R"("parameters":[{"component":"operator_policy",
      "value":{"definition":{"delivery-limit":5,"max-length":9}}}])") == 1);
}

}  // namespace warren::ctl
