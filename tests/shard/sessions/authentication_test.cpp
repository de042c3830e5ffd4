// Logins that must wait, either for the delay after failed attempts or for the driver to check a slow password hash.
#include <doctest/doctest.h>

#include <string>

#include "tests/shard/lone_shard.hpp"

namespace warren::shard::authentication_test {
namespace {

using access::LoginThrottle;

struct LoginShard : testing::SingleShard {
  using SingleShard::SingleShard;

  // Sends the whole handshake at once, as a client does that does not wait for responses.
  ShardEffects log_in(const std::string& password) {
    using broker::session::testing::append_method_text;
    last = SessionId(last.value + 1);
    step(ClientConnected{last, {"client", true, "127.0.0.1"}});
    step(ClientBytes{last, amqp::kProtocolHeader});
    sent_methods.clear();
    ByteBuffer bytes;
    append_method_text(bytes, 0, "connection.start-ok mechanism='PLAIN' response='\\x00guest\\x00" + password + "'");
    append_method_text(bytes, 0, "connection.tune-ok channel-max=10 frame-max=131072");
    append_method_text(bytes, 0, "connection.open virtual-host='/'");
    return step(ClientBytes{last, bytes.view()});
  }
  std::size_t connections() const { return shard->sessions().connections().local_user("guest").connections; }

  SessionId last;
};

}  // namespace

TEST_CASE("after many wrong passwords from its address, the right one gets in a second later") {
  LoginShard lone;
  for (int i = 0; i < 2 * LoginThrottle::kFailuresPerUser; ++i) lone.log_in("wrong");
  lone.log_in("guest");
  lone.advance(LoginThrottle::kDelay_ms - 1);
  CHECK(lone.sent_methods.empty());
  lone.advance(1);
  CHECK(lone.sent_methods == "connection.tune connection.open-ok");
  CHECK(lone.connections() == 1);
}

TEST_CASE("a login with a slow hash waits for the driver, whose result decides") {
  LoginShard lone(slow_hash_of(hash_password("guest", 1), {}, 1));
  using Status = access::BackendReply::Status;
  for (const Status status : {Status::busy, Status::refused, Status::granted}) {
    const ShardEffects effects = lone.log_in("secret");
    REQUIRE(effects.backend_requests.size() == 1);
    const access::BackendRequest& request = effects.backend_requests.front().request;
    CHECK(std::get<access::UserQuestion>(request.question).password->reveal() == "secret");
    CHECK(lone.sent_methods.empty());
    lone.step(BackendReplied{lone.last, request.id,
                             std::make_shared<access::BackendReply>(access::BackendReply{status, {}, {"guest"}})});
    CHECK(lone.sent_methods == (status == Status::granted ? "connection.tune connection.open-ok" : ""));
  }
  CHECK(lone.connections() == 1);
}

}  // namespace warren::shard::authentication_test
