#include "registry/node/registry.hpp"

#include <doctest/doctest.h>

#include "tests/registry/rig.hpp"

namespace warren::registry::testing {

TEST_CASE("a subscriber gets a push at once, and one after each change, until its permission ends") {
  Rig rig;
  rig.call(Subscribe{named("shop")}, 2);
  CHECK(rig.take<ListPush>().at(0).list->instances.empty());
  rig.call(registration(1));
  const ListPush push = rig.take<ListPush>().at(0);
  CHECK(ports_of(*push.list) == Ports{1});
  CHECK(push.clients == std::vector<ClientId>{2});
  rig.change(broker::SetPermission{"/", "app", "", ".*", ""});
  rig.call(registration(2));
  for (const ListPush& later : rig.take<ListPush>()) CHECK(later.clients.empty());
}

TEST_CASE("a listener learns which of its values are stale, and of later changes") {
  Rig rig;
  rig.call(value_of("a"));
  CHECK(rig.answer<StaleValues>(Listen{{{named("absent"), ""}, {named("app"), "old"}}}).indexes ==
        std::vector<std::size_t>{1});
  rig.call(RemoveValue{named("app")}, 2);
  CHECK(rig.take<ValuePush>().at(0).name == named("app"));
  CHECK(rig.refusal(Listen{{{named("app"), ""}, {named("app", "other"), ""}}}) == Status::forbidden);
}

TEST_CASE("a closed connection takes its instances along, as soon as there is a leader") {
  Rig rig;
  rig.call(registration(1));
  rig.view.leader = {};
  rig.registry.add(ClientGone{1});
  rig.pass(1000);
  CHECK(rig.ports() == Ports{1});
  rig.view.leader = Rig::kProcess.node;
  rig.pass(1000);
  CHECK(rig.ports().empty());
}

TEST_CASE("a node that has sent its clients away keeps their instances for the grace period") {
  Rig rig;
  rig.call(registration(1));
  rig.view.is_serving = false;
  CHECK(rig.refusal(GetInstances{named("shop")}) == Status::unavailable);
  rig.registry.add(ClientGone{1});
  rig.pass(rig.settings.grace_ms - 1000);
  CHECK(rig.ports() == Ports{1});
  rig.pass(2000);
  CHECK(rig.ports().empty());
}

TEST_CASE("a client whose registration a snapshot lacks is evicted") {
  Rig rig;
  rig.call(registration(1), 1);
  RegistryStore without_second = rig.store;
  rig.call(registration(2), 2);
  rig.registry.on_replaced(std::exchange(rig.store, without_second), Rig::kProcess);
  rig.run();
  const std::vector<Evict> evicted = rig.take<Evict>();
  REQUIRE(evicted.size() == 1);
  CHECK(evicted.front().client == 2);
}

TEST_CASE("a rollback restores the text before an edit, and removes a created value") {
  Rig rig;
  for (const char* text : {"a", "b"}) rig.call(value_of(text));
  const std::vector<HistoryPtr> history = rig.answer<Page<HistoryPtr>>(GetHistory{named("app")}).items;
  CHECK(history.at(0)->author.user == "app");
  rig.call(RollBack{named("app"), history.at(0)->id});
  CHECK(rig.answer<ValuePtr>(GetValue{named("app")})->content == "a");
  rig.call(RollBack{named("app"), history.at(1)->id});
  CHECK(rig.refusal(GetValue{named("app")}) == Status::not_found);
  CHECK(rig.refusal(RollBack{named("app"), 999}) == Status::not_found);
}

TEST_CASE("during an alarm the registry shrinks, but does not grow") {
  Rig rig;
  rig.call(value_of("a"));
  rig.view.has_alarm = true;
  CHECK(rig.refusal(value_of("b")) == Status::unavailable);
  CHECK_FALSE(rig.refusal(RemoveValue{named("app")}));
}

TEST_CASE("a registry without instances and subscribers needs no timer") {
  Rig rig;
  rig.call(value_of("a"));
  CHECK(rig.registry.deadline() == kNever);
}

TEST_CASE("a client that was sent away keeps its instances, although the node serves again") {
  Rig rig;
  rig.call(registration(1));
  rig.registry.evict_deleted_users(broker::Catalog());
  rig.run();
  CHECK(rig.take<Evict>().size() == 1);
  rig.registry.add(ClientGone{1, true});
  rig.pass(rig.settings.grace_ms - 1000);
  CHECK(rig.ports() == Ports{1});
  rig.pass(2000);
  CHECK(rig.ports().empty());
}

}  // namespace warren::registry::testing
