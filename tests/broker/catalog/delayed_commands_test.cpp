#include "broker/catalog/checks.hpp"
#include "broker/exchange/types/delayed_exchange.hpp"
#include "tests/broker/catalog/world.hpp"

namespace warren::broker {
namespace {

// One node with the transient delayed exchange 'x'.
struct DelayedCatalog : CatalogFixture {
  DelayedCatalog() {
    join();
    apply(declaration);
  }

  void join() {
    apply(AddNode{"n" + std::to_string(catalog().counters().node.value), NodeKind::disc, "h", 1});
    apply(NodeUp{catalog().counters().node, 1, "h", 1});
  }
  const QueueDefinition& held() const { return *catalog().find_delayed_queue(VhostId(1), "x"); }

  const DeclareExchange declaration{{.id = {},
                                     .vhost = VhostId(1),
                                     .name = "x",
                                     .type = "x-delayed-message",
                                     .arguments = {{{"x-delayed-type", "topic"}}}}};
};

TEST_CASE_FIXTURE(DelayedCatalog, "the queue of a delayed exchange is hidden, and ends with the exchange") {
  const QueueId id = held().ref.id;
  CHECK(catalog().find_queue(VhostId(1), "x") == nullptr);
  CHECK(catalog().queue_count() == 0);
  SUBCASE("deleted") { apply(DeleteExchange{VhostId(1), "x"}); }
  SUBCASE("with its vhost") { apply(DeleteVhost{"/"}); }
  SUBCASE("at a restart of the cluster") { apply(NodeUp{NodeId(1), 2, "h", 1}); }
  CHECK(catalog().queue(id) == nullptr);
}

TEST_CASE_FIXTURE(DelayedCatalog, "a delayed exchange gets a new owner when its only node is removed") {
  join();
  apply(NodeDown{NodeId(1), 1});
  const std::vector<Change> changes = apply(RemoveNode{NodeId(1)});
  CHECK(held().owner == NodeId(2));
  CHECK(std::get<OwnerChanged>(changes.front()).has_lost_all_replicas);
}

}  // namespace
}  // namespace warren::broker
