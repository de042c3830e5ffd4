#include "cluster/controller/proposals/definition_limits.hpp"

#include <doctest/doctest.h>

namespace warren::definition_limits_test {

using namespace warren::cluster;
using namespace warren::broker;

namespace {

struct OneVhost {
  OneVhost() {
    (void)catalog.apply(AddVhost{"/"});
    vhost = catalog.find_vhost("/")->id;
  }
  Command queue(std::string name) const {
    QueueDefinition wanted;
    wanted.vhost = vhost;
    wanted.name = std::move(name);
    return DeclareQueue{wanted};
  }
  Command exchange(std::string name) const {
    ExchangeDefinition wanted;
    wanted.vhost = vhost;
    wanted.name = std::move(name);
    wanted.type = "direct";
    return DeclareExchange{wanted};
  }
  std::string error(const DefinitionLimits& limits, const Command& command) const {
    const auto found = check_limits(limits, command, catalog);
    return found ? found->text : std::string();
  }

  Catalog catalog;
  VhostId vhost;
};

}  // namespace

TEST_CASE("new definitions beyond a limit are rejected, and existing ones may be declared again") {
  OneVhost world;
  (void)world.catalog.apply(world.queue("a"));
  CHECK(world.error({}, world.queue("b")).empty());
  CHECK(world.error({.queues = 2}, world.queue("b")).empty());
  CHECK(world.error({.queues = 1}, world.queue("a")).empty());
  CHECK(world.error({.queues = 1}, world.queue("b")) ==
        "cannot declare queue 'b': queue limit in cluster (1) is reached");
  CHECK(world.error({.vhosts = 1}, AddVhost{"/"}).empty());
  CHECK(world.error({.vhosts = 1}, AddVhost{"v"}) == "cannot create vhost 'v': vhost limit of 1 is reached");
  const auto exchanges = static_cast<std::uint32_t>(world.catalog.exchange_count());
  CHECK(world.error({.exchanges = exchanges + 1}, world.exchange("x")).empty());
  CHECK(world.error({.exchanges = 3}, world.exchange("amq.topic")).empty());
  CHECK(world.error({.exchanges = 3}, world.exchange("x")) ==
        "cannot declare exchange 'x' in vhost '/': exchange limit of 3 is reached");
}

}  // namespace warren::definition_limits_test
