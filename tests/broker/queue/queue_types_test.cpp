#include "broker/queue/queue_types.hpp"

#include <doctest/doctest.h>

#include "broker/catalog/codec/definition_records.hpp"
#include "tests/broker/catalog/world.hpp"

namespace warren::queue_types_test {

using namespace warren::broker;

TEST_CASE("x-queue-type overrides the default type, and a name that is no type is never classic") {
  CHECK(declared_type({}, QueueType::stream) == QueueType::stream);
  CHECK(declared_type(table({{"x-queue-type", "classic"}}), QueueType::stream) == QueueType::classic);
  CHECK(declared_type(table({{"x-queue-type", "other"}}), QueueType::classic) == QueueType::unknown);
  CHECK(declared_type(table({{"x-queue-type", std::int64_t{1}}}), QueueType::classic) == QueueType::unknown);
}

TEST_CASE("a stored type of a newer version keeps its value and is not supported") {
  QueueDefinition stored;
  stored.type = QueueType{77};
  QueueDefinition read;
  REQUIRE(decode(encode(stored), read));
  CHECK(read.type == stored.type);
  CHECK_FALSE(is_supported(read.type));
  CHECK(queue_type_name(read.type) == "unknown");
}

TEST_CASE("the default queue type of a vhost must exist, or be a word of RabbitMQ for none") {
  CatalogFixture world;
  for (const char* name : {"classic", "undefined", "rabbit_classic_queue", ""}) {
    world.apply(SetVhostMetadata{"/", {.default_queue_type = name}});
    CHECK(default_type_of(world.catalog().find_vhost("/")->metadata) == QueueType::classic);
  }
  for (const char* name : {"delayed", "unknown", "clasic"})
    CHECK(world.expect_error(SetVhostMetadata{"/", {.default_queue_type = name}}).text.find(name) != std::string::npos);
}

TEST_CASE("a policy for one type of queues applies by the stored type") {
  CatalogFixture world;
  world.declare_queue("classic");
  QueueDefinition quorum = world.queue_definition("quorum");
  quorum.type = QueueType::quorum;
  world.apply(DeclareQueue{quorum});
  PolicyDefinition policy;
  policy.name = policy.pattern = ".*";
  policy.definition = table({{"max-length", std::int64_t{1}}});
  for (const ApplyTo apply_to : {ApplyTo::classic_queues, ApplyTo::quorum_queues, ApplyTo::queues}) {
    policy.apply_to = apply_to;
    world.apply(SetPolicy{"/", policy});
    CHECK((world.catalog().policy_of(world.queue_id("classic")) != nullptr) == (apply_to != ApplyTo::quorum_queues));
    CHECK((world.catalog().policy_of(world.queue_id("quorum")) != nullptr) == (apply_to != ApplyTo::classic_queues));
  }
}

}  // namespace warren::queue_types_test
