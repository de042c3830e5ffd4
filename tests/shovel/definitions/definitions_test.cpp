#include "shovel/definitions/definitions.hpp"

#include <doctest/doctest.h>

namespace warren::shovel {

TEST_CASE("a URI is shown without its login and options") {
  const auto uri = read_uri("amqps://u%40x:p%2F@[::1]/a%2fb?heartbeat=3&password=key", "/");
  REQUIRE(uri.ok());
  CHECK(uri->shown == "amqps://[::1]/a%2fb");
  CHECK(uri->host == "::1");
  CHECK(uri->port == 5671);
  CHECK(uri->user == "u@x");
  CHECK(uri->password.reveal() == "p/");
  CHECK(uri->vhost == "a/b");
  CHECK(uri->heartbeat_s == 3);
  CHECK(uri->tls->verifies_peer.value_or(true));
}

TEST_CASE("the error about an invalid URI quotes no part of it") {
  for (const char* text :
       {"SECRET", "amqp://u:SECRET", "amqp://u:1/SECRET@h", "amqp://u:p@s/SECRET@h", "amqp://u:p@/SECRET@h",
        "amqp://u:1?SECRET@h", "amqp://u:SECRET%@h", "amqp://h:0", "amqp://h/a/SECRET", "amqp://h?cacertfile=SECRET",
        "amqp://h?heartbeat=70000", "amqp://h?frame_max=8"}) {
    const auto uri = read_uri(text, "/");
    REQUIRE_MESSAGE(!uri.ok(), text);
    CHECK(uri.error().find("SECRET") == std::string::npos);
  }
}

TEST_CASE("the error about a shovel names the key") {
  const JsonMap invalid{{"src-exchange", "x"},      {"dest-queue", std::string(256, 'q')},
                        {"prefetch-count", 65536},  {"delete-after", -1},
                        {"dest-uri", JsonList()},   {"publish-properties", {{"headers", 1}}},
                        {"src-protocol", "amqp10"}, {"add-forward-headers", "yes"},
                        {"colour", "red"}};
  for (const auto& entry : invalid) {
    JsonMap keys{{"src-uri", "amqp://"}, {"src-queue", "q"}, {"dest-uri", "amqp://"}};
    keys[entry.key()] = entry.value();
    const auto shovel = read_shovel(keys, {});
    REQUIRE_FALSE(shovel.ok());
    CHECK(shovel.error().find(entry.key()) != std::string::npos);
  }
}

TEST_CASE("a local upstream has the permissions of its author, whichever user its URI names") {
  const JsonValue keys{{"uri", "amqp://admin@"}};
  CHECK(read_upstream(keys, "v", "author")->sources[0].user == "author");
  CHECK(read_upstream(keys, "v", {})->sources[0].user == "admin");
  CHECK(read_upstream(keys, "v", {})->sources[0].vhost == "v");
}

TEST_CASE("a URI needs escapes only for its delimiters") {
  const auto uri = read_uri("amqps://u:p@ss #[|^]+@10.0.0.1.example.org/v {\xc3\xbc}?cacertfile=/a b+c.pem&", "/");
  REQUIRE(uri.ok());
  CHECK(uri->shown == "amqps://10.0.0.1.example.org/v {\xc3\xbc}");
  CHECK(uri->password.reveal() == "p@ss #[|^]+");
  CHECK(uri->vhost == "v {\xc3\xbc}");
  CHECK(uri->tls->ca_file == "/a b+c.pem");
  CHECK(read_uri("amqp:///a@b", "/")->vhost == "a@b");
  CHECK_FALSE(read_uri("amqp://:5672", "/").ok());
}

}  // namespace warren::shovel
