#include "tests/broker/catalog/codec/stored_world.hpp"
#include "tests/broker/exchange/whole_route.hpp"

namespace warren::broker {
namespace {

constexpr VhostId kVhost{1};

// A vhost with a queue and an exchange of this type.
Definitions definitions(std::string type, amqp::Table arguments = {}) {
  Definitions all;
  all.vhosts.push_back({kVhost, "v"});
  all.exchanges.push_back({.id = ExchangeId(20),
                           .vhost = kVhost,
                           .name = "x",
                           .type = std::move(type),
                           .durable = true,
                           .auto_delete = false,
                           .internal = false,
                           .arguments = std::move(arguments)});
  QueueDefinition queue;
  queue.ref = {QueueId(30), Epoch(4)};
  queue.vhost = kVhost;
  queue.name = "q";
  queue.durable = true;
  queue.declared_on = 5;
  all.queues.push_back(queue);
  all.counters = {kVhost, ExchangeId(40), QueueId(50), 60, Revision(70), NodeId(80)};
  return all;
}

void bind(Definitions& all, std::uint64_t number, std::string key, amqp::Table arguments = {}) {
  all.bindings.push_back({number, {ExchangeId(20), DestinationKind::queue, 30, std::move(key), std::move(arguments)}});
}

std::size_t route_count(const Catalog& catalog, std::string_view key) {
  Router router(catalog);
  Rng rng(1);
  return whole_route(router, *catalog.find_exchange(kVhost, "x"), key, {}, rng).size();
}

// Restores the catalog and returns the warnings, except those about missing predeclared exchanges.
Names restore_warnings(Catalog& catalog, Definitions all) {
  Names warnings;
  (void)catalog.restore(std::move(all), warnings);
  std::erase_if(warnings, [](const std::string& text) { return text.ends_with("has been created"); });
  return warnings;
}

}  // namespace

TEST_CASE("a catalog is restored with its ids, epochs and counters") {
  Catalog catalog;
  CHECK(restore_warnings(catalog, definitions("fanout")).empty());
  CHECK(catalog.counters().node == NodeId(80));
  CHECK(catalog.revision() == Revision(70));
  CHECK(catalog.routes_version().revision == Revision(70));
  CHECK(catalog.find_queue(kVhost, "q")->ref == QueueRef{QueueId(30), Epoch(4)});
  CHECK(catalog.find_queue(kVhost, "q")->declared_on == 5);
  CHECK(catalog.find_exchange(kVhost, "x")->definition.id == ExchangeId(20));
  CHECK(catalog.find_exchange(kVhost, "amq.direct")->definition.id > ExchangeId(40));
  const auto bound = catalog.apply(Bind{kVhost, "x", DestinationKind::queue, "q", "", {}});
  REQUIRE(bound.ok());
  CHECK(std::get<BindingCreated>(bound.value().changes.front()).number == 61);
}

TEST_CASE("an exchange with arguments that are no longer valid is restored, and the arguments have no effect") {
  Catalog catalog;
  CHECK(restore_warnings(catalog, definitions("x-recent-history", table({{"x-recent-history-length", "many"}}))) ==
        Names{"recovery: exchange 'x' has arguments that are ignored because they are invalid for its type"});
  const Exchange& exchange = *catalog.find_exchange(kVhost, "x");
  CHECK(exchange.definition.arguments.size() == 1);
  CHECK(exchange.type->history_size() == 20);
}

TEST_CASE("an alternate exchange that is not a string is restored and has no effect") {
  Catalog catalog;
  CHECK(restore_warnings(catalog, definitions("fanout", table({{"alternate-exchange", 1}}))).empty());
  CHECK(catalog.alternate_of(*catalog.find_exchange(kVhost, "x")) == nullptr);
  CHECK(route_count(catalog, "k") == 0);
}

TEST_CASE("a binding that is no longer valid is restored, routes nothing, and can be removed") {
  Definitions all = definitions("x-consistent-hash");
  bind(all, 1, "no weight");
  bind(all, 2, "1");
  Catalog catalog;
  CHECK(restore_warnings(catalog, std::move(all)) ==
        Names{"recovery: binding 1 of exchange 20 to queue 30 routes nothing: the exchange type rejects it"});
  CHECK(catalog.binding_count() == 2);
  CHECK(route_count(catalog, "k") == 1);
  CHECK(catalog.apply(Unbind{{kVhost, "x", DestinationKind::queue, "q", "no weight", {}}}).ok());
  CHECK(catalog.binding_count() == 1);
  CHECK(route_count(catalog, "k") == 1);
  CHECK(catalog.apply(DeleteQueue{QueueId(30)}).ok());
  CHECK(catalog.binding_count() == 0);
  CHECK(route_count(catalog, "k") == 0);
}

TEST_CASE("objects in a missing vhost are skipped") {
  Definitions all = definitions("fanout");
  all.vhosts.clear();
  all.users.push_back({"bob", "", {}});
  all.permissions.push_back({kVhost, "bob", "", "", ""});
  bind(all, 1, "k");
  Catalog catalog;
  CHECK(restore_warnings(catalog, std::move(all)) ==
        Names{"recovery: permission of user 'bob' skipped: its vhost, number 1, is missing",
              "recovery: exchange 'x' skipped: its vhost, number 1, is missing",
              "recovery: queue 'q' skipped: its vhost, number 1, is missing",
              "recovery: binding 1 of exchange 20 to queue 30 skipped: its source or destination is missing"});
  CHECK(catalog.queue_count() == 0);
  CHECK(catalog.exchange_count() == 0);
}

TEST_CASE("an exchange of an unknown type is skipped with its bindings") {
  Definitions all = definitions("x-of-tomorrow");
  bind(all, 1, "k");
  Catalog catalog;
  CHECK(restore_warnings(catalog, std::move(all)) ==
        Names{"recovery: exchange 'x' skipped: unknown exchange type 'x-of-tomorrow'",
              "recovery: binding 1 of exchange 20 to queue 30 skipped: its source or destination is missing"});
  CHECK(catalog.find_exchange(kVhost, "x") == nullptr);
}

TEST_CASE("of two objects with the same name, and of two equal bindings, the first is restored") {
  Definitions all = definitions("fanout");
  all.vhosts.push_back({VhostId(2), "v"});
  all.exchanges.push_back(all.exchanges.front());
  all.exchanges.back().id = ExchangeId(21);
  all.queues.push_back(all.queues.front());
  all.queues.back().ref.id = QueueId(31);
  bind(all, 1, "k");
  bind(all, 2, "k");
  Catalog catalog;
  CHECK(restore_warnings(catalog, std::move(all)) ==
        Names{"recovery: vhost 'v' is stored twice; skipped the later one",
              "recovery: exchange 'x' is stored twice; skipped the later one",
              "recovery: queue 'q' is stored twice; skipped the later one",
              "recovery: binding 2 of exchange 20 to queue 30 is stored twice; skipped the later one"});
  CHECK(catalog.find_queue(kVhost, "q")->ref.id == QueueId(30));
  CHECK(catalog.queue_count() == 1);
  CHECK(catalog.binding_count() == 1);
}

TEST_CASE("a permission of a missing user is deleted, so that a later user of that name does not get it") {
  Definitions all = definitions("fanout");
  all.permissions.push_back({kVhost, "bob", ".*", ".*", ".*"});
  Catalog catalog;
  Names warnings;
  const CatalogChanges applied = catalog.restore(std::move(all), warnings);
  REQUIRE(count_changes<PermissionCleared>(applied.changes) == 1);
  CHECK(std::get<PermissionCleared>(applied.changes.front()).user == "bob");
  REQUIRE(catalog.apply(PutUser{{"bob", "h", {}}}).ok());
  CHECK(catalog.find_permission(kVhost, "bob") == nullptr);
}

TEST_CASE("topic permissions are restored, and those of a missing user are deleted") {
  Definitions all = definitions("fanout");
  all.users.push_back({"eve", "", {}});
  all.topic_permissions.push_back({kVhost, "bob", "x", ".*", ".*"});
  all.topic_permissions.push_back({kVhost, "eve", "x", "a", "b"});
  all.topic_permissions.push_back({VhostId(9), "eve", "x", "a", "b"});
  Catalog catalog;
  Names warnings;
  const CatalogChanges applied = catalog.restore(std::move(all), warnings);
  REQUIRE(warnings.size() > 2);
  CHECK(Names(warnings.begin(), warnings.begin() + 2) ==
        Names{"recovery: topic permission of user 'bob' in vhost 'v' deleted: no such user",
              "recovery: topic permission of user 'eve' skipped: its vhost, number 9, is missing"});
  REQUIRE(count_changes<TopicPermissionCleared>(applied.changes) == 1);
  CHECK(catalog.tenants().topic_permission(kVhost, "bob", "x") == nullptr);
  REQUIRE(catalog.tenants().topic_permission(kVhost, "eve", "x") != nullptr);
  CHECK(catalog.tenants().topic_permission(kVhost, "eve", "x")->write == "a");
}

TEST_CASE("restored mirrors are members without duplicates, and include all in-sync mirrors") {
  Definitions all = definitions("fanout");
  for (std::uint32_t node = 1; node <= 3; ++node)
    all.nodes.push_back({.id = NodeId(node), .name = "w" + std::to_string(node), .host = "h"});
  QueueDefinition& queue = all.queues.front();
  queue.owner = NodeId(1);
  queue.mirrors = {NodeId(3), NodeId(2)};
  queue.in_sync = {NodeId(2)};
  Catalog valid;
  CHECK(restore_warnings(valid, all).empty());
  CHECK(valid.queue(QueueId(30))->mirrors == queue.mirrors);
  CHECK(valid.queue(QueueId(30))->in_sync == queue.in_sync);
  queue.mirrors = {NodeId(3), NodeId(1), NodeId(3), NodeId(9)};
  queue.in_sync = {NodeId(9), NodeId(3), NodeId(3), NodeId(2)};
  Catalog repaired;
  CHECK(restore_warnings(repaired, all) == Names{"recovery: queue 'q' had invalid mirrors, which were removed"});
  CHECK(repaired.queue(QueueId(30))->mirrors == std::vector<NodeId>{NodeId(3)});
  CHECK(repaired.queue(QueueId(30))->in_sync == std::vector<NodeId>{NodeId(3)});
}

}  // namespace warren::broker
