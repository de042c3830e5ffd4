#include "manage/http/steps/health_steps.hpp"

#include <doctest/doctest.h>

#include "tests/manage/service/ask.hpp"

namespace warren::manage::testing {
namespace {

HttpResponse response_to(const std::string& check, const ProcessStatus& status) {
  const AdminFixture rig;
  const auto request = find_route(routes(), "GET", "/api/health/checks/" + check);
  REQUIRE(request.ok());
  const RequestStep step = first_step(*request, admin_context(rig));
  return respond(*request, next_step(std::get<NodeCommandStep>(step), status));
}

ProcessStatus serving_node() {
  ProcessStatus status;
  status.app_running = true;
  status.connections = 2;
  status.listeners = {{"[::]", 5672, "amqp", ""}};
  return status;
}

}  // namespace

TEST_CASE("a node in maintenance mode is not in service") {
  ProcessStatus status = serving_node();
  CHECK(response_to("is-in-service", status).body == R"({"status":"ok"})");
  status.draining = true;
  CHECK(response_to("is-in-service", status).status == 503);
  CHECK(response_to("ready-to-serve-clients", status).body ==
        R"({"status":"failed","reason":"this node is not currently available to serve"})");
}

TEST_CASE("a node at its connection limit is not ready for clients") {
  ProcessStatus status = serving_node();
  CHECK(response_to("below-node-connection-limit", status).body ==
        R"({"status":"ok","limit":"infinity","connections":2})");
  status.connection_limit = 2;
  CHECK(response_to("ready-to-serve-clients", status).body ==
        R"({"status":"failed","reason":"node connection limit is reached","limit":2,"connections":2})");
  status.connection_limit = 3;
  CHECK(response_to("ready-to-serve-clients", status).status == 200);
  status.listeners.clear();
  CHECK(response_to("ready-to-serve-clients", status).status == 503);
}

TEST_CASE("as many nodes must run as the operator expects") {
  ProcessStatus status = serving_node();
  CHECK(response_to("reached-target-cluster-size", status).body == R"({"status":"ok"})");
  status.target_cluster_size = 2;
  CHECK(
      response_to("reached-target-cluster-size", status).body ==
      R"({"status":"failed","reason":"target cluster size not reached: 1 of 2 nodes are online","online":1,"target":2})");
}

}  // namespace warren::manage::testing
