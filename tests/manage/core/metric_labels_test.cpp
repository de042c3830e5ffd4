#include "manage/core/metric_labels.hpp"

#include "tests/manage/core/surroundings.hpp"

namespace warren::manage::testing {

namespace {

template <class Object>
std::string labels_of(const Object& object) {
  std::string text;
  write_labels(object, text);
  return text;
}

}  // namespace

TEST_CASE("values of labels are escaped, and invalid UTF-8 is replaced") {
  std::string text;
  LabelWriter(text).add("a", "x\"\\\ny").add("b", "\xff\xc3\xa9\t");
  CHECK(text == "a=\"x\\\"\\\\\\ny\",b=\"\xef\xbf\xbd\xc3\xa9\t\"");
}

TEST_CASE("objects have RabbitMQ's labels") {
  AdminFixture fixture;
  fixture.declare_on(NodeId(1), "orders");
  fixture.open_channel();
  CHECK(labels_of(QueueListing{fixture.catalog, fixture.queue("orders"), nullptr}) == R"(vhost="/",queue="orders")");
  CHECK(labels_of(SessionListing{fixture.catalog, fixture.session}) ==
        R"(channel="<a@h.0.1.0>",connection="127.0.0.1:41234 -> 127.0.0.1:5672")");
  fixture.session.for_each_channel([&](const broker::session::Channel& channel) {
    CHECK(labels_of(ChannelListing{fixture.catalog, fixture.session, channel}) == R"(channel="<a@h.1.1.0>")");
  });
  const broker::VhostDefinition& vhost = *fixture.catalog.find_vhost("/");
  CHECK(labels_of(VhostStats{vhost}) == R"(vhost="/")");
  CHECK(labels_of(ExchangeStats{fixture.catalog, *fixture.catalog.find_exchange(vhost.id, "amq.topic")}) ==
        R"(vhost="/",exchange="amq.topic",type="topic")");
}

}  // namespace warren::manage::testing
