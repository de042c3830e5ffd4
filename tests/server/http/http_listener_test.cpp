#include "server/http/http_listener.hpp"

#include <fmt/core.h>

#include <future>
#include <vector>

#include "tests/server/http/running_listener.hpp"
#include "tools/ctl/node/http_client.hpp"

namespace warren::server::testing {
namespace {

std::string post(std::string_view path, std::string_view headers, std::string_view body) {
  return fmt::format("POST {} HTTP/1.1\r\nHost: h\r\nContent-Length: {}\r\n{}\r\n{}", path, body.size(), headers, body);
}

std::string login(const std::string& password) {
  return "Authorization: " + manage::encode_basic_credentials({"guest", password}) + "\r\n";
}

bool has_status(const std::string& answer, int status) {
  return answer.starts_with(fmt::format("HTTP/1.1 {} ", status));
}

constexpr std::string_view kPing = R"({"operation":"ping","arguments":{}})";

}  // namespace

TEST_CASE("HttpNodeClient and HttpListener understand each other") {
  RunningListener listener(echo);
  ctl::HttpNodeClient tool({"127.0.0.1", listener.port(), "guest", "let me in"});
  auto result = tool.send_request({"list_queues", {}}, 5000);
  REQUIRE(result.ok());
  CHECK(**result == JsonValue("list_queues"));
}

TEST_CASE("open() reports a port in use and an invalid address") {
  RunningListener listener(echo);
  boost::asio::io_context context;
  HttpListener second(context, site_of(echo));
  CHECK(second.open("nowhere", 1).find("cannot open port 1 on nowhere for HTTP") == 0);
  HttpListener third(context, site_of(echo));
  CHECK(third.open("127.0.0.1", listener.port()).find("cannot open port") == 0);
}

TEST_CASE("a response may come after the client has disconnected") {
  std::promise<HttpResultHandler> pending;
  RunningListener listener([&](const HttpCaller&, const ApiRequestPtr& request, HttpResultHandler answer) {
    if (operation_of(*request) == "slow")
      pending.set_value(std::move(answer));
    else
      answer({HttpAuth::authenticated, JsonValue(1)});
  });
  ctl::HttpNodeClient tool({"127.0.0.1", listener.port(), "guest", "x"});
  CHECK(tool.send_request({"slow", {}}, 100).error().kind == ctl::ConnectError::Kind::timed_out);
  // The response must come before the listener is destroyed.
  pending.get_future().get()({HttpAuth::authenticated, JsonValue(2)});
  CHECK(tool.send_request({"fast", {}}, 5000).ok());
}

TEST_CASE("idle connections do not lock operators out") {
  RunningListener listener(echo);
  boost::asio::io_context context;
  std::vector<boost::asio::ip::tcp::socket> idle;
  for (int i = 0; i < 200; ++i)
    idle.emplace_back(context).connect({boost::asio::ip::make_address("127.0.0.1"), listener.port()});
  ctl::HttpNodeClient tool({"127.0.0.1", listener.port(), "guest", "let me in"});
  CHECK(tool.send_request({"list_queues", {}}, 5000).ok());
}

TEST_CASE("several operations can be posted on one connection") {
  RunningListener listener(echo);
  const std::string one = post("/api/operations", login("let me in"), kPing);
  const std::string answer = listener.send_request(one + one);
  CHECK(has_status(answer, 200));
  CHECK(answer.find(R"({"ok":"ping"})") != answer.rfind(R"({"ok":"ping"})"));
}

TEST_CASE("missing or wrong credentials get status 401") {
  RunningListener listener(echo);
  for (const std::string& headers : {std::string(), std::string("Authorization: Basic ?\r\n"), login("guess")}) {
    const std::string answer = listener.send_request(post("/api/operations", headers, kPing));
    CHECK(has_status(answer, 401));
    CHECK(answer.find("WWW-Authenticate: Basic realm=\"RabbitMQ Management\"") != std::string::npos);
    CHECK((answer.find("not_authorized") == std::string::npos) == headers.empty());
  }
}

TEST_CASE("a user who may not do this gets the response for it") {
  RunningListener listener([](const HttpCaller&, const ApiRequestPtr& request, const HttpResultHandler& answer) {
    request->refusal = manage::not_authorised("Not administrator user");
    answer({HttpAuth::refused, JsonValue("secret")});
  });
  const std::string answer = listener.send_request(post("/api/operations", login("x"), kPing));
  CHECK(has_status(answer, 401));
  CHECK(answer.find("Not administrator user") != std::string::npos);
  CHECK(answer.find("secret") == std::string::npos);
}

TEST_CASE("an invalid request gets an error status, and the listener keeps working") {
  RunningListener listener(echo);
  CHECK(has_status(listener.send_request(post("/api/nothing", login("let me in"), kPing)), 404));
  CHECK(has_status(listener.send_request("GET /api/operations HTTP/1.1\r\nHost: h\r\n\r\n"), 405));
  CHECK(has_status(listener.send_request(post("/api/operations", login("let me in"), "{]")), 400));
  const std::string long_body =
      "POST /api/operations HTTP/1.1\r\nHost: h\r\nContent-Length: 99999999\r\n" + login("x") + "\r\n";
  CHECK(has_status(listener.send_request(long_body), 400));
  CHECK(has_status(listener.send_request("POST / HTTP/1.1\r\nX: " + std::string(20'000, 'x') + "\r\n\r\n"), 431));
  CHECK(has_status(listener.send_request("this is no HTTP\r\n\r\n"), 400));
  CHECK(listener.send_request("").empty());
  CHECK(has_status(listener.send_request(post("/api/operations", login("let me in"), kPing)), 200));
}

TEST_CASE("a long text is sent in chunks, and its next part is produced when the client has taken the previous one") {
  const HttpRequestHandler count = [](const HttpCaller&, const ApiRequestPtr&, const HttpResultHandler& answer) {
    const auto number = std::make_shared<int>(0);
    answer({HttpAuth::authenticated, JsonValue("0"), [number](const TextPartHandler& on_part) {
              on_part({std::to_string(++*number), *number == 3, false});
            }});
  };
  RunningListener listener(count);
  const std::string get = "GET /api/definitions HTTP/1.";
  const std::string headers = "\r\nHost: h\r\n" + login("x") + "Connection: close\r\n\r\n";
  const std::string answer = listener.send_request(get + "1" + headers);
  CHECK(answer.find("Transfer-Encoding: chunked") != std::string::npos);
  CHECK(answer.ends_with("\r\n\r\n1\r\n0\r\n1\r\n1\r\n1\r\n2\r\n1\r\n3\r\n0\r\n\r\n"));
  CHECK(listener.send_request(get + "0" + headers).ends_with("\r\n\r\n0123"));
  const std::string head = listener.send_request("HEAD /api/definitions HTTP/1.1" + headers);
  CHECK(has_status(head, 200));
  CHECK(head.ends_with("\r\n\r\n"));
}

TEST_CASE("an empty part does not end a long text") {
  RunningListener listener([](const HttpCaller&, const ApiRequestPtr&, const HttpResultHandler& answer) {
    const auto number = std::make_shared<int>(0);
    answer({HttpAuth::authenticated, JsonValue("x"), [number](const TextPartHandler& on_part) {
              ++*number;
              on_part({*number == 2 ? "y" : "", *number == 3, false});
            }});
  });
  const std::string get = "GET /api/definitions HTTP/1.";
  const std::string headers = "\r\nHost: h\r\n" + login("x") + "\r\n";
  CHECK(listener.send_request(get + "1" + headers).ends_with("\r\n\r\n1\r\nx\r\n1\r\ny\r\n0\r\n\r\n"));
  CHECK(listener.send_request(get + "0" + headers).ends_with("\r\n\r\nxy"));
}

TEST_CASE("a text whose rest is missing does not look complete") {
  RunningListener listener([](const HttpCaller&, const ApiRequestPtr&, const HttpResultHandler& answer) {
    answer({HttpAuth::authenticated, JsonValue("x"),
            [](const TextPartHandler& on_part) { on_part({.text = {}, .is_broken = true}); }});
  });
  const std::string answer =
      listener.send_request("GET /api/definitions HTTP/1.1\r\nHost: h\r\n" + login("x") + "\r\n");
  CHECK(answer.ends_with("1\r\nx\r\n"));
}

TEST_CASE("a path names an operation, and a result without a value has no body") {
  RunningListener listener([](const HttpCaller&, const ApiRequestPtr& request, const auto& answer) {
    CHECK(request->route->operation->name == "delete_vhost");
    CHECK(text_of(request->path, "name") == "a/b");
    answer({HttpAuth::authenticated, JsonValue()});
  });
  const std::string answer =
      listener.send_request("DELETE /api/vhosts/a%2Fb HTTP/1.1\r\nHost: h\r\n" + login("x") + "\r\n");
  CHECK(has_status(answer, 204));
  CHECK(answer.ends_with("\r\n\r\n"));
}

}  // namespace warren::server::testing
