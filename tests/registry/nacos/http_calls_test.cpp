#include "registry/nacos/http_calls.hpp"

#include <doctest/doctest.h>

#include "tests/registry/rig.hpp"

namespace warren::registry::nacos {

using namespace testing;

namespace {

// The status and the text of the reply.
std::string reply_to(Rig& rig, std::string_view method, std::string_view target) {
  Form form;
  const auto route = find_route(method, take_until(target, '?'));
  if (!route) return std::to_string(route.error().status);
  form.parse(target);
  HttpCall call = (*route)->read(form);
  const Outcome outcome = form.error() ? *form.error() : rig.ask(std::move(call.call));
  const HttpReply reply = outcome ? call.reply(*outcome) : error_reply(outcome.error());
  return std::to_string(reply.status) + " " + reply.body.head + std::string(reply.body.middle()) + reply.body.tail;
}

}  // namespace

TEST_CASE("a full beat registers an unknown instance, and a light one does not") {
  Rig rig;
  CHECK(reply_to(rig, "PUT", "/nacos/v1/ns/instance/beat?serviceName=G@@shop&ip=10.0.0.1&port=1").find("20404") !=
        std::string::npos);
  CHECK(reply_to(rig, "PUT", R"(/nacos/v1/ns/instance/beat?serviceName=G@@shop&beat={"ip":"10.0.0.1","port":1})")
            .find("10200") != std::string::npos);
  CHECK(rig.ports() == Ports{1});
}

TEST_CASE("a long poll names the stale values, encoded as a whole") {
  Rig rig;
  CHECK(reply_to(rig, "POST", "/nacos/v1/cs/configs?dataId=a&group=G&content=x%2By") == "200 true");
  CHECK(reply_to(rig, "GET", "/nacos/v1/cs/configs?dataId=a&group=G&tenant=public") == "200 x+y");
  CHECK(reply_to(rig, "POST",
                 "/nacos/v1/cs/configs/listener?Listening-Configs=a%02G%02%01b%02G%02%01a%02G%02%02public%01") ==
        "200 a%02G%01a%02G%02public%01");
}

TEST_CASE("invalid requests of Nacos clients get a precise status") {
  Rig rig;
  CHECK(reply_to(rig, "POST", "/nacos/v1/ns/instance?serviceName=a&ip=h") == "400 Param 'port' is required.");
  CHECK(reply_to(rig, "POST", "/nacos/v1/cs/configs?dataId=a&group=G&content=x&tag=t") ==
        "400 Param 'tag' is not supported.");
  CHECK(reply_to(rig, "GET", "/nacos/v1/cs/configs?dataId=a&group=G") == "404 config data not exist");
  CHECK(reply_to(rig, "PATCH", "/nacos/v1/cs/configs") == "405");
  CHECK(reply_to(rig, "GET", "/nacos/v2/core/cluster/node/list") == "501");
}

}  // namespace warren::registry::nacos
