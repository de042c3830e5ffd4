#include "server/http/http_connection.hpp"
#include "server/admin/request_failure.hpp"

#include <fmt/core.h>

#include "tests/server/http/running_listener.hpp"

#include <stdexcept>

namespace warren::server::testing {
namespace {

std::string request(std::string_view line, std::string_view headers, std::string_view body = {}) {
  const std::string login = manage::encode_basic_credentials({"guest", "let me in"});
  return fmt::format("{} HTTP/1.1\r\nHost: h\r\nAuthorization: {}\r\n{}\r\n{}", line, login, headers, body);
}

std::size_t count(std::string_view text, std::string_view part) {
  std::size_t found = 0;
  for (std::size_t at = text.find(part); at != std::string_view::npos; at = text.find(part, at + 1)) ++found;
  return found;
}

bool has(const std::string& answer, std::string_view part) { return answer.find(part) != std::string::npos; }

}  // namespace

TEST_CASE("a connection closes after its last request") {
  HttpListenerSettings settings;
  settings.requests_per_connection = 2;
  RunningListener listener(echo, settings);
  const std::string one = request("GET /api/whoami", "");
  const std::string answer = listener.send_request(one + one + one);
  CHECK(count(answer, "HTTP/1.1 200 OK") == 2);
  CHECK(count(answer, "Connection: close") == 1);
}

TEST_CASE("an exception while a request is served closes only its connection") {
  RunningListener listener([](const HttpCaller& caller, const ApiRequestPtr& call, const HttpResultHandler& answer) {
    if (call->vhost == "throws") throw std::length_error("too large");
    if (call->vhost == "fails") return answer({HttpAuth::unknown, failure_by_exception("too large")});
    echo(caller, call, answer);
  });
  CHECK(listener.send_unfinished(request("GET /api/whoami", "X-Vhost: throws\r\n")) == "");
  CHECK(listener.send_unfinished(request("GET /api/whoami", "X-Vhost: fails\r\n")).starts_with("HTTP/1.1 500 "));
  CHECK(listener.send_request(request("GET /api/whoami", "Connection: close\r\n")).starts_with("HTTP/1.1 200 "));
}

TEST_CASE("a response does not repeat long parts of the request") {
  HttpListenerSettings settings;
  settings.takes_tokens = true;
  settings.allowed_origins = {"*"};
  RunningListener listener(echo, settings);
  const std::string digits(65'500, '1');
  const std::string logout = listener.send_request("DELETE /api/web-login HTTP/1.1\r\nHost: h:" + digits + "\r\n\r\n");
  CHECK(has(logout, "Set-Cookie: warren_login=;"));
  const std::string preflight = listener.send_request(request(
      "OPTIONS /api/whoami", "Origin: http://a\r\nAccess-Control-Request-Headers: " + digits.substr(500) + "\r\n"));
  CHECK(has(preflight, "Access-Control-Allow-Origin"));
  CHECK(preflight.size() < 1000);
  CHECK(manage::bad_request(digits).body.size() < 5000);
}

TEST_CASE("long responses are compressed for clients that accept it") {
  RunningListener listener([](const HttpCaller&, const ApiRequestPtr&, const HttpResultHandler& answer) {
    answer({HttpAuth::authenticated, JsonValue(std::string(5000, 'x'))});
  });
  CHECK(listener.send_request(request("GET /api/whoami", "Connection: close\r\n")).size() > 5000);
  const std::string packed =
      listener.send_request(request("GET /api/whoami", "Accept-Encoding: gzip\r\nConnection: close\r\n"));
  CHECK(packed.size() < 1000);
  CHECK(has(packed, "Content-Encoding: gzip"));
}

TEST_CASE("HEAD gets the header of GET") {
  RunningListener listener(echo);
  const std::string answer = listener.send_request(request("HEAD /api/whoami", "Connection: close\r\n"));
  CHECK(has(answer, "Content-Length: 2\r\n"));
  CHECK(answer.ends_with("\r\n\r\n"));
}

TEST_CASE("a client that accepts no JSON gets status 406") {
  RunningListener listener(echo);
  const std::string answer = listener.send_request(request("GET /api/whoami", "Accept: text/html\r\n"));
  CHECK(answer.starts_with("HTTP/1.1 406 "));
  CHECK(answer.ends_with("\r\n\r\n"));
}

TEST_CASE("a client may wait for permission to send a body") {
  RunningListener listener(echo);
  const std::string body = R"({"operation":"ping"})";
  const std::string answer = listener.send_request(request(
      "POST /api/operations", fmt::format("Expect: 100-continue\r\nContent-Length: {}\r\n", body.size()), body));
  CHECK(answer.starts_with("HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 200 OK\r\n"));
}

TEST_CASE("a body that is too long or too slow gets a reason") {
  HttpListenerSettings settings;
  settings.body_bytes_max = 100'000;
  settings.idle_timeout_ms = 100;
  RunningListener listener(echo, settings);
  const std::string chunk = "10000\r\n" + std::string(0x10000, ' ') + "\r\n";
  for (const std::string& headers :
       {std::string("Content-Length: 100001\r\n"), std::string("Content-Length: 9999999999\r\n")})
    CHECK(has(listener.send_request(request("POST /api/operations", headers)), "larger than 100000 bytes"));
  const std::string chunked = request("POST /api/operations", "Transfer-Encoding: chunked\r\n", chunk + chunk);
  CHECK(has(listener.send_request(chunked), "larger than 100000 bytes"));
  CHECK(has(listener.send_unfinished(request("POST /api/operations", "Content-Length: 10\r\n", "{")), " 408 "));
}

TEST_CASE("a header of many short fields is refused at the limit, wherever the reads end") {
  RunningListener listener(echo);
  // Beast counts again from zero whenever a read ends one byte into a field. With four lengths of the first line, one
  // request meets that at each read whose size is a multiple of four.
  for (const char* host : {"h", "hh", "hhh", "hhhh"}) {
    std::string header = fmt::format("GET /api/whoami HTTP/1.1\r\nHost: {}\r\n", host);
    while (header.size() < 200'000) header += "a:\r\n";
    CHECK(listener.send_request(header + "\r\n").starts_with("HTTP/1.1 431 "));
  }
}

TEST_CASE("a target may have characters that RFC 3986 wants escaped") {
  RunningListener listener([](const HttpCaller&, const ApiRequestPtr& request, const HttpResultHandler& answer) {
    CHECK(text_of(request->path, "name") == "[a|b]{^}#\xc3\xbc");
    CHECK(request->query == manage::QueryParameters{{"a[]", "^q|{1}"}, {"b", "100%"}});
    answer({});
  });
  const std::string answer =
      listener.send_request(request("DELETE /api/vhosts/[a|b]{^}#\xc3\xbc?a[]=^q|{1}&b=100%", ""));
  CHECK(answer.starts_with("HTTP/1.1 204 "));
}

TEST_CASE("a refused request whose body exceeds a small limit gets its response") {
  HttpListenerSettings settings;
  settings.body_bytes_max = 10;
  RunningListener listener(echo, settings);
  const std::string body(11, ' ');
  CHECK(has(listener.send_request(request("POST /api/operations", "Content-Length: 11\r\n", body)), "than 10 bytes"));
  CHECK(listener.send_request(request("POST /api/none", "Content-Length: 11\r\n", body)).starts_with("HTTP/1.1 404 "));
}

TEST_CASE("paths have the configured prefix") {
  HttpListenerSettings settings;
  settings.path_prefix = "/rabbit";
  RunningListener listener(echo, settings);
  CHECK(listener.send_request(request("GET /rabbit/api/whoami", "")).starts_with("HTTP/1.1 200 "));
  CHECK(listener.send_request(request("GET /api/whoami", "")).starts_with("HTTP/1.1 404 "));
  CHECK(has(listener.send_request("GET /rabbit/api HTTP/1.0\r\n\r\n"), "Location: /rabbit/api/index.html\r\n"));
}

TEST_CASE("a wrong login is refused at the header, without waiting for the body") {
  const auto refuse = [](const HttpCaller&, const ApiRequestPtr&, const HttpResultHandler& answer) {
    answer({HttpAuth::unknown});
  };
  RunningListener listener(std::make_shared<const HttpSite>(HttpSite{.on_request = echo, .on_login = refuse}));
  for (const char* headers : {"Content-Length: 9000000\r\n", "Transfer-Encoding: chunked\r\n",
                              "Content-Length: 2\r\nExpect: 100-continue\r\n"})
    CHECK(listener.send_unfinished(request("POST /api/operations", headers)).starts_with("HTTP/1.1 401 "));
}

TEST_CASE("a login that fails after its delay gets status 429") {
  const auto delay = [](const HttpCaller& caller, const ApiRequestPtr&, const HttpResultHandler& answer) {
    answer({caller.was_delayed ? HttpAuth::throttled : HttpAuth::delayed});
  };
  RunningListener listener(std::make_shared<const HttpSite>(HttpSite{.on_request = echo, .on_login = delay}));
  CHECK(listener.send_unfinished(request("GET /api/whoami", "")).starts_with("HTTP/1.1 429 "));
}

TEST_CASE("the body of a request with an unknown transfer encoding is not taken for another request") {
  RunningListener listener(echo);
  const std::string answer = listener.send_request(
      request("POST /api/operations", "Transfer-Encoding: gzip\r\n", request("GET /api/whoami", "")));
  CHECK(answer.starts_with("HTTP/1.1 400 "));
  CHECK(count(answer, "HTTP/1.1 4") + count(answer, "HTTP/1.1 2") == 1);
}

TEST_CASE("a body of very many values is refused before it is parsed, and one of a long text is not") {
  RunningListener listener(echo);
  const auto send = [&](const std::string& body) {
    return listener.send_request(
        request("POST /api/operations", fmt::format("Content-Length: {}\r\n", body.size()), body));
  };
  const std::string commas(100'000, ',');
  CHECK(has(send(R"({"a":[)" + commas), "more than 50000 values"));
  CHECK(send(R"({"a":"\")" + commas + R"("})").starts_with("HTTP/1.1 200 "));
}

}  // namespace warren::server::testing
