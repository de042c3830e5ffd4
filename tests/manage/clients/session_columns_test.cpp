#include <doctest/doctest.h>

#include "manage/clients/session_rows.hpp"
#include "manage/core/operation_table.hpp"
#include "manage/core/shard_query.hpp"
#include "tests/manage/core/surroundings.hpp"

namespace warren::manage::testing {
namespace {

std::string single_row(const AdminFixture& fixture, const ShardQuery& question) {
  Rows rows;
  add_session_rows(question, {fixture.catalog, fixture.session}, rows);
  REQUIRE(rows.size() == 1);
  return cells_text(rows[0]);
}

}  // namespace

TEST_CASE("every offered column of connections, channels and consumers has a value") {
  CHECK(names_of(connection_columns()) == command_columns(*find_operation("list_connections")));
  CHECK(names_of(channel_columns()) == command_columns(*find_operation("list_channels")));
  CHECK(names_of(consumer_columns()) == command_columns(*find_operation("list_consumers")));
}

TEST_CASE("a connection row has both addresses and the negotiated settings") {
  AdminFixture fixture;
  fixture.open_channel();
  CHECK(single_row(fixture, query_for(QueryKind::connections, {"pid", "node", "host", "port", "peer_host", "peer_port",
                                                               "state", "user", "vhost", "channels", "timeout",
                                                               "frame_max", "channel_max", "ssl", "auth_mechanism"})) ==
        R"({"pid":"<a@h.0.1.0>","node":"a@h","host":"127.0.0.1","port":5672,"peer_host":"127.0.0.1",)"
        R"("peer_port":41234,"state":"running","user":"guest","vhost":"/","channels":1,"timeout":30,)"
        R"("frame_max":131072,"channel_max":100,"ssl":false,"auth_mechanism":"PLAIN"})");
}

TEST_CASE("a connection that has not been opened is not listed") {
  const AdminFixture fixture;
  Rows rows;
  add_session_rows(query_for(QueryKind::connections, {"state"}, ""), {fixture.catalog, fixture.session}, rows);
  CHECK(rows.empty());
}

TEST_CASE("a connection row describes TLS and the client's certificate") {
  const AdminFixture fixture;
  const auto tls = std::make_shared<broker::session::ClientTls>(
      broker::session::ClientTls{"tlsv1.2", "ecdhe_rsa", "aes_128_cbc", "sha256", {}});
  const auto row = [&] {
    const broker::session::Session session({}, {"client", true, "127.0.0.1", tls}, {}, {});
    return to_json(select_columns(connection_columns(),
                                  {"ssl", "ssl_protocol", "ssl_key_exchange", "ssl_cipher", "ssl_hash",
                                   "peer_cert_subject", "peer_cert_issuer", "peer_cert_validity"},
                                  SessionListing{fixture.catalog, session}));
  };
  const std::string without_certificate =
      R"({"ssl":true,"ssl_protocol":"tlsv1.2","ssl_key_exchange":"ecdhe_rsa","ssl_cipher":"aes_128_cbc",)"
      R"("ssl_hash":"sha256","peer_cert_subject":"","peer_cert_issuer":"","peer_cert_validity":""})";
  CHECK(row() == without_certificate);
  tls->certificate = broker::session::ClientCertificate{"me", "CN=me", "CN=ca", "now - then"};
  CHECK(
      row().ends_with(R"("peer_cert_subject":"CN=me","peer_cert_issuer":"CN=ca","peer_cert_validity":"now - then"})"));
}

TEST_CASE("a channel row has its mode and its pending messages") {
  AdminFixture fixture;
  fixture.open_channel();
  fixture.send_method("basic.qos prefetch-count=7");
  fixture.send_method("confirm.select");
  CHECK(single_row(fixture, query_for(QueryKind::channels,
                                      {"pid", "connection", "name", "number", "confirm", "transactional",
                                       "prefetch_count", "consumer_count", "messages_unacknowledged",
                                       "messages_uncommitted", "acks_uncommitted", "messages_unconfirmed"})) ==
        R"j({"pid":"<a@h.1.1.0>","connection":"<a@h.0.1.0>","name":"127.0.0.1:41234 -> 127.0.0.1:5672 (1)",)j"
        R"("number":1,"confirm":true,"transactional":false,"prefetch_count":7,"consumer_count":0,)"
        R"("messages_unacknowledged":0,"messages_uncommitted":0,"acks_uncommitted":0,"messages_unconfirmed":0})");
}

TEST_CASE("a consumer row has its queue and its settings") {
  AdminFixture fixture;
  fixture.declare_on(NodeId(1), "orders");
  fixture.open_channel();
  fixture.send_method("basic.qos prefetch-count=7");
  fixture.send_method("basic.consume queue='orders' consumer-tag='c' arguments={x-priority=5}");
  CHECK(single_row(fixture,
                   query_for(QueryKind::consumers, {"queue_name", "channel_pid", "consumer_tag", "ack_required",
                                                    "prefetch_count", "active", "activity_status", "arguments"})) ==
        R"({"queue_name":"orders","channel_pid":"<a@h.1.1.0>","consumer_tag":"c","ack_required":true,)"
        R"("prefetch_count":7,"active":true,"activity_status":"up","arguments":{"x-priority":5}})");
}

TEST_CASE("a consumer of a queue with a single active consumer does not show whether it is active") {
  AdminFixture fixture;
  fixture.declare_on(NodeId(1), "single", true, {{{"x-single-active-consumer", amqp::Value(true)}}});
  fixture.open_channel();
  fixture.send_method("basic.consume queue='single' consumer-tag='c' no-ack=1");
  CHECK(single_row(fixture, query_for(QueryKind::consumers, {"ack_required", "active", "activity_status"})) ==
        R"({"ack_required":false,"active":null,"activity_status":null})");
}

}  // namespace warren::manage::testing
