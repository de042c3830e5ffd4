#include "base/text/url.hpp"

#include <doctest/doctest.h>

namespace warren::url_test {

TEST_CASE("percent-encoded bytes are decoded, and incomplete ones are rejected") {
  CHECK(decode_percent("%2F") == "/");
  CHECK(decode_percent("a+b%20c%c3%BC") == "a+b c\xc3\xbc");
  for (const char* bad : {"%", "%2", "%2g", "a%-1"}) CHECK_FALSE(decode_percent(bad));
}

TEST_CASE("text survives encoding, and a plus is a space only in forms") {
  const std::string text = "a b+c/\xc3\xbc~_-.";
  CHECK(encode_percent(text) == "a%20b%2Bc%2F%C3%BC~_-.");
  CHECK(decode_percent(encode_percent(text)) == text);
  CHECK(decode_form("a+b%2B") == "a b+");
  CHECK(decode_form("%zz") == "%zz");
}

TEST_CASE("characters that a client has not escaped stand for themselves") {
  const std::string text = "{\"a\": [1]}|^\\`<#>\xc3\xbc" + std::string(1, '\0');
  CHECK(decode_percent(text + "%20") == text + " ");
  CHECK(decode_form(text + "%20") == text + " ");
  CHECK(decode_form("100%+of%20it") == "100% of%20it");
  CHECK(decode_form("") == "");
}

TEST_CASE("a query is split at its ampersands, and a field at its first equals sign") {
  std::string_view query = "a[]=x=%26&&b&=c|d&";
  std::string fields;
  while (!query.empty()) {
    const QueryField field = take_query_field(query);
    fields.append("<").append(field.name).append(" ").append(field.value).append(">");
  }
  CHECK(fields == "<a[] x=%26>< ><b >< c|d>");
}

TEST_CASE("the login and the host of a URL are decoded, and its other parts are not") {
  const auto url = parse_url("amqp://a%40b:p%2F:@h%2Dx:5673/a%2fb?x=%20&y");
  REQUIRE(url.ok());
  CHECK(url->scheme == "amqp");
  CHECK(url->user == "a@b");
  CHECK(url->password == "p/:");
  CHECK(url->address == "h%2Dx:5673");
  CHECK(url->host == "h-x");
  CHECK(url->port == 5673);
  CHECK(url->path == "/a%2fb");
  CHECK(url->query == "x=%20&y");
}

TEST_CASE("a part of a URL that is missing differs from an empty one") {
  const auto bare = parse_url("amqp://");
  REQUIRE(bare.ok());
  CHECK_FALSE((bare->user || bare->password || bare->port || bare->query));
  CHECK((bare->host.empty() && bare->path.empty()));
  const auto empty = parse_url("amqp://:@/?");
  REQUIRE(empty.ok());
  CHECK((empty->user == "" && empty->password == "" && empty->path == "/" && empty->query == ""));
}

TEST_CASE("a URL may have characters that RFC 3986 wants escaped") {
  const auto url = parse_url("amqp://j\xc3\xbc rgen:p@s#[|]{^}@my_host/v [1]#?file=/a b/{c}%");
  REQUIRE(url.ok());
  CHECK(url->user == "j\xc3\xbc rgen");
  CHECK(url->password == "p@s#[|]{^}");
  CHECK(url->host == "my_host");
  CHECK(url->path == "/v [1]#");
  CHECK(url->query == "file=/a b/{c}%");
}

TEST_CASE("the caller decides whether a slash or a question mark ends the login") {
  CHECK(parse_url("http://h/a@b")->path == "/a@b");
  CHECK(parse_url("http://u:a/?b@h", "")->password == "a/?b");
  CHECK(parse_url("http://u:a?b@h/c@d", "/")->password == "a?b");
}

TEST_CASE("a host is a name, an IPv4 address, or an IPv6 address that may have a zone") {
  const auto host_in = [](const std::string& address) {
    const std::string text = "amqp://" + address + ":1";
    const auto url = parse_url(text);
    return url && url->port == 1 ? url->host : "invalid";
  };
  for (const char* host : {"10.0.0.1", "10.0.0.1.example.org", "10.0.0.1-a", "10.0.0.01", "example.org."})
    CHECK(host_in(host) == host);
  CHECK(host_in("[::ffff:10.0.0.1]") == "::ffff:10.0.0.1");
  CHECK(host_in("[fe80::1%eth0]") == "fe80::1%eth0");
  CHECK(host_in("[fe80::1%25eth0]") == "fe80::1%eth0");
}

TEST_CASE("the error about a URL names the invalid part") {
  const auto fails_at = [](std::string_view text, UrlError part) {
    const auto url = parse_url(text);
    return !url && url.error() == part;
  };
  CHECK(fails_at("host:5672", UrlError::scheme));
  CHECK(fails_at("amqp://u:100%@h", UrlError::login));
  for (const std::string address : {"h:", "h:0", "h:65536", "h:100000", "h:1x", "h:-1", "[::1", "[::1]x", "a b", "%zz"})
    CHECK_MESSAGE(fails_at("amqp://" + address, UrlError::address), address);
}

}  // namespace warren::url_test
