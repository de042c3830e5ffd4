#include <doctest/doctest.h>

#include "broker/catalog/codec/definition_records.hpp"
#include "shard/storage/store_codec.hpp"
#include "tests/tools/logdump/lines.hpp"

namespace warren::value_words_test {

using namespace warren::logdump;

TEST_CASE("definitions are printed by kind and name, without secrets") {
  broker::UserDefinition user;
  user.name = "guest";
  user.password_hash = "secret";
  user.tags = {"administrator"};
  CHECK(definition_text(broker::user_key("guest"), broker::encode(user), false) ==
        "user \"guest\", tag \"administrator\"");
  broker::QueueDefinition queue;
  queue.vhost = VhostId(1);
  queue.name = "q";
  queue.durable = true;
  CHECK(definition_text(broker::queue_key(QueueId(7)), broker::encode(queue), false) == "queue 7 \"q\" in vhost 1");
  CHECK(definition_text(broker::queue_key(QueueId(7)), "", true) == "erased: queue 7");
  CHECK(definition_text(broker::user_key("guest"), "", true) == "erased: user \"guest\"");
  CHECK(definition_text(broker::topic_permission_key(VhostId(1), "guest", "x"), "", true) ==
        "erased: topic permission of user \"guest\" on exchange \"x\" in vhost 1");
  CHECK(definition_text(broker::topic_permission_key(VhostId(1), "guest", "x"),
                        encode(broker::TopicPermissionDefinition{{}, {}, {}, "a", "b"}), false) ==
        "topic permission of user \"guest\" on exchange \"x\" in vhost 1: write \"a\", read \"b\"");
  CHECK(definition_text(broker::permission_key(VhostId(1), "guest"), "", true) ==
        "erased: permission of user \"guest\" in vhost 1");
  broker::PolicyDefinition policy;
  policy.pattern = "^q";
  policy.definition.set("max-length", std::int64_t{2});
  const std::string key = broker::policy_key(VhostId(1), broker::PolicyKind::operators, "p");
  CHECK(definition_text(key, broker::encode(policy), false) ==
        "operator policy \"p\" in vhost 1: pattern \"^q\", applies to all, priority 0, definition {max-length=2}");
  CHECK(definition_text(key, "", true) == "erased: operator policy \"p\" in vhost 1");
  const std::string shovel = broker::parameter_key(VhostId(1), "shovel", "s");
  CHECK(definition_text(shovel, broker::encode(broker::ParameterDefinition{{}, {}, {}, "{}"}), false) ==
        "parameter \"s\" of component \"shovel\" in vhost 1: 2 bytes");
  CHECK(definition_text(broker::parameter_key(VhostId(), "", "g"), "", true) == "erased: global parameter \"g\"");
  broker::BindingDefinition binding;
  binding.source = ExchangeId(3);
  binding.destination = 7;
  binding.routing_key = "a.#";
  CHECK(definition_text(broker::binding_key(4), broker::encode(binding), false) ==
        "binding 4 from exchange 3 to queue 7, key \"a.#\"");
  CHECK(definition_text(broker::vhost_key(VhostId(1)), "nonsense", false).ends_with(", undecodable value"));
}

TEST_CASE("an undecodable value is not printed") {
  testing::PrintedLines lines;
  for (const persist::StoreTable table : {persist::StoreTable::meta, persist::StoreTable::queues,
                                          persist::StoreTable::chunks, persist::StoreTable::bodies})
    CHECK_FALSE(print_value(table, "key", "value", 10, lines.print));
  CHECK(lines.text.empty());
  // The chunk ends within its first message.
  CHECK_FALSE(print_value(persist::StoreTable::bodies, shard::chunk_key({QueueId(1), 0, 1}), "\x01", 10, lines.print));
}

}  // namespace warren::value_words_test
