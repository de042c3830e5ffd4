#include "broker/session/client_counts.hpp"

#include <doctest/doctest.h>

#include <string>

#include "tests/broker/catalog/world.hpp"
#include "tests/broker/session/transcript.hpp"

namespace warren::broker {
namespace {

void run(session::testing::Transcript& transcript, std::initializer_list<std::string_view> inputs) {
  for (const std::string_view input : inputs) transcript.run_input(input);
}

}  // namespace

TEST_CASE("publishes count as routed, returned or dropped") {
  session::testing::Transcript transcript;
  run(transcript,
      {"open", "declared q", "client 1 basic.publish routing-key='q'", "client 1 content 'a'",
       "client 1 basic.publish routing-key='q'", "client 1 content 'b'", "client 1 basic.publish routing-key='nowhere'",
       "client 1 content 'c'", "client 1 basic.publish routing-key='nowhere' mandatory=1", "client 1 content 'd'"});
  const ClientCounts& counts = transcript.counts();
  const MessageCounts expected{.publish = 4, .routed = 2, .return_unroutable = 1, .drop_unroutable = 1};
  CHECK(counts.messages().front() == expected);
  CHECK(counts.sizes.counts.front() == 4);
  CHECK(counts.sizes.total_bytes == 4);
  CHECK(counts.all_churn().now.channel_created == 1);
  CHECK(counts.all_churn().now.logins_accepted == 1);
  CHECK(counts.all_sockets().now.recv_cnt > 0);
}

TEST_CASE("a publish to a queue whose node is considered failed does not count as unroutable") {
  session::testing::Transcript transcript;
  run(transcript, {"open", "node other", "declared q on other durable", "node other down",
                   "client 1 basic.publish routing-key='q'", "client 1 content 'a'"});
  CHECK(transcript.counts().messages().front() == MessageCounts{.publish = 1});
}

TEST_CASE("confirmed publishes count one by one, however many a frame covers") {
  session::testing::Transcript transcript;
  run(transcript, {"open", "client 1 confirm.select", "client 1 basic.publish routing-key='nowhere'",
                   "client 1 content 'a'", "client 1 basic.publish routing-key='nowhere'", "client 1 content 'b'"});
  CHECK(transcript.counts().messages().front() ==
        MessageCounts{.publish = 2, .publish_confirming = 2, .confirm = 2, .drop_unroutable = 2});
}

TEST_CASE("an exchange counts its own messages until it is deleted") {
  CatalogFixture f;
  ClientCounts counts;
  f.declare_exchange("x", "fanout");
  const ExchangeId id = f.catalog().find_exchange(f.vhost(), "x")->definition.id;
  ++counts.exchange(id, f.catalog()).now.publish;
  ++counts.exchange(id, f.catalog()).now.publish;
  CHECK(counts.find(id)->now.publish == 2);
  f.apply(DeleteExchange{f.vhost(), "x"});
  for (std::uint64_t other = 1000; other < 1100; ++other) counts.exchange(ExchangeId(other), f.catalog());
  CHECK(counts.find(id) == nullptr);
}

TEST_CASE("the total keeps the messages of deleted vhosts") {
  CatalogFixture f;
  ClientCounts counts;
  for (std::uint32_t id = 1000; id < 1100; ++id) ++counts.vhost(VhostId(id), f.catalog())->messages.now.publish;
  CHECK(counts.find(VhostId(1000)) == nullptr);
  CHECK(counts.messages().front().publish == 100);
}

}  // namespace warren::broker
