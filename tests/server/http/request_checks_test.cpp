#include "server/http/request_checks.hpp"

#include <doctest/doctest.h>

#include <utility>
#include <vector>

namespace warren::server::request_checks_test {
namespace {

using Fields = std::vector<std::pair<const char*, const char*>>;

RequestHeader header_of(const Fields& fields, const char* method = "POST") {
  RequestHeader header;
  header.method_string(method);
  for (const auto& [name, value] : fields) header.insert(name, value);
  return header;
}

bool is_forged(Fields fields, const char* method = "POST") {
  HttpListenerSettings settings;
  settings.allowed_origins = {"https://friend.example"};
  fields.emplace_back("Host", "mq.example:15672");
  return is_forged_by_other_site(header_of(fields, method), settings);
}

}  // namespace

TEST_CASE("a page of another origin changes nothing, also over plain HTTP") {
  for (const char* origin :
       {"http://evil.example", "null", "http://mq.example", "http://mq.example:15672.evil.example"})
    for (const char* method : {"POST", "PUT", "DELETE"}) CHECK(is_forged({{"Origin", origin}}, method));
  CHECK(is_forged({{"Referer", "http://evil.example/http://mq.example:15672/"}}));
  CHECK(is_forged({{"Sec-Fetch-Site", "same-site"}}));
  CHECK_FALSE(is_forged({{"Origin", "http://evil.example"}}, "GET"));
}

TEST_CASE("tools, the own page, allowed origins and pages behind proxies may change something") {
  CHECK_FALSE(is_forged({}));
  CHECK_FALSE(is_forged({{"Origin", "http://MQ.example:15672"}}));
  CHECK_FALSE(is_forged({{"Referer", "http://mq.example:15672/#/queues"}}));
  CHECK_FALSE(is_forged({{"Origin", "https://friend.example"}, {"Sec-Fetch-Site", "cross-site"}}));
  for (const auto& field : Fields{{"Sec-Fetch-Site", "same-origin"},
                                  {"X-Requested-With", "warren"},
                                  {"X-Forwarded-Host", "front.example:443, inner"},
                                  {"Forwarded", R"(for=10.0.0.1;host="front.example";proto=https)"}})
    CHECK_FALSE(is_forged({{"Origin", "https://front.example"}, field}));
}

TEST_CASE("only names that no stranger controls are those of this machine") {
  HttpListenerSettings settings;
  settings.allowed_hosts = {"mq.example"};
  const auto is_own = [&](const char* host) { return names_own_host(header_of({{"Host", host}}), settings, "a.lan"); };
  for (const char* host :
       {"localhost:1", "127.0.0.1:1", "[::ffff:1.2.3.4]:1", "rabbit", "a.lan", "MQ.example:1", "x.localhost"})
    CHECK(is_own(host));
  for (const char* host : {"evil.example", "localhost.evil.example:1", "127.0.0.1.evil.example"})
    CHECK_FALSE(is_own(host));
}

TEST_CASE("a request has one host, and no transfer encoding but chunked") {
  CHECK_FALSE(find_ambiguity(header_of({{"Host", "h"}, {"Transfer-Encoding", "Chunked"}})));
  CHECK(find_ambiguity(header_of({})));
  CHECK(find_ambiguity(header_of({{"Host", "h"}, {"Host", "i"}})));
  for (const char* encoding : {"gzip", "identity", "gzip, chunked", "chunked, gzip", "xchunked", ""})
    CHECK(find_ambiguity(header_of({{"Host", "h"}, {"Transfer-Encoding", encoding}})));
  for (const char* second : {"Transfer-Encoding", "Content-Length"})
    CHECK(find_ambiguity(header_of({{"Host", "h"}, {"Transfer-Encoding", "chunked"}, {second, "1"}})));
}

}  // namespace warren::server::request_checks_test
