#include "registry/store/values.hpp"

#include <doctest/doctest.h>

#include "tests/registry/rig.hpp"

namespace warren::registry::testing {

TEST_CASE("a compare-and-set needs the stored MD5, unless there is no value") {
  Rig rig;
  const SetValue first = value_of("a", "any");
  CHECK_FALSE(rig.apply(first));
  CHECK_FALSE(rig.apply(value_of("b", first.value.md5)));
  CHECK(rig.apply(value_of("c", first.value.md5)).value().status == Status::conflict);
  CHECK(rig.store.values().find(named("app"))->content == "b");
}

TEST_CASE("the history has the created text, and the text before each later edit") {
  Rig rig;
  for (const Command& command : {Command(value_of("a")), Command(value_of("b")), Command(RemoveValue{named("app")})})
    rig.apply(command);
  std::string texts;
  for (const auto& [id, entry] : rig.store.values().history()) texts += entry->value.content;
  CHECK(texts == "aab");
}

TEST_CASE("the same text again is no change for listeners") {
  Rig rig;
  rig.apply(value_of("a"));
  CHECK(rig.store.take_changes().values.size() == 1);
  rig.apply(value_of("a"));
  CHECK(rig.store.take_changes().values.empty());
}

TEST_CASE("the history loses its oldest entries at the limit of a value, and at that of all") {
  Rig rig;
  rig.settings.limits.history_entries = 2;
  for (const char* text : {"a", "b", "c", "d"}) rig.apply(value_of(text));
  CHECK(rig.store.values().history().size() == 2);
  rig.settings.limits.history_bytes = rig.store.values().history_bytes();
  rig.apply(value_of("e", {}, "new"));
  CHECK(rig.store.values().history_of(named("app"))->size() == 1);
}

TEST_CASE("the values of one vhost take neither the history of another nor the room of instances") {
  Rig rig;
  rig.settings.limits.bytes = rig.settings.limits.history_bytes = 10'000;
  rig.apply(value_of("a"));
  for (int i = 0; i < 100; ++i)
    for (const int name : {0, i}) rig.apply(SetValue{make_value(named(std::to_string(name), "other"), "text", {})});
  CHECK(rig.store.values().history_of(named("app")) != nullptr);
  CHECK_FALSE(rig.apply(registration(1, Lifetime::beats)));
}

}  // namespace warren::registry::testing
