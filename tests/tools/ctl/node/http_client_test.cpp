#include "tools/ctl/node/http_client.hpp"

#include <doctest/doctest.h>

namespace warren::ctl {

TEST_CASE("a URL contains the address and the credentials") {
  const auto plain = read_url("http://broker");
  REQUIRE(plain.ok());
  CHECK(plain->host == "broker");
  CHECK(plain->port == 15672);
  CHECK(plain->user == "guest");
  const auto full = read_url("http://boss:p%40ss%3Aword@10.0.0.1:8080/");
  REQUIRE(full.ok());
  CHECK(full->host == "10.0.0.1");
  CHECK(full->port == 8080);
  CHECK(full->user == "boss");
  CHECK(full->password == "p@ss:word");
  CHECK(read_url("http://[::1]:15")->host == "::1");
  CHECK(read_url("http://[::1]")->port == 15672);
}

TEST_CASE("the password in a URL needs an escape only for a percent sign") {
  const auto url = read_url("http://boss:a/b?c#d@e [|]%25@broker");
  REQUIRE(url.ok());
  CHECK(url->password == "a/b?c#d@e [|]%");
  CHECK(url->host == "broker");
}

TEST_CASE("the path of a URL is the prefix of the node's routes") {
  CHECK(read_url("http://broker/")->prefix.empty());
  CHECK(read_url("http://broker/mq/")->prefix == "/mq");
}

TEST_CASE("an invalid URL is reported without its password") {
  for (const char* text : {"", "broker", "https://broker", "http://", "http://broker:0", "http://broker:70000",
                           "http://a:%4@broker", "http://:x@broker", "http://broker/?a"}) {
    CAPTURE(text);
    const auto url = read_url(text);
    REQUIRE_FALSE(url.ok());
    CHECK(url.error().find("--url takes http://USER:PASSWORD@HOST:PORT") == 0);
  }
}

TEST_CASE("a node that does not listen is unreachable") {
  HttpNodeClient client({"127.0.0.1", 1, "guest", "guest"});
  const auto result = client.send_request({"ping", {}}, 2000);
  REQUIRE_FALSE(result.ok());
  CHECK(result.error().kind == ConnectError::Kind::unreachable);
  CHECK(result.error().why.find("http://127.0.0.1:1") != std::string::npos);
  CHECK_FALSE(client.pid().has_value());
}

}  // namespace warren::ctl
