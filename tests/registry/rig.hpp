// The registry of a node that is the leader, with a log that commits at once.
#pragma once

#include <doctest/doctest.h>

#include <string>
#include <utility>
#include <vector>

#include "base/features.hpp"
#include "registry/node/registry.hpp"

namespace warren::registry::testing {

inline Name named(std::string name, std::string vhost = "/") { return {std::move(vhost), "G", std::move(name)}; }
inline Address at_port(std::uint16_t port) { return {"10.0.0.1", port, "DEFAULT"}; }
inline Instance instance_at(std::uint16_t port) { return {at_port(port), Real::of(1)}; }
inline Register registration(std::uint16_t port, Lifetime lifetime = Lifetime::connection, Connection connection = {}) {
  return {{0, named("shop"), lifetime, connection, {instance_at(port)}}};
}
inline SetValue value_of(std::string content, std::string expected_md5 = {}, std::string name = "app") {
  return {make_value(named(std::move(name)), std::move(content), {}), std::move(expected_md5)};
}

using Ports = std::vector<int>;
inline Ports ports_of(const InstanceList& list) {
  Ports ports;
  for (const auto& instance : list.instances) ports.push_back(instance->address.port);
  return ports;
}

// The user "app" may do everything in the vhost "/", and nothing in "other".
struct Rig {
  static constexpr Connection kProcess{NodeId(1), 7};

  explicit Rig(Settings own = {}) : settings(std::move(own)) {
    change(broker::AddNode{"a@h", broker::NodeKind::disc, "h", 1, 0, kFeatureLevel});
    change(broker::NodeUp{kProcess.node, kProcess.incarnation, "h", 1, {}, kFeatureLevel});
    change(broker::AddVhost{"/"});
    change(broker::AddVhost{"other"});
    change(broker::PutUser{{"app", {}, {}}});
    change(broker::SetPermission{"/", "app", "", ".*", ".*"});
  }

  void change(const broker::Command& command) { REQUIRE(catalog.apply(command).ok()); }
  // Changes only the store.
  MaybeError apply(Command command) {
    return store.apply({0, 1, settings.limits}, {std::move(command)}, catalog).front();
  }
  Ports ports() const { return ports_of(*store.list(named("shop"))); }

  // Runs the registry until it has nothing to propose.
  void run() {
    for (bool has_proposed = true; has_proposed;) {
      Effects effects = registry.take_effects(view);
      for (Output& output : effects.outputs) outputs.push_back(std::move(output));
      has_proposed = !effects.proposals.empty();
      for (const Proposal& proposal : effects.proposals) {
        Batch batch;
        std::vector<Command> commands;
        REQUIRE(decode(proposal.entry, batch, commands));
        if (view.leader) registry.on_applied(batch.number, store.apply(batch, std::move(commands), catalog));
        registry.on_changed(store.take_changes());
        registry.on_completed(batch.number, view.leader ? MaybeError() : Error{Status::unavailable, "no majority"});
      }
    }
  }
  void pass(Instant time_ms) {
    for (const Instant end = view.now.instant_ms + time_ms; view.now.instant_ms < end; run())
      view.now.instant_ms += 100;
  }
  Outcome ask(Call call, ClientId client = 1,
              Credentials credentials = {.user = access::Principal::of_local_user("app")}) {
    registry.add(Request{client, 1, std::move(credentials), "10.0.0.9", std::move(call)});
    run();
    std::vector<Response> responses = take<Response>();
    REQUIRE(responses.size() == 1);
    return std::move(responses.front().outcome);
  }
  void call(Call call, ClientId client = 1) { REQUIRE(ask(std::move(call), client).ok()); }
  template <class Wanted>
  Wanted answer(Call call, ClientId client = 1) {
    const Outcome outcome = ask(std::move(call), client);
    REQUIRE(outcome.ok());
    return std::get<Wanted>(*outcome);
  }
  // None: the call has succeeded.
  std::optional<Status> refusal(Call call,
                                Credentials credentials = {.user = access::Principal::of_local_user("app")}) {
    const Outcome outcome = ask(std::move(call), 1, std::move(credentials));
    return outcome ? std::nullopt : std::optional(outcome.error().status);
  }
  template <class Kind>
  std::vector<Kind> take() {
    std::vector<Kind> taken;
    for (const Output& output : outputs)
      if (const Kind* one = std::get_if<Kind>(&output)) taken.push_back(*one);
    std::erase_if(outputs, [](const Output& output) { return std::holds_alternative<Kind>(output); });
    return taken;
  }

  Settings settings;
  broker::Catalog catalog;
  RegistryStore store;
  Registry registry{settings, store};
  View view{.catalog = catalog,
            .process = kProcess,
            .now = {1000, 1'700'000'000},
            .leader = kProcess.node,
            .is_serving = true,
            .gets_all_beats = true,
            .broker_instances = [] { return std::vector{instance_at(5672)}; }};
  std::vector<Output> outputs;
};

}  // namespace warren::registry::testing
