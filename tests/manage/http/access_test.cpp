#include "manage/http/access.hpp"

#include <doctest/doctest.h>

#include "manage/http/routes.hpp"
#include "tests/manage/core/surroundings.hpp"

namespace warren::manage::testing {
namespace {

struct AccessFixture : AdminFixture {
  AccessFixture() { apply(broker::AddVhost{"other"}); }
  // The status for a user with this tag, who has permissions in "/"; 0: the request is permitted.
  unsigned status(std::string_view tag, std::string_view method, std::string_view target) {
    apply(broker::PutUser{{"bob", "", {std::string(tag)}}});
    apply(broker::SetPermission{"/", "bob", "", "", ""});
    auto request = find_route(routes(), method, target);
    REQUIRE(request.ok());
    request->user = std::make_shared<RequestUser>(access::Principal::of_local_user("bob"));
    const auto refusal = authorize(*request, catalog);
    return refusal ? refusal->status : 0;
  }
};

}  // namespace

TEST_CASE("each tag includes those of less power") {
  CHECK(grants({"administrator"}, RequiredTag::policymaker));
  CHECK(grants({"monitoring"}, RequiredTag::management));
  CHECK_FALSE(grants({"monitoring"}, RequiredTag::policymaker));
  CHECK_FALSE(grants({"policymaker"}, RequiredTag::monitoring));
  CHECK_FALSE(grants({"x"}, RequiredTag::none));
}

TEST_CASE_FIXTURE(AccessFixture, "a request needs a tag and permissions in the vhost of its path") {
  CHECK(status("x", "GET", "/api/whoami") == 401);
  CHECK(status("management", "GET", "/api/whoami") == 0);
  CHECK(status("management", "GET", "/api/nodes") == 401);
  CHECK(status("monitoring", "GET", "/api/nodes") == 0);
  CHECK(status("management", "GET", "/api/users") == 401);
  CHECK(status("policymaker", "PUT", "/api/policies/%2F/p") == 0);
  CHECK(status("policymaker", "PUT", "/api/operator-policies/%2F/p") == 401);
  CHECK(status("management", "GET", "/api/queues/other") == 401);
  CHECK(status("monitoring", "GET", "/api/queues/other") == 401);
  CHECK(status("monitoring", "GET", "/api/consumers/other") == 0);
  CHECK(status("management", "GET", "/api/consumers/other") == 401);
  CHECK(status("administrator", "GET", "/api/queues/other") == 0);
  CHECK(status("management", "GET", "/api/queues/nowhere") == 404);
}

namespace {

// The tag that RabbitMQ requires. The first row that fits counts.
struct Requirement {
  std::string_view method;  // empty: all others
  std::string_view path;    // the beginning
  RequiredTag tag;
};
constexpr Requirement kRequirements[] = {
    {"", "/api/operations", RequiredTag::administrator},
    {"", "/api/registry/archive", RequiredTag::administrator},
    {"GET", "/api/cluster-name", RequiredTag::management},
    {"", "/api/cluster-name", RequiredTag::administrator},
    {"", "/api/cluster", RequiredTag::monitoring},
    {"", "/api/doctor", RequiredTag::monitoring},
    {"", "/api/connections/{name}/problems", RequiredTag::monitoring},
    {"", "/api/queues/{vhost}/{queue}/problems", RequiredTag::monitoring},
    {"", "/api/backups", RequiredTag::administrator},
    {"", "/api/placement", RequiredTag::monitoring},
    {"POST", "/api/nodes", RequiredTag::administrator},
    {"DELETE", "/api/nodes", RequiredTag::administrator},
    {"", "/api/nodes/{node}/log", RequiredTag::administrator},
    {"", "/api/nodes", RequiredTag::monitoring},
    {"", "/api/vhosts/{vhost}/connections", RequiredTag::management},
    {"", "/api/vhosts/{vhost}/channels", RequiredTag::management},
    {"", "/api/vhosts/", RequiredTag::administrator},
    {"", "/api/user-limits/{username}/{name}", RequiredTag::administrator},
    {"", "/api/vhost-limits/{vhost}/{name}", RequiredTag::administrator},
    {"", "/api/user-limits", RequiredTag::management},
    {"", "/api/users", RequiredTag::administrator},
    {"", "/api/permissions", RequiredTag::administrator},
    {"", "/api/topic-permissions", RequiredTag::administrator},
    {"", "/api/policies/{vhost}/{name}", RequiredTag::policymaker},
    {"", "/api/operator-policies/{vhost}/{name}", RequiredTag::administrator},
    {"", "/api/queues/{vhost}/{queue}/actions", RequiredTag::administrator},
    {"", "/api/queues/{vhost}/{queue}/convert", RequiredTag::administrator},
    {"", "/api/queues/{vhost}/{queue}/transfer", RequiredTag::administrator},
    {"", "/api/queues/quorum/replicas", RequiredTag::administrator},
    {"", "/api/queues/quorum/{vhost}/{queue}/replicas", RequiredTag::administrator},
    {"", "/api/queues/stream/{vhost}/{queue}/replicas", RequiredTag::administrator},
    {"PUT", "/api/queues/{vhost}/{queue}/partitions", RequiredTag::policymaker},
    {"", "/api/queues/{vhost}/{queue}/slots", RequiredTag::policymaker},
    {"", "/api/definitions", RequiredTag::administrator},
    {"", "/api/all-configuration", RequiredTag::administrator},
    {"", "/api/parameters", RequiredTag::policymaker},
    {"", "/api/global-parameters", RequiredTag::policymaker},
    {"", "/api/auth/hash_password", RequiredTag::administrator},
    {"", "/api/auth/explain", RequiredTag::administrator},
    {"GET", "/api/auth/attempts", RequiredTag::monitoring},
    {"PUT", "/api/feature-flags", RequiredTag::administrator},
    {"", "/api/rebalance", RequiredTag::administrator},
    {"", "/api/reset", RequiredTag::administrator},
    {"DELETE", "/api/shovels", RequiredTag::policymaker},
    {"DELETE", "/api/federation-links", RequiredTag::policymaker},
    {"", "/api/migrations", RequiredTag::monitoring},
    {"", "/api/shovels", RequiredTag::monitoring},
    {"", "/api/federation-links", RequiredTag::monitoring},
    {"", "/api/", RequiredTag::management},
};

RequiredTag wanted_tag(const Route& route) {
  for (const Requirement& row : kRequirements)
    if ((row.method.empty() || row.method == route.method) && route.path.starts_with(row.path)) return row.tag;
  return RequiredTag::none;
}

// The tags of RabbitMQ, and those that they include.
bool may(std::string_view tag, RequiredTag wanted) {
  if (tag == "administrator") return true;
  if (wanted == RequiredTag::management) return tag == "management" || tag == "policymaker" || tag == "monitoring";
  return (tag == "policymaker" && wanted == RequiredTag::policymaker) ||
         (tag == "monitoring" && wanted == RequiredTag::monitoring);
}

// The path with the name of an existing vhost.
std::string target_of(const Route& route) {
  std::string target;
  for (std::string_view rest = route.path; !rest.empty();) {
    const std::size_t open = rest.find('{');
    target += rest.substr(0, open);
    if (open == std::string_view::npos) break;
    const std::size_t close = rest.find('}', open);
    target += rest.substr(open, close - open) == "{vhost" ? "%2F" : "x";
    rest.remove_prefix(close + 1);
  }
  return target;
}

}  // namespace

TEST_CASE_FIXTURE(AccessFixture, "every route permits the users that RabbitMQ permits") {
  for (const std::string_view tag : {"management", "policymaker", "monitoring", "administrator", "none", ""})
    for (const Route& route : routes()) {
      CAPTURE(tag);
      CAPTURE(route.method);
      CAPTURE(route.path);
      CHECK((status(tag, route.method, target_of(route)) != 401) == may(tag, wanted_tag(route)));
    }
}

}  // namespace warren::manage::testing
