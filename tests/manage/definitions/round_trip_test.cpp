// Whatever Warren exports, it can import. Each seed generates definitions of all kinds.
#include <fmt/core.h>

#include "base/password.hpp"
#include "base/rng.hpp"
#include "broker/queue/queue_types.hpp"
#include "tests/manage/definitions/samples.hpp"

namespace warren::manage::round_trip_test {

using namespace testing;

namespace {

// Applies random commands, as clients and operators would. Those that the catalog refuses leave nothing to export.
class Generator {
 public:
  Generator(broker::Catalog& catalog, std::uint64_t seed) : catalog_(catalog), rng_(seed) {}

  void run() {
    const std::uint64_t size = rng_.one_in(20) ? 700 : 1 + rng_.below(25);
    for (std::uint64_t count = 1 + rng_.below(3); count > 0; --count) {
      vhost_ = any_name("vhost", 4);
      apply(broker::AddVhost{vhost_});
      id_ = catalog_.find_vhost(vhost_)->id;
      for (std::uint64_t step = 0; step < size; ++step) add_topology(size);
      for (std::uint64_t step = rng_.below(12); step > 0; --step) add_setting();
    }
  }

 private:
  void apply(const broker::Command& command) { (void)catalog_.apply(command); }
  std::string any_name(std::string_view kind, std::uint64_t count) {
    constexpr std::string_view kEnds[] = {"", " \"quoted\"",
                                          "/s\xc3\xbc"
                                          "d",
                                          "\\.*"};
    const std::uint64_t number = rng_.below(count);
    return fmt::format("{}.{}{}", kind, number, kEnds[number % std::size(kEnds)]);
  }
  template <std::size_t kCount>
  std::string any_of(const char* const (&words)[kCount]) {
    return words[rng_.below(kCount)];
  }
  std::int64_t any_number() { return static_cast<std::int64_t>(1 + rng_.below(rng_.one_in(4) ? 3'000'000'000 : 20)); }

  void add_queue(std::string name) {
    broker::QueueDefinition queue;
    queue.vhost = id_;
    queue.name = std::move(name);
    queue.owner = NodeId(1);
    queue.durable = true;
    const std::string type = any_of({"classic", "classic", "quorum", "stream"});
    queue.type = broker::queue_type_named(type);
    if (type != "classic" || rng_.one_in(2)) queue.arguments.set("x-queue-type", amqp::Value(type));
    if (rng_.one_in(3)) queue.arguments.set("x-max-length-bytes", any_number());
    if (type != "stream" && rng_.one_in(3))
      queue.arguments.set("x-dead-letter-exchange", amqp::Value(any_name("exchange", 5)));
    if (type == "classic" && rng_.one_in(4)) queue.arguments.set("x-max-priority", std::int64_t{5});
    if (type == "classic" && rng_.one_in(6)) queue.auto_delete = true;
    if (type == "quorum" && rng_.one_in(2)) queue.group.edit().has_default_type = true;
    apply(broker::DeclareQueue{std::move(queue)});
  }

  void add_topology(std::uint64_t size) {
    const std::string exchange = any_name("exchange", 1 + size / 4);
    const std::string queue = any_name("queue", size);
    add_queue(queue);
    apply(broker::DeclareExchange{{.id = {},
                                   .vhost = id_,
                                   .name = exchange,
                                   .type = any_of({"direct", "topic", "fanout", "headers"}),
                                   .durable = true,
                                   .auto_delete = false,
                                   .internal = rng_.one_in(5),
                                   .arguments = {}}});
    const bool is_to_queue = !rng_.one_in(4);
    apply(broker::Bind{id_,
                       exchange,
                       is_to_queue ? broker::DestinationKind::queue : broker::DestinationKind::exchange,
                       is_to_queue ? queue : any_name("exchange", 3),
                       any_name("key", 6),
                       {}});
  }

  void add_setting() {
    const std::string user = any_name("user", 3);
    apply(broker::PutUser{{user, hash_password(user, 1), {any_of({"administrator", "monitoring"})}}});
    switch (rng_.below(7)) {
      case 0: return apply(broker::SetPermission{vhost_, user, "^a", ".*", ""});
      case 1: return apply(broker::SetTopicPermission{vhost_, user, any_name("exchange", 3), "^eu", ".*"});
      // The vhost may have more queues already.
      case 2: return apply(broker::SetVhostLimits{vhost_, {5, static_cast<std::uint32_t>(rng_.below(4))}});
      case 3:
        return apply(broker::SetVhostMetadata{vhost_, {"text", {"tag"}, any_of({"classic", "quorum", "stream"})}});
      case 4: return apply(broker::SetUserLimits{user, {3, 7}});
      case 5: return apply(broker::SetParameter{{}, {}, any_name("global", 3), "{\"a\":[1,true]}"});
      default:
        return apply(broker::SetPolicy{vhost_,
                                       {id_,
                                        rng_.one_in(3) ? broker::PolicyKind::operators : broker::PolicyKind::user,
                                        any_name("policy", 4),
                                        "^queue",
                                        broker::ApplyTo::queues,
                                        any_number() % 9,
                                        {{{"max-length", any_number()}}}}});
    }
  }

  broker::Catalog& catalog_;
  Rng rng_;
  std::string vhost_;
  VhostId id_;
};

std::string error_of(const broker::Catalog& catalog, std::string_view json, std::string_view only = {}) {
  const auto commands = read_definitions(json, {catalog, 7, only});
  return commands ? "" : commands.error();
}

}  // namespace

TEST_CASE("every export is imported without a difference, also a second time and one vhost at a time") {
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    CAPTURE(seed);
    broker::Catalog source;
    Generator(source, seed).run();
    const std::string file = exported(source);
    broker::Catalog copy;
    for (int time = 0; time < 2; ++time) {
      import_file(copy, file);
      REQUIRE(exported(copy) == file);
    }
    source.for_each_vhost([&](const broker::VhostDefinition& vhost) {
      broker::Catalog other;
      REQUIRE(other.apply(broker::AddVhost{"other"}).ok());
      REQUIRE(other.apply(broker::SetVhostLimits{"other", vhost.limits}).ok());
      import_file(other, exported(source, vhost.name), "other");
      CHECK(exported(other, "other") == exported(source, vhost.name));
    });
  }
}

TEST_CASE("a file without definitions, or for another scope, is refused") {
  broker::Catalog catalog;
  REQUIRE(catalog.apply(broker::AddVhost{"v"}).ok());
  for (const char* empty : {"{}", R"({"name": "package"})", R"({"queues": []})", R"({"rabbit_version": "3.13.7"})"})
    CHECK(error_of(catalog, empty).starts_with("the file contains no definitions"));
  CHECK(error_of(catalog, exported(catalog, "v"), "v") == "");
  CHECK(error_of(catalog, kVersion38, "v").starts_with("this file is for a whole cluster"));
  CHECK(error_of(catalog, R"({"queues": [{"name": "q", "vhost": "a"}, {"name": "r", "vhost": "b"}]})", "v")
            .starts_with("this file is for a whole cluster"));
}

TEST_CASE("a file with more queues than an existing limit allows changes nothing") {
  broker::Catalog catalog;
  REQUIRE(catalog.apply(broker::AddVhost{"v"}).ok());
  REQUIRE(catalog.apply(broker::SetVhostLimits{"v", {std::nullopt, 1}}).ok());
  CHECK(error_of(catalog, R"({"queues": [{"name": "q"}, {"name": "r"}]})", "v").find("queue limit") !=
        std::string::npos);
}

TEST_CASE("shovels are the last commands of an import") {
  const broker::Catalog catalog;
  const auto commands = read_definitions(kVersion38, {catalog, 7});
  CHECK(std::get<broker::SetParameter>(commands->back().command).component == "shovel");
}

}  // namespace warren::manage::round_trip_test
