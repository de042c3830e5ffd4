#include "tools/ctl/migrate/quorum_ttl.hpp"

#include <doctest/doctest.h>

namespace warren::ctl {
namespace {

// The number of findings for one queue "q" of this type.
std::size_t new_ttl_count(const std::string& type, const std::string& lists, std::string_view version = "3.9.29") {
  const std::string queues = R"("queues":[{"name":"q","arguments":{"x-queue-type":")" + type + R"("}}])";
  const JsonMap definitions = read_json('{' + queues + ',' + lists + '}')->as_object();
  return new_quorum_ttls(definitions, definitions, version).size();
}

}  // namespace

TEST_CASE("a TTL for a quorum queue is new only for RabbitMQ before 3.10") {
  const std::string policies = R"("policies":[{"definition":{"message-ttl":1}}])";
  CHECK(new_ttl_count("quorum", policies) == 1);
  CHECK(new_ttl_count("classic", policies) == 0);
  CHECK(new_ttl_count("quorum", policies, "3.10.8") == 0);
  CHECK(new_ttl_count("quorum", R"("parameters":[{"component":"operator_policy",
      "value":{"definition":{"message-ttl":1}}}])") == 1);
}

TEST_CASE("a policy that a quorum queue skips on Warren too gives it no new TTL") {
  CHECK(new_ttl_count("quorum", R"("policies":[{"definition":{"ha-mode":"all","message-ttl":1}}])") == 0);
  CHECK(new_ttl_count("quorum", R"("policies":[{"pattern":"^x","definition":{"message-ttl":1}}])") == 0);
}

}  // namespace warren::ctl
