#include "server/admin/control_connection.hpp"

#include <doctest/doctest.h>

#include <future>

#include "manage/protocol/limits.hpp"
#include "tests/server/admin/running_socket.hpp"

namespace warren::server::testing {
namespace {

void answer_with_name(manage::OperationRequest request, ResultHandler answer) { answer(JsonValue(request.operation)); }

}  // namespace

TEST_CASE("requests on one connection are answered in order") {
  RunningSocket node(answer_with_name);
  RawClient client(node);
  client.send("{\"operation\":\"a\"}\n{\"operation\":\"b\"}\n{\"oper");
  CHECK(client.read_line() == "{\"ok\":\"a\"}");
  CHECK(client.read_line() == "{\"ok\":\"b\"}");
  client.send("ation\":\"c\"}\n");
  CHECK(client.read_line() == "{\"ok\":\"c\"}");
}

TEST_CASE("an invalid request gets an error, and the connection is closed") {
  RunningSocket node(answer_with_name);
  RawClient client(node);
  client.send("hello\n");
  CHECK(client.read_line() ==
        "{\"error\":\"invalid JSON: syntax error at byte 1\",\"code\":64,\"kind\":\"malformed\"}");
  CHECK(client.read_line().empty());
}

TEST_CASE("a line without an end is read only up to the limit") {
  RunningSocket node(answer_with_name);
  RawClient client(node);
  client.send(std::string(manage::limits::kRequestBytesMax + 10, ' '));
  CHECK(client.read_line() == "{\"error\":\"the request is too long: the limit is " +
                                  std::to_string(manage::limits::kRequestBytesMax) + " bytes\",\"code\":64}");
  CHECK(client.read_line().empty());
}

TEST_CASE("a request with definitions may be longer than others") {
  RunningSocket node([](manage::OperationRequest request, ResultHandler answer) {
    answer(JsonValue(text_of(request.arguments, "definitions").size()));
  });
  const std::string text(manage::limits::kRequestBytesMax * 2, 'x');
  const auto answer = node.client().send_request({"import_definitions", {{"definitions", text}}}, 60000);
  REQUIRE(answer.ok());
  REQUIRE(answer->ok());
  CHECK(integer_in(**answer) == static_cast<std::int64_t>(text.size()));
}

TEST_CASE("a client may disconnect while its request runs") {
  std::promise<ResultHandler> kept;
  RunningSocket node([&](manage::OperationRequest request, ResultHandler answer) {
    if (request.operation == "ping") return answer(JsonValue(1));
    kept.set_value(std::move(answer));
  });
  {
    RawClient client(node);
    client.send("{\"operation\":\"a\"}\n");
    CHECK(node.client().send_request({"ping", {}}, 5000).ok());
  }
  CHECK(node.client().send_request({"ping", {}}, 5000).ok());
  kept.get_future().get()(JsonValue(1));
  CHECK(node.client().send_request({"ping", {}}, 5000).ok());
}

}  // namespace warren::server::testing
