// A catalog with two nodes, the second of which is down, and a session with an open connection.
#pragma once

#include <doctest/doctest.h>

#include <string>
#include <string_view>
#include <vector>

#include "amqp/frame_writer.hpp"
#include "base/text/json.hpp"
#include "broker/session/session.hpp"
#include "manage/clients/session_rows.hpp"
#include "manage/core/shard_query.hpp"
#include "tests/broker/session/method_reader.hpp"
#include "tests/broker/session/surroundings.hpp"

namespace warren::manage::testing {

using broker::session::testing::append_method_text;
using broker::session::testing::kSelf;

class AdminFixture : public broker::session::testing::SessionFixture {
 public:
  AdminFixture() {
    apply(broker::AddNode{"a@h", broker::NodeKind::disc, "h", 1, 0, kFeatureLevel});
    apply(broker::AddNode{"b@h", broker::NodeKind::ram, "h", 2, 0, kFeatureLevel});
    apply(broker::NodeUp{NodeId(1), 7, "h", 1, {}, kFeatureLevel});
  }

  QueueRef declare_on(NodeId owner, std::string name, bool durable = true, amqp::Table arguments = {}) {
    broker::QueueDefinition queue;
    queue.vhost = catalog.find_vhost("/")->id;
    queue.name = std::move(name);
    queue.durable = durable;
    queue.arguments = std::move(arguments);
    queue.owner = owner;
    apply(broker::DeclareQueue{queue});
    return catalog.find_queue(queue.vhost, queue.name)->ref;
  }
  const broker::QueueDefinition& queue(std::string_view name) const {
    return *catalog.find_queue(catalog.find_vhost("/")->id, name);
  }

  // Opens channel 1 of the session.
  void open_channel() {
    ByteBuffer bytes;
    bytes.append(amqp::kProtocolHeader);
    for (const std::string_view method :
         {"connection.start-ok mechanism='PLAIN' response='\\x00guest\\x00guest' locale='en_US'",
          "connection.tune-ok channel-max=100 frame-max=131072 heartbeat=30", "connection.open virtual-host='/'"})
      append_method_text(bytes, 0, method);
    append_method_text(bytes, 1, "channel.open");
    session.receive(bytes.view(), context);
    REQUIRE(session.running());
  }
  void send_method(std::string_view method) {
    ByteBuffer bytes;
    REQUIRE(append_method_text(bytes, 1, method));
    session.receive(bytes.view(), context);
  }

  broker::session::Session session{kSelf, {"127.0.0.1:41234 -> 127.0.0.1:5672", true, "127.0.0.1"}, settings, now};
};

inline ShardQuery query_for(QueryKind subject, std::vector<std::string> columns, std::string vhost = "/") {
  return {subject, std::move(vhost), std::move(columns)};
}

// Adds all rows of a session.
inline void add_session_rows(const ShardQuery& query, const SessionListing& listing, Rows& rows) {
  SessionRows().add_rows(query, listing, {}, rows);
}

// The cells of a row, for comparison.
inline std::string cells_text(const Row& row) { return to_json(row.cells); }

// The names of a table's columns in their order, without those that only the HTTP API or a handler reads.
template <class Columns>
std::vector<std::string_view> names_of(const Columns& columns) {
  std::vector<std::string_view> names;
  for (const auto& column : columns)
    if (column.spec.is_in_command) names.push_back(column.spec.name);
  return names;
}

}  // namespace warren::manage::testing
