// Sessions of external users on one shard, with a backend that the tests play.
#include <doctest/doctest.h>

#include <map>
#include <string>

#include "broker/access/scopes.hpp"
#include "tests/shard/lone_shard.hpp"

namespace warren::shard::external_users_test {
namespace {

using access::Backend;
using access::BackendReply;
using access::RememberedGrants;
using broker::session::SessionRequest;
using Status = BackendReply::Status;

// The queue "near" is on this shard, and bound to amq.topic with every key.
struct ExternalUser : testing::SingleShard {
  explicit ExternalUser(Backend backend)
      : SingleShard(hash_password("guest", 1), true, {{{{backend}, {backend}}}},
                    {broker::Bind{VhostId(1), "amq.topic", broker::DestinationKind::queue, "near", "#", {}}}) {}

  void run(ShardInput input) {
    for (SessionRequest& one : step(std::move(input)).backend_requests) asked.push_back(std::move(one));
  }
  void pass(Instant ms) {
    now.instant_ms += ms;
    now.wall_s += ms / 1000;
    run(Tick{});
  }
  void send(ChannelNumber channel, const std::string& method) {
    ByteBuffer bytes;
    broker::session::testing::append_method_text(bytes, channel, method);
    if (method.starts_with("basic.publish"))
      amqp::append_content_header_frame(bytes, channel, 0, std::string_view("\0\0", 2));
    run(ClientBytes{kSession, bytes.view()});
  }
  void publish(std::string_view key, ChannelNumber channel = 1) {
    send(channel, fmt::format("basic.publish exchange='amq.topic' routing-key='{}'", key));
  }
  void answer(const BackendReply& reply, std::size_t index = 0) {
    const SessionRequest request = asked.at(index);
    asked.erase(asked.begin() + static_cast<std::ptrdiff_t>(index));
    run(BackendReplied{request.session, request.request.id, std::make_shared<BackendReply>(reply)});
  }
  void grant_all() {
    while (!asked.empty()) answer({Status::granted});
  }
  // The client does not wait for any response.
  void log_in(const BackendReply& user, bool accepts_cancel = true) {
    run(ClientConnected{kSession, {"client", true, "127.0.0.1"}});
    run(ClientBytes{kSession, amqp::kProtocolHeader});
    send(0, fmt::format("connection.start-ok mechanism='PLAIN' response='\\x00ann\\x00eyJh.eyJz.c2ln' "
                        "client-properties={{capabilities={{consumer_cancel_notify={}}}}}",
                        accepts_cancel));
    send(0, "connection.tune-ok channel-max=10 frame-max=131072");
    send(0, "connection.open virtual-host='/'");
    send(1, "channel.open");
    send(2, "channel.open");
    answer(user);
    grant_all();
    REQUIRE(take_sent().ends_with("connection.open-ok channel.open-ok channel.open-ok"));
  }
  std::string take_sent() { return std::exchange(sent_methods, {}); }
  std::uint64_t enqueued() const {
    return shard->queues().queue(shard->catalog().find_queue(VhostId(1), "near")->ref.id).stats().ready;
  }

  static constexpr SessionId kSession{1};
  std::vector<SessionRequest> asked;
};

struct ServiceUser : ExternalUser {
  ServiceUser() : ExternalUser(Backend::http) { log_in({.status = Status::granted, .identity = {"ann"}}); }
};

struct TokenUser : ExternalUser {
  explicit TokenUser(bool accepts_cancel = true) : ExternalUser(Backend::oauth2) {
    log_in(token("ann", {"read:*/*", "write:*/*/*"}), accepts_cancel);
  }

