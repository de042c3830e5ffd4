#include "manage/protocol/request.hpp"

#include <doctest/doctest.h>

#include "manage/protocol/limits.hpp"

namespace warren::manage {

TEST_CASE("a request is one line with the operation and its arguments") {
  const OperationRequest request{"add_vhost", JsonMap{{"name", "v"}}};
  const std::string line = encode_request(request);
  CHECK(line == R"({"operation":"add_vhost","arguments":{"name":"v"}})");
  auto read = decode_request(line);
  REQUIRE(read.ok());
  CHECK(read->operation == "add_vhost");
  CHECK(read->arguments == request.arguments);
}

TEST_CASE("a request may name another node that runs it") {
  const OperationRequest request{"ping", {}, "b@h"};
  CHECK(decode_request(encode_request(request))->node == "b@h");
  CHECK(is_for_other_node(request, "a@h"));
  CHECK_FALSE(is_for_other_node(request, "b@h"));
  CHECK_FALSE(is_for_other_node({"ping", {}}, "a@h"));
}

TEST_CASE("the arguments of a request are optional, its operation is not") {
  CHECK(decode_request(R"({"operation":"ping"})").ok());
  for (const char* bad :
       {"", "7", "[]", "{}", R"({"operation":""})", R"({"operation":3})", R"({"operation":"ping","arguments":[]})"})
    CHECK_FALSE(decode_request(bad).ok());
}

TEST_CASE("a request that is too long is rejected before parsing") {
  const std::string blanks(limits::kRequestBytesMax, ' ');
  CHECK(decode_request(blanks + R"({"operation":"ping"})").error() ==
        "the request is too long: the limit is " + std::to_string(limits::kRequestBytesMax) + " bytes");
}

TEST_CASE("a request with definitions may be longer than others") {
  const std::string text(limits::kRequestBytesMax, 'x');
  CHECK(decode_request(encode_request({"import_definitions", {{"definitions", text}}})).ok());
  CHECK_FALSE(decode_request(encode_request({"export_definitions", {{"definitions", text}}})).ok());
}

TEST_CASE("a result is a value or an error") {
  CHECK(encode_result(JsonValue(JsonList{1})) == R"({"ok":[1]})");
  CHECK(encode_result(JsonValue()) == R"({"ok":null})");
  const AdminError failure{"no", kDataError, "no_such_vhost", JsonMap{{"a", 1}}};
  const std::string line = encode_result(failure);
  CHECK(line == R"({"error":"no","code":65,"kind":"no_such_vhost","details":{"a":1}})");
  auto read = decode_result(line);
  REQUIRE(read.ok());
  REQUIRE_FALSE(read->ok());
  CHECK(read->error().message == "no");
  CHECK(read->error().code == 65);
  CHECK(read->error().kind == "no_such_vhost");
  CHECK(read->error().details == failure.details);
  CHECK(encode_result(AdminError{"no", kUnavailable, {}, {}}) == R"({"error":"no","code":69})");
}

TEST_CASE("a result without value or error is rejected, and an invalid code becomes unavailable") {
  CHECK_FALSE(decode_result("{}").ok());
  CHECK_FALSE(decode_result("[]").ok());
  CHECK_FALSE(decode_result("x").ok());
  auto read = decode_result(R"({"error":"no","code":4000})");
  REQUIRE(read.ok());
  CHECK(read->error().code == kUnavailable);
  CHECK(*decode_result(R"({"ok":7})").value() == JsonValue(7));
}

}  // namespace warren::manage
