// The changes of the registry, as entries of the controller's log (decision 62).
#pragma once

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "registry/model.hpp"

namespace warren::registry {

// Replaces the registration of the same connection or address. The store assigns the id.
struct Register {
  static constexpr RegistryCommandTag kTag = RegistryCommandTag::register_instances;
  Registration registration;

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.record(1, self.registration);
  }
};

// No effect unless there is a registration with this lifetime, and with the connection or else the address.
struct Deregister {
  static constexpr RegistryCommandTag kTag = RegistryCommandTag::deregister;
  Name service;
  Lifetime lifetime = Lifetime::connection;
  Address address = {};
  Connection connection = {};

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.record(1, self.service);
    visit.choice(2, self.lifetime, Lifetime::persistent);
    visit.record(3, self.address);
    visit.record(4, self.connection);
  }
};

enum class Health : std::uint8_t { healthy, unhealthy, expired };

// The result of beats or probes. No effect if the instance has been registered again, which changes the id.
struct SetHealth {
  static constexpr RegistryCommandTag kTag = RegistryCommandTag::set_health;
  RecordId registration = 0;
  Health health = Health::healthy;

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.number(1, self.registration);
    visit.choice(2, self.health, Health::expired);
  }
};

// Removes the registrations of the connection; with client zero, of all connections of its process. The commands of one
// batch remove about kRemovedMax instances, and must be repeated for the rest.
struct EndConnection {
  static constexpr RegistryCommandTag kTag = RegistryCommandTag::end_connection;
  static constexpr std::size_t kRemovedMax = 4000;
  Connection connection;

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.record(1, self.connection);
  }
};

// Adds its metadata to that of an earlier override.
struct SetOverride {
  static constexpr RegistryCommandTag kTag = RegistryCommandTag::set_override;
  Override values;

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.record(1, self.values);
  }
};

// No effect if the instance is registered.
struct ForgetOverride {
  static constexpr RegistryCommandTag kTag = RegistryCommandTag::forget_override;
  Name service;
  Address address;

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.record(1, self.service);
    visit.record(2, self.address);
  }
};

// Whether the service must exist.
enum class Expect : std::uint8_t { either, absent, present };

struct SetService {
  static constexpr RegistryCommandTag kTag = RegistryCommandTag::set_service;
  ServiceSettings settings;  // the kind `any` keeps the stored one
  Expect expect = Expect::either;

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.record(1, self.settings);
    visit.choice(2, self.expect, Expect::present);
  }
};

// Fails if it has instances.
struct DeleteService {
  static constexpr RegistryCommandTag kTag = RegistryCommandTag::delete_service;
  Name service;

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.record(1, self.service);
  }
};

struct SetValue {
  static constexpr RegistryCommandTag kTag = RegistryCommandTag::set_value;
  Value value;
  std::string expected_md5 = {};  // unless empty, a stored value must have it
  Author author = {};

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.record(1, self.value);
    visit.text(2, self.expected_md5);
    visit.record(3, self.author);
  }
};

struct RemoveValue {
  static constexpr RegistryCommandTag kTag = RegistryCommandTag::remove_value;
  Name name;
  Author author = {};

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.record(1, self.name);
    visit.record(2, self.author);
  }
};

using Command = std::variant<Register, Deregister, SetHealth, EndConnection, SetOverride, ForgetOverride, SetService,
                             DeleteService, SetValue, RemoveValue>;

// The settings of the proposing node. They travel with its commands, so that all nodes decide alike.
struct Limits {
  std::uint64_t instances = 0;
  std::uint64_t values = 0;
  std::uint64_t bytes = 0;            // of all records but the history
  std::uint64_t history_entries = 0;  // of one value
  std::uint64_t history_bytes = 0;    // of all values

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.number(1, self.instances);
    visit.number(2, self.values);
    visit.number(3, self.bytes);
    visit.number(4, self.history_entries);
    visit.number(5, self.history_bytes);
  }
};

// One log entry.
struct Batch {
  std::uint64_t number = 0;  // among the batches of the proposer's process
  WallMillis time_ms = 0;    // by its clock
  Limits limits = {};
  std::vector<std::string> commands = {};  // each written with write_message()
  bool renews_lists = false;               // all lists get the time of this batch, and are pushed

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.number(1, self.number);
    visit.number(2, self.time_ms);
    visit.record(3, self.limits);
    visit.texts(4, self.commands);
    visit.flag(5, self.renews_lists);
  }
};

// Returns false if this version does not understand the entry.
bool decode(std::string_view entry, Batch& batch, std::vector<Command>& commands);
// Whether the command is a change of definitions, which needs a disc node.
bool is_definition(const Command& command);

}  // namespace warren::registry
