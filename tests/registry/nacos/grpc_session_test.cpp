#include "registry/nacos/grpc_session.hpp"

#include <doctest/doctest.h>

#include "tests/registry/nacos/frames.hpp"
#include "tests/registry/rig.hpp"

namespace warren::registry::nacos {

using namespace testing;

namespace {

bool has(const std::string& text, std::string_view part) { return text.find(part) != text.npos; }

struct GrpcClient {
  GrpcClient() { send(preface() + open_push_stream(1)); }

  void send(const std::string& bytes) {
    std::vector<Input> inputs;
    session.receive(bytes, 0, inputs);
    for (Input& input : inputs) rig.registry.add(std::move(input));
    run();
  }
  void run() {
    rig.run();
    for (Response& response : rig.take<Response>()) session.on(std::move(response));
    for (const ListPush& push : rig.take<ListPush>()) session.on_changed(push.list);
  }
  std::map<int, std::string> read() {
    std::string frames;
    session.write(frames, 1 << 20, 0);
    return data_of(frames);
  }
  // Returns the response, followed by the pushes.
  std::string call(std::string_view type, std::string json) {
    send(unary_call(stream += 2, type, std::move(json)));
    std::map<int, std::string> data = read();
    return data[stream] + data[1];
  }
  void set_up() { send(frame(kData, 0, 1, grpc_message("ConnectionSetupRequest", "{}"))); }

  Rig rig{Settings{.anonymous_user = "app"}};
  SharedState shared{.is_serving = true};
  GrpcSession session{9, "10.0.0.9", shared, 0};
  int stream = 1;
};

constexpr const char* kSubscription = R"({"groupName":"G","serviceName":"shop","subscribe":true})";

}  // namespace

TEST_CASE("before its set-up a gRPC client may only check the server") {
  GrpcClient client;
  CHECK(has(client.call("ServerCheckRequest", "{}"), "connectionId"));
  CHECK(has(client.call("ServiceQueryRequest", "{}"), R"("errorCode":301)"));
  client.send(frame(kData, 0, 1, grpc_message("ConnectionSetupRequest", R"({"abilityTable":{}})")));
  CHECK(has(client.read()[1], "SetupAckRequest"));
  CHECK(has(client.call("OtherRequest", "{}"), R"("errorCode":302)"));
  CHECK(has(client.call("ServiceQueryRequest", "{"), R"("errorCode":502)"));
}

TEST_CASE("a subscriber that does not read gets only the newest list") {
  GrpcClient client;
  client.set_up();
  CHECK(has(client.call("SubscribeServiceRequest", kSubscription), "NotifySubscriberRequest"));
  for (const std::uint16_t port : {1111, 2222}) {
    client.rig.call(registration(port));
    client.run();
  }
  const std::string pushes = client.read()[1];
  CHECK(has(pushes, "2222"));
  CHECK_FALSE(has(pushes, "1111"));
}

TEST_CASE("a subscription ends with the last of its filters") {
  GrpcClient client;
  client.set_up();
  client.call("SubscribeServiceRequest", kSubscription);
  client.call("SubscribeServiceRequest", R"({"groupName":"G","serviceName":"shop","subscribe":true,"clusters":"b"})");
  client.call("SubscribeServiceRequest", R"({"groupName":"G","serviceName":"shop","subscribe":false})");
  CHECK(client.rig.registry.subscriptions() == 1);
  client.call("SubscribeServiceRequest", R"({"groupName":"G","serviceName":"shop","subscribe":false,"clusters":"b"})");
  CHECK(client.rig.registry.subscriptions() == 0);
}

TEST_CASE("an idle gRPC client gets a liveness check, and is closed unless it answers") {
  GrpcClient client;
  client.set_up();
  CHECK(client.session.tick(20'000));
  CHECK(has(client.read()[1], "ClientDetectionRequest"));
  CHECK(client.session.tick(25'000));
  CHECK_FALSE(client.session.tick(25'001));
}

TEST_CASE("a gRPC client that is sent away learns of it before the connection ends") {
  GrpcClient client;
  client.set_up();
  client.session.end();
  CHECK(has(client.read()[1], "ConnectResetRequest"));
  CHECK(client.session.has_ended());
}

TEST_CASE("a subscription outlasts the end of another filter that comes before its response") {
  GrpcClient client;
  client.set_up();
  client.send(unary_call(3, "SubscribeServiceRequest", kSubscription) +
              unary_call(5, "SubscribeServiceRequest", R"({"groupName":"G","serviceName":"shop","clusters":"b"})"));
  CHECK(client.rig.registry.subscriptions() == 1);
}

}  // namespace warren::registry::nacos
