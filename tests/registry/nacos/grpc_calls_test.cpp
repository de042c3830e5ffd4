#include "registry/nacos/grpc_calls.hpp"

#include <doctest/doctest.h>

#include "registry/nacos/payload.hpp"
#include "tests/registry/rig.hpp"

namespace warren::registry::nacos {

using namespace testing;

namespace {

GrpcCall grpc_call(std::string_view type, std::string_view json) {
  Spellings spellings;
  return read_grpc_call(type, *read_object(json), spellings).value();
}

}  // namespace

TEST_CASE("an empty batch of instances is a deregistration") {
  const GrpcCall read = grpc_call("BatchInstanceRequest", R"({"type":"batchRegisterInstance","instances":[]})");
  CHECK(std::holds_alternative<Deregister>(*read.call));
}

TEST_CASE("a publish for some clients only is refused") {
  CHECK(grpc_call("ConfigPublishRequest", R"({"content":"a","additionMap":{"tag":"","betaIps":null}})").call.ok());
  CHECK_FALSE(grpc_call("ConfigPublishRequest", R"({"content":"a","additionMap":{"betaIps":"10.0.0.1"}})").call.ok());
}

TEST_CASE("stale values are named with the tenant that the listener sent") {
  const GrpcCall read = grpc_call("ConfigBatchListenRequest",
                                  R"({"configListenContexts":[{"dataId":"a","group":"G","tenant":"public"}]})");
  CHECK(std::get<Listen>(*read.call).values.at(0).name == named("a"));
  ValueCache cache;
  CHECK(read.write(StaleValues{{0}}, cache).head ==
        R"(,"changedConfigs":[{"dataId":"a","group":"G","tenant":"public"}])");
}

TEST_CASE("only an error that another node may not have is an ErrorResponse") {
  CHECK(read_payload(error_response("Own", {Status::unavailable, ""}).head).value().type == "ErrorResponse");
  CHECK(read_payload(error_response("Own", {Status::forbidden, ""}).head).value().type == "Own");
}

}  // namespace warren::registry::nacos
