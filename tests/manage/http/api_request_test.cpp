#include "manage/http/api_request.hpp"

#include <doctest/doctest.h>

#include "tests/manage/core/ask.hpp"

namespace warren::manage {
namespace {

// The arguments as JSON, or the error.
std::string arguments_text(std::string_view method, std::string_view target, std::string_view body = "") {
  const auto arguments = arguments_of(testing::api_request(method, target, body));
  return arguments ? to_json(*arguments) : arguments.error().message;
}

}  // namespace

TEST_CASE("a query has parameters in the format of forms") {
  const QueryParameters query = parse_query("a=1&b=x%20y+z&c&=d&e=%zz");
  CHECK(query == QueryParameters{{"a", "1"}, {"b", "x y z"}, {"c", ""}, {"e", "%zz"}});
}

TEST_CASE("a form whose redirect would not fit into a header is refused") {
  const auto status_with = [](std::size_t bytes) {
    ApiRequest request = testing::api_request("POST", "/api/definitions", "");
    const auto field = [](const std::string& name, const std::string& value) {
      return "--b\r\nContent-Disposition: form-data; name=" + name + "\r\n\r\n" + value + "\r\n";
    };
    const std::string form = field("file", "{}") + field("redirect", std::string(bytes, 'a')) + "--b--\r\n";
    const std::optional<HttpResponse> refusal = read_body(request, "multipart/form-data; boundary=b", form);
    return refusal ? refusal->status : 0;
  };
  CHECK(status_with(1000) == 0);
  CHECK(status_with(70'000) == 400);
}

TEST_CASE("a body is an object, or nothing") {
  for (const char* empty : {"", "null", "undefined", "{}"}) CHECK(parse_body(empty)->empty());
  for (const char* bad : {"[1]", "7", "{", R"("{}")"}) {
    CHECK(parse_body(bad).error().status == 400);
    CHECK(parse_body(bad).error().body.find("not_json") != std::string::npos);
  }
}

TEST_CASE("the values of a body keep their JSON types, and unknown names are ignored") {
  CHECK(arguments_text("PUT", "/api/policies/%2F/p",
                       R"({"pattern":"a","definition":{"n":5},"priority":7,"apply-to":"queues","x":1})") ==
        R"({"name":"p","pattern":"a","definition":{"n":5},"priority":7,"apply_to":"queues","vhost":"/"})");
  CHECK(arguments_text("PUT", "/api/global-parameters/p", R"({"value":"123"})") == R"({"name":"p","value":"123"})");
}

TEST_CASE("neither body nor query overrides the path or the preset of a route") {
  CHECK(arguments_text("DELETE", "/api/queues/%2F/q?if-unused=true&vhost=x", R"({"vhost":"y"})") ==
        R"({"queue":"q","if_unused":true,"vhost":"/"})");
  CHECK(arguments_text("DELETE", "/api/user-limits/u/n", R"({"value":5})") ==
        R"({"username":"u","name":"n","value":-1})");
}

TEST_CASE("missing arguments are named") {
  CHECK(arguments_text("PUT", "/api/permissions/%2F/guest", R"({"configure":"","read":null})") ==
        "[{key_missing,write},{key_missing,read}]");
}

}  // namespace warren::manage
