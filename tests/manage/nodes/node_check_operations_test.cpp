#include <doctest/doctest.h>

#include "tests/manage/core/ask.hpp"

namespace warren::manage::testing {
namespace {

AdminResult check_certificates_of(const JsonMap& arguments, std::int64_t expires_in_s) {
  const AdminFixture fixture;
  const RequestStep step = request_step(fixture, "check_certificate_expiration", arguments);
  ProcessStatus status;
  status.node = "a@h";
  status.time_s = 1'000'000;
  status.certificates = {
      {{"::", 5671, "amqp/ssl", ""}, "cert.pem", "ca.pem", {{1'000'000 + expires_in_s, "soon"}}, {}}};
  return next_step(std::get<NodeCommandStep>(step), status);
}

AdminResult check_health(const JsonMap& arguments, std::vector<std::string> alarms) {
  const AdminFixture fixture;
  const RequestStep step = request_step(fixture, "node_health_check", arguments);
  ClusterStatus status;
  status.node = "a@h";
  status.members.resize(2);
  status.members[0].name = "a@h";
  status.members[0].running = true;
  status.members[0].alarms = std::move(alarms);
  status.members[1].name = "b@h";
  return next_step(std::get<NodeCommandStep>(step), status);
}

constexpr std::int64_t kWeek_s = 7 * 86'400;

}  // namespace

TEST_CASE("certificates must be valid for four weeks, or another time") {
  CHECK(*check_certificates_of({}, 5 * kWeek_s) == JsonValue("No certificates are expiring within 4 weeks."));
  const AdminResult soon = check_certificates_of({}, 3 * kWeek_s);
  REQUIRE_FALSE(soon.ok());
  CHECK(soon.error().code == kUnavailable);
  CHECK(soon.error().message ==
        "Certificate expiration dates:\ncert.pem of the listener on port 5671 (amqp/ssl): soon");
  CHECK(list_of(*soon.error().details.if_object(), "expired").size() == 1);
  CHECK(*check_certificates_of({{"within", "1"}, {"unit", "days"}}, kWeek_s) ==
        JsonValue("No certificates are expiring within 1 day."));
  CHECK_FALSE(check_certificates_of({{"within", "1"}, {"unit", "years"}}, kWeek_s).ok());
}

TEST_CASE("an unknown unit and an invalid number are errors of usage") {
  const AdminFixture fixture;
  CHECK(request_error(fixture, "check_certificate_expiration", {{"unit", "hours"}}).code == kUsage);
  CHECK(request_error(fixture, "check_certificate_expiration", {{"within", "-1"}}).code == kUsage);
}

TEST_CASE("a node with an alarm is not healthy, and neither is one that does not run") {
  CHECK(*check_health({}, {}) == JsonValue("Health check passed"));
  CHECK(check_health({}, {"memory"}).error().message == "Memory alarm on node a@h");
  CHECK(check_health({{"member", "b@h"}}, {}).error().message == "node b@h is not running");
  CHECK(check_health({{"member", "c@h"}}, {}).error().kind == "not_found");
}

}  // namespace warren::manage::testing
