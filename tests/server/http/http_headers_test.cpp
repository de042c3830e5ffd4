#include "server/http/http_headers.hpp"

#include <doctest/doctest.h>

namespace warren::server {
namespace {

namespace http = boost::beast::http;

RequestHeader request_with(http::field name, std::string_view value) {
  RequestHeader request;
  request.set(name, value);
  return request;
}

std::string value_of(const ResponseHeader& header, std::string_view name) { return std::string(header[name]); }

}  // namespace

TEST_CASE("a client may restrict the types of responses") {
  const auto accepts = [](std::string_view value) {
    return accepts_type(request_with(http::field::accept, value), "application/json");
  };
  for (const char* value : {"", "*/*", "application/*", "text/html, application/json;q=0.1", "text/html,*/*;q=0.8"})
    CHECK(accepts(value));
  for (const char* value : {"text/html", "text/*", "application/json;q=0", "application/json ; q=0.000, text/html"})
    CHECK_FALSE(accepts(value));
  CHECK(accepts_type({}, "application/json"));
}

TEST_CASE("only clients that ask for it get compressed responses") {
  CHECK(accepts_gzip(request_with(http::field::accept_encoding, "deflate, gzip;q=0.5")));
  CHECK_FALSE(accepts_gzip(request_with(http::field::accept_encoding, "gzip;q=0, identity")));
  CHECK_FALSE(accepts_gzip({}));
}

TEST_CASE("only an origin that is listed by name may use stored credentials") {
  HttpListenerSettings settings;
  settings.allowed_origins = {"*", "https://a"};
  const ResponseHeader listed = response_header({}, request_with(http::field::origin, "https://a"), settings);
  CHECK(value_of(listed, "Access-Control-Allow-Origin") == "https://a");
  CHECK(value_of(listed, "Access-Control-Allow-Credentials") == "true");
  for (const char* origin : {"https://b", "null", "*"}) {
    const ResponseHeader other = response_header({}, request_with(http::field::origin, origin), settings);
    CHECK(value_of(other, "Access-Control-Allow-Origin") == "*");
    CHECK(value_of(other, "Access-Control-Allow-Credentials").empty());
  }
}

TEST_CASE("allowed web sites may read responses") {
  HttpListenerSettings settings;
  settings.allowed_origins = {"https://a"};
  RequestHeader request = request_with(http::field::origin, "https://a");
  CHECK(value_of(response_header({}, request, settings), "Access-Control-Allow-Origin") == "https://a");
  request.method(http::verb::options);
  const ResponseHeader preflight = response_header({.allow = "GET"}, request, settings);
  CHECK(value_of(preflight, "Access-Control-Allow-Methods") == "GET");
  CHECK(value_of(preflight, "Access-Control-Max-Age") == "1800");
  request.set(http::field::origin, "https://b");
  CHECK(value_of(response_header({}, request, settings), "Access-Control-Allow-Origin").empty());
}

TEST_CASE("configured headers are sent") {
  HttpListenerSettings settings;
  settings.headers["X-Frame-Options"] = "DENY";
  const ResponseHeader header = response_header({.status = 301, .location = "/api/index.html"}, {}, settings);
  CHECK(value_of(header, "Location") == "/api/index.html");
  CHECK(value_of(header, "X-Frame-Options") == "DENY");
  const std::string text = header_text(header);
  CHECK(text.starts_with("HTTP/1.1 301 Moved Permanently\r\n"));
  CHECK(text.ends_with("\r\n\r\n"));
}

}  // namespace warren::server
