// The commands that change the registry, stored as entries of the controller's log (decision 62).
#pragma once

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "registry/model.hpp"

namespace warren::registry {

// Registers instances, replacing any registration of the same connection or address. The store assigns the id.
struct Register {
  static constexpr RegistryCommandTag kTag = RegistryCommandTag::register_instances;
  Registration registration;

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.record(1, self.registration);
  }
};

// Removes the registration with this lifetime, identified by `connection` for Lifetime::connection and by `address`
// otherwise. No effect if there is no such registration.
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

// Sets an instance's health, as determined from heartbeats or probes. No effect if the instance has been registered
// again, because that changes its id.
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

// Removes the registrations of a connection or, if `connection.client` is zero, of all connections of that process. One
// batch removes only about kRemovedMax instances; the command must be repeated for the rest.
struct EndConnection {
  static constexpr RegistryCommandTag kTag = RegistryCommandTag::end_connection;
  static constexpr std::size_t kRemovedMax = 4000;
  Connection connection;

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.record(1, self.connection);
  }
};

// Sets an operator's override for an instance. Its metadata is merged into that of an earlier override.
struct SetOverride {
  static constexpr RegistryCommandTag kTag = RegistryCommandTag::set_override;
  Override values;

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.record(1, self.values);
  }
};

// Removes the override of an instance. No effect while the instance is registered.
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

// A precondition of SetService: whether the service must already exist.
enum class Expect : std::uint8_t { either, absent, present };

struct SetService {
  static constexpr RegistryCommandTag kTag = RegistryCommandTag::set_service;
  ServiceSettings settings;  // the new settings; ServiceKind::any keeps the stored kind
  Expect expect = Expect::either;

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.record(1, self.settings);
    visit.choice(2, self.expect, Expect::present);
  }
};

// Deletes a service. Fails if the service has instances.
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
  std::string expected_md5 = {};  // for compare-and-set: if not empty, an existing value must have this MD5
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

// The limits configured on the proposing node. They are sent with its commands, so that all nodes enforce the same
// ones.
struct Limits {
  std::uint64_t instances = 0;
  std::uint64_t values = 0;
  std::uint64_t bytes = 0;            // the maximum size of all records except the history
  std::uint64_t history_entries = 0;  // the maximum number of history entries per value
  std::uint64_t history_bytes = 0;    // the maximum size of all values' history together

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.number(1, self.instances);
    visit.number(2, self.values);
    visit.number(3, self.bytes);
    visit.number(4, self.history_entries);
    visit.number(5, self.history_bytes);
  }
};

// A batch of registry commands, stored as one log entry.
struct Batch {
  std::uint64_t number = 0;  // sequence number within the proposing process
  WallMillis time_ms = 0;    // the proposer's wall-clock time
  Limits limits = {};
  std::vector<std::string> commands = {};  // the commands, each encoded with write_message()
  bool renews_lists = false;  // all instance lists get this batch's time, and are pushed to their subscribers

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.number(1, self.number);
    visit.number(2, self.time_ms);
    visit.record(3, self.limits);
    visit.texts(4, self.commands);
    visit.flag(5, self.renews_lists);
  }
};

// Decodes a log entry. Returns false if this version does not understand it.
bool decode(std::string_view entry, Batch& batch, std::vector<Command>& commands);
// Whether the command changes definitions, so that committing it requires a disc node.
bool is_definition(const Command& command);

}  // namespace warren::registry
