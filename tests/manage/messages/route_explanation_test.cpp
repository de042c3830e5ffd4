#include "manage/messages/route_explanation.hpp"

#include <doctest/doctest.h>

#include "tests/manage/core/ask.hpp"

namespace warren::route_explanation_test {

using namespace warren::manage;
using namespace warren::manage::testing;

std::string reason(const char* exchange, const char* key, const amqp::Table& arguments, const RouteQuestion& question) {
  AdminFixture fixture;
  fixture.declare_on(NodeId(1), "q");
  const VhostId vhost = fixture.queue("q").vhost;
  fixture.apply(broker::Bind{vhost, exchange, broker::DestinationKind::queue, "q", key, arguments});
  const JsonMap route = *explain_route(fixture.catalog, *fixture.catalog.find_exchange(vhost, exchange), question);
  return list_of(route, "queues").empty() ? text_in(list_of(route, "bindings").at(0).as_object(), "reason") : "routed";
}

TEST_CASE("each exchange type says why a binding does not match") {
  CHECK(reason("amq.direct", "a.*", {}, {"a.b"}) == "the keys differ; only topic exchanges have wildcards");
  CHECK(reason("amq.direct", "b", {}, {"a", {{{"CC", amqp::Array{amqp::Value("b")}}}}}) == "routed");
  CHECK(reason("amq.topic", "*.b.#", {}, {"a.c"}) == "word 2 is 'c', not 'b'");
  CHECK(reason("amq.topic", "a.*", {}, {"a"}) == "the routing key has too few words");
  CHECK(reason("amq.topic", "a.*", {}, {"a.b.c"}) == "the routing key has too many words");
  CHECK(reason("amq.headers", "", {{{"n", 1}}}, {""}) == "header 'n' is missing");
  CHECK(reason("amq.headers", "", {{{"n", 1}}}, {"", {{{"n", "1"}}}}) ==
        "header 'n' is 1 (longstr), not 1 (signedint)");
}

}  // namespace warren::route_explanation_test
