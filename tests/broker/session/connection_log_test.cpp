#include "broker/session/connection_log.hpp"

#include <doctest/doctest.h>

#include <string>

#include "tests/broker/session/surroundings.hpp"

namespace warren::broker::session::testing {
namespace {

struct ConnectionLogFixture : SessionFixture {
  ConnectionLogFixture() {
    session.self = kSelf;
    session.client.name = "10.0.0.1:1 -> 10.0.0.2:5672";
  }
  void open() {
    session.provided_name = "billing";
    session.rights = access::Rights(access::Principal::of_local_user("guest"));
    session.vhost = catalog.find_vhost("/")->id;
    session.vhost_name = "/";
  }

  SessionState session;
};

}  // namespace

TEST_CASE("a connection is logged in the words of RabbitMQ, with its pid and its name") {
  ConnectionLogFixture fixture;
  log_accepted(fixture.session, fixture.context);
  fixture.open();
  log_opened(fixture.session, fixture.context);
  log_disconnect(fixture.session, ConnectionState::running, fixture.context);
  REQUIRE(fixture.log.size() == 4);
  CHECK(fixture.log[0].text == "accepting AMQP connection <0.1.0> (10.0.0.1:1 -> 10.0.0.2:5672)");
  CHECK(fixture.log[1].text == "connection <0.1.0> (10.0.0.1:1 -> 10.0.0.2:5672) has a client-provided name: billing");
  CHECK(fixture.log[2].text ==
        "connection <0.1.0> (10.0.0.1:1 -> 10.0.0.2:5672 - billing): user 'guest' authenticated and granted access to "
        "vhost '/'");
  CHECK(fixture.log[3].text ==
        "closing AMQP connection <0.1.0> (10.0.0.1:1 -> 10.0.0.2:5672 - billing, vhost: '/', user: 'guest'): client "
        "unexpectedly closed TCP connection");
  for (const LogLine& line : fixture.log) {
    CHECK(line.category == LogCategory::connection);
    CHECK(line.pid == "<0.1.0>");
    CHECK(line.connection == "10.0.0.1:1 -> 10.0.0.2:5672");
  }
}

TEST_CASE("an error of a channel has its own category and names the operation") {
  ConnectionLogFixture fixture;
  fixture.open();
  log_channel_error(fixture.session, 3,
                    {amqp::ReplyCode::not_found, "no queue 'q' in vhost '/'", amqp::QueueDeclare::id}, fixture.context);
  REQUIRE(fixture.log.size() == 1);
  CHECK(fixture.log[0].category == LogCategory::channel);
  CHECK(fixture.log[0].text ==
        "Channel error on connection <0.1.0> (10.0.0.1:1 -> 10.0.0.2:5672 - billing, vhost: '/', user: 'guest'), "
        "channel 3: operation queue.declare caused a channel exception not_found: no queue 'q' in vhost '/'");
}

TEST_CASE("a connection that the server forces to close is no error") {
  ConnectionLogFixture fixture;
  log_connection_error(fixture.session, {amqp::ReplyCode::connection_forced, "shutdown", {}}, fixture.context);
  log_connection_error(fixture.session, {amqp::ReplyCode::frame_error, "bad", {}}, fixture.context);
  REQUIRE(fixture.log.size() == 2);
  CHECK(fixture.log[0].level == LogLevel::warning);
  CHECK(fixture.log[0].text.ends_with("operation none caused a connection exception connection_forced: shutdown"));
  CHECK(fixture.log[1].level == LogLevel::error);
}

}  // namespace warren::broker::session::testing