  BackendReply token(std::string name, std::initializer_list<std::string_view> texts) const {
    const auto scopes = std::make_shared<access::Scopes>();
    for (const std::string_view text : texts) scopes->add(text, [](std::string_view) { return std::nullopt; });
    return {.status = Status::granted, .identity = {std::move(name), {}, now.wall_ms() + 10'000, scopes}};
  }
  std::string renew(const BackendReply& reply) {
    take_sent();
    send(0, "connection.update-secret new-secret='eyJh.eyJz.c2ln'");
    answer(reply);
    return take_sent();
  }
};

}  // namespace

TEST_CASE_FIXTURE(ServiceUser, "a channel that waits for the backend keeps its order, and delays no other channel") {
  publish("a");
  send(1, "basic.qos");
  send(2, "confirm.select");
  CHECK(take_sent() == "confirm.select-ok");
  CHECK(enqueued() == 0);
  grant_all();
  CHECK(take_sent() == "basic.qos-ok");
  publish("a", 2);
  CHECK(asked.empty());
  CHECK(enqueued() == 2);
}

TEST_CASE_FIXTURE(ServiceUser, "a passive declare needs one of three permissions, and asks for each once") {
  send(1, "queue.declare queue='near' passive=1");
  answer({Status::refused});
  answer({Status::failed});
  answer({Status::granted});
  CHECK(take_sent() == "queue.declare-ok");
  CHECK(asked.empty());
}

TEST_CASE_FIXTURE(ServiceUser, "a busy publisher outlasts a short outage, and ends within a minute of a long one") {
  publish("a");
  grant_all();
  Instant passed = 0;
  for (; take_sent().empty(); passed += 1000) {
    REQUIRE(passed <= 60'000);
    pass(1000);
    publish("a");
    while (!asked.empty()) answer({Status::failed});
  }
  CHECK(passed == RememberedGrants::kLifetime_ms);
}

TEST_CASE_FIXTURE(ServiceUser, "publishes of a client that has closed its socket still arrive after their grant") {
  for (int i = 0; i < 3; ++i) publish(std::to_string(i));
  run(ClientDisconnected{kSession});
  grant_all();
  CHECK(enqueued() == 3);
  CHECK(shard->sessions().size() == 0);
}

TEST_CASE_FIXTURE(ServiceUser, "the session of a closed socket ends even if the backend never answers") {
  publish("a");
  run(ClientDisconnected{kSession});
  pass(30'000);
  CHECK(shard->sessions().size() == 0);
  grant_all();
  CHECK(enqueued() == 0);
}

TEST_CASE_FIXTURE(TokenUser, "a connection ends with its token, and a renewal moves that end") {
  pass(9000);
  CHECK(renew(token("ann", {"read:*/*"})) == "connection.update-secret-ok");
  pass(9000);
  CHECK(take_sent().empty());
  pass(1000);
  pass(5000);
  CHECK(take_sent() == "connection.close");
}

TEST_CASE_FIXTURE(TokenUser, "at the end of its token a connection loses all rights at once, until a late renewal") {
  publish("a", 2);
  send(1, "basic.consume queue='near'");
  take_sent();
  pass(10'000);
  CHECK(take_sent() == "basic.cancel");
  publish("a", 2);
  CHECK(take_sent() == "channel.close");
  CHECK(renew(token("ann", {"read:*/*"})) == "connection.update-secret-ok");
  pass(9000);
  CHECK(take_sent().empty());
}

TEST_CASE_FIXTURE(TokenUser, "a renewal ends the consumers and the cached routes that it no longer allows") {
  publish("a", 2);
  send(1, "basic.consume queue='near'");
  CHECK(renew(token("ann", {"read:*/other"})) == "connection.update-secret-ok basic.cancel");
  publish("a", 2);
  CHECK(take_sent() == "channel.close");
  CHECK(shard->queues().queue(shard->catalog().find_queue(VhostId(1), "near")->ref.id).stats().consumers == 0);
}

TEST_CASE("a client that cannot be sent basic.cancel loses the channel of a consumer that may no longer read") {
  TokenUser user(/*accepts_cancel=*/false);
  user.send(1, "basic.consume queue='near'");
  CHECK(user.renew(user.token("ann", {"read:*/other"})) == "connection.update-secret-ok channel.close");
}

TEST_CASE("a renewal closes the connection unless it is for the same user and vhost") {
  const TokenUser issuer;
  for (const BackendReply& reply :
       {issuer.token("bob", {"read:*/*"}), issuer.token("ann", {"read:other/*"}), BackendReply::failure("down")})
    CHECK(TokenUser().renew(reply) == "connection.close");
}

// The model knows when the backend has last granted each key.
TEST_CASE("whenever and however a backend answers, a message arrives only within a minute of its grant") {
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    CAPTURE(seed);
    Rng rng(seed);
    ServiceUser user;
    std::map<std::string, Instant> granted_at;
    std::deque<std::string> unarrived;
    std::optional<SessionRequest> answered;
    for (int step = 0; step < 300 && user.take_sent().empty(); ++step) {
      const std::uint64_t before = user.enqueued();
      const std::uint64_t choice = rng.next() % 100;
      if (choice < 40) {
        user.publish(unarrived.emplace_back(std::to_string(rng.next() % 4)));
      } else if (choice < 60) {
        user.pass(static_cast<Instant>(rng.next() % 20'000));
      } else if (choice < 65 && answered) {
        user.run(BackendReplied{answered->session, answered->request.id,
                                std::make_shared<BackendReply>(BackendReply{Status::granted})});
      } else if (!user.asked.empty()) {
        const std::size_t index = rng.next() % user.asked.size();
        const Status status = choice < 94 ? Status::granted : choice < 99 ? Status::failed : Status::refused;
        answered = user.asked[index];
        const std::string key = std::get<access::AccessQuestion>(answered->request.question).question.routing_key;
        if (status == Status::granted) granted_at[key] = user.now.instant_ms;
        user.answer({status}, index);
      }
      for (std::uint64_t arrived = user.enqueued() - before; arrived > 0; --arrived, unarrived.pop_front())
        REQUIRE(
            (granted_at.contains(unarrived.front()) && user.now.instant_ms - granted_at[unarrived.front()] <= 60'000));
      // Unless the channel is closed, whatever has not arrived waits for an open question.
      if (user.sent_methods.empty() && user.asked.empty()) REQUIRE(unarrived.empty());
    }
  }
}

}  // namespace warren::shard::external_users_test
