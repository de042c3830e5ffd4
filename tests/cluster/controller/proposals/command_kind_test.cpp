#include "cluster/controller/proposals/command_kind.hpp"
#include "cluster/controller/disc_rule.hpp"

#include <doctest/doctest.h>

namespace warren::command_kind_test {

using namespace warren::cluster;

TEST_CASE("a command is transient if everything that it changes disappears with its node") {
  broker::Catalog catalog;
  (void)catalog.apply(broker::AddNode{"n1", broker::NodeKind::disc, "h", 1});
  (void)catalog.apply(broker::NodeUp{NodeId(1), 1, "h", 1});
  (void)catalog.apply(broker::AddVhost{"v"});
  broker::QueueDefinition queue;
  queue.vhost = catalog.find_vhost("v")->id;
  queue.name = "q";
  queue.owner = NodeId(1);
  CHECK(is_transient(broker::DeclareQueue{queue}, catalog));
  queue.durable = true;
  CHECK_FALSE(is_transient(broker::DeclareQueue{queue}, catalog));
  const broker::Bind bind{queue.vhost, "amq.direct", broker::DestinationKind::queue, "q", "key", {}};
  CHECK(is_transient(bind, catalog));
  (void)catalog.apply(broker::DeclareQueue{queue});
  CHECK_FALSE(is_transient(bind, catalog));
  CHECK_FALSE(is_transient(broker::AddVhost{"w"}, catalog));
}

TEST_CASE("clean-up and changes of mirrors are topology, which needs no disc node") {
  CHECK(entry_type_of(broker::DeleteExclusiveQueues{}) == kTopology);
  CHECK(entry_type_of(broker::SetInSync{}) == kTopology);
  CHECK(entry_type_of(broker::DeleteQueue{}) == kDefinitions);
  CHECK(entry_type_of(broker::DeleteOwnedQueue{{}, 0, broker::DeletionCause::expiry}) == kTopology);
  CHECK(entry_type_of(broker::DeleteOwnedQueue{{}, 0, broker::DeletionCause::request}) == kDefinitions);
}

TEST_CASE("a deletion may have parts") {
  CHECK(may_have_parts(broker::DeleteOwnedQueue{}));
  CHECK(may_have_parts(broker::DeleteQueue{QueueId(5)}));
  CHECK_FALSE(may_have_parts(broker::AddVhost{"v"}));
}

}  // namespace warren::command_kind_test
