// The registry's data model (docs/guides/registry.md). The same structs are its records on disk and in snapshots.
#pragma once

#include <bit>
#include <compare>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.hpp"
#include "base/record_tags.hpp"
#include "base/time.hpp"

namespace warren::registry {

inline constexpr std::string_view kDefaultGroup = "DEFAULT_GROUP";
inline constexpr std::string_view kDefaultCluster = "DEFAULT";
// The built-in service in the vhost "/" whose instances are the running broker nodes.
inline constexpr std::string_view kBrokerService = "warren-amqp";
// The highest allowed value of the setting registry.metadata_size_max.
inline constexpr std::size_t kMetadataBytesMax = 64 << 10;
inline constexpr std::size_t kLabelsMax = 256;
inline constexpr std::size_t kBatchInstancesMax = 1000;

// Identifies a record. Each new record gets a higher id than all earlier ones. Zero: none.
using RecordId = std::uint64_t;
// Identifies a client connection within one process. Zero: none.
using ClientId = std::uint64_t;
// Milliseconds since 1970.
using WallMillis = std::uint64_t;

enum class Status : std::uint8_t {
  invalid,
  forbidden,
  not_found,
  conflict,     // a compare-and-set has failed
  full,         // a limit is reached
  unavailable,  // another node, or a later attempt, may succeed; a change may have been applied
};
struct Error {
  // The causes of Status::invalid for which the Nacos API defines a specific error code.
  enum class Cause : std::uint8_t {
    other,
    unknown_service,
    service_exists,
    service_has_instances,
    other_service_kind,  // an ephemeral instance for a persistent service, or the reverse
    invalid_weight,
  };

  Status status = Status::invalid;
  std::string text;
  Cause cause = Cause::other;
};
using MaybeError = std::optional<Error>;

// Identifies a service or a value.
struct Name {
  std::string vhost;
  std::string group;
  std::string name;

  friend auto operator<=>(const Name&, const Name&) = default;
  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.text(1, self.vhost);
    visit.text(2, self.group);
    visit.text(3, self.name);
  }
};

inline Name broker_service() { return {"/", std::string(kDefaultGroup), std::string(kBrokerService)}; }

// Identifies an instance in its service.
struct Address {
  std::string host;
  std::uint16_t port = 0;
  std::string cluster;  // the Nacos cluster name, which is only a label

  friend auto operator<=>(const Address&, const Address&) = default;
  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.text(1, self.host);
    visit.number(2, self.port);
    visit.text(3, self.cluster);
  }
};

struct Label {
  std::string key;
  std::string value;

  friend bool operator==(const Label&, const Label&) = default;
  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.text(1, self.key);
    visit.text(2, self.value);
  }
};
// Key-value pairs with unique keys.
using Metadata = std::vector<Label>;
void set_label(Metadata& metadata, std::string_view key, std::string_view value);
// Returns an error if the metadata is larger than `bytes_max`, the setting registry.metadata_size_max.
MaybeError check_metadata_size(const Metadata& metadata, std::uint64_t bytes_max);

// A floating-point number, stored in a record as its bit pattern.
struct Real {
  std::uint64_t bits = 0;

  static Real of(double value) { return {std::bit_cast<std::uint64_t>(value)}; }
  double value() const { return std::bit_cast<double>(bits); }
  friend bool operator==(const Real&, const Real&) = default;
};

struct Instance {
  Address address;
  Real weight = {};
  bool is_disabled = false;
  bool is_unhealthy = false;
  Metadata metadata = {};

  friend bool operator==(const Instance&, const Instance&) = default;
  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.record(1, self.address);
    visit.number(2, self.weight.bits);
    visit.flag(3, self.is_disabled);
    visit.flag(4, self.is_unhealthy);
    visit.records(5, self.metadata, kLabelsMax);
  }
};

// The heartbeat interval and timeouts of an instance. Keys in the instance's metadata override these defaults.
struct BeatTimes {
  Instant interval_ms = 5000;
  Instant unhealthy_ms = 15'000;
  Instant removal_ms = 30'000;
};
// Returns an instance's BeatTimes, or nullopt if its metadata specifies invalid times.
std::optional<BeatTimes> beat_times(const Metadata& metadata);

// How long a registration lasts unless it is deregistered.
enum class Lifetime : std::uint8_t { connection, beats, persistent };

struct Connection {
  NodeId node = {};
  std::uint64_t incarnation = 0;
  ClientId client = 0;

  friend auto operator<=>(const Connection&, const Connection&) = default;
  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.number(1, self.node.value);
    visit.number(2, self.incarnation);
    visit.number(3, self.client);
  }
};

// The instances that one registrant has added to a service. A service has one registration per connection, and one per
// address that belongs to no connection.
struct Registration {
  static constexpr RegistryRecordTag kTag = RegistryRecordTag::registration;
  RecordId id = 0;
  Name service;
  Lifetime lifetime = Lifetime::connection;
  Connection connection = {};  // the registering connection; set only for Lifetime::connection
  // The registered instances. Only Lifetime::connection allows any other number than one.
  std::vector<Instance> instances = {};

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.number(1, self.id);
    visit.record(2, self.service);
    visit.choice(3, self.lifetime, Lifetime::persistent);
    visit.record(4, self.connection);
    visit.records(5, self.instances, kBatchInstancesMax);
  }
};

// An operator's settings for an instance. They take precedence over the values in the instance's registrations.
struct Override {
  static constexpr RegistryRecordTag kTag = RegistryRecordTag::instance_override;
  RecordId id = 0;
  Name service;
  Instance instance;  // the instance's address and overriding values; its health is ignored

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.number(1, self.id);
    visit.record(2, self.service);
    visit.record(3, self.instance);
  }
};

// The kind of instances that a service accepts. With `any`, the first instance determines the kind.
enum class ServiceKind : std::uint8_t { any, ephemeral, persistent };

struct ServiceSettings {
  static constexpr RegistryRecordTag kTag = RegistryRecordTag::service_settings;
  RecordId id = 0;
  Name service;
  ServiceKind kind = ServiceKind::any;
  Real protect_threshold = {};  // if the healthy share of instances is at or below this, all are listed as healthy
  Metadata metadata = {};

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.number(1, self.id);
    visit.record(2, self.service);
    visit.choice(3, self.kind, ServiceKind::persistent);
    visit.number(4, self.protect_threshold.bits);
    visit.records(5, self.metadata, kLabelsMax);
  }
};

// A configuration value.
struct Value {
  static constexpr RegistryRecordTag kTag = RegistryRecordTag::value;
  RecordId id = 0;
  Name name;
  std::string content = {};  // the value's text in UTF-8; never empty
  std::string md5 = {};      // MD5 of the content, in hexadecimal
  std::string type = {};     // the format, such as "yaml"; never checked against the content
  std::string application = {};
  WallMillis modified_ms = 0;

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.number(1, self.id);
    visit.record(2, self.name);
    visit.text(3, self.content);
    visit.text(4, self.md5);
    visit.text(5, self.type);
    visit.text(6, self.application);
    visit.number(7, self.modified_ms);
  }
};
// Builds a Value and computes its MD5. An empty type defaults to "text".
Value make_value(Name name, std::string content, std::string_view type);

struct Author {
  std::string user = {};  // the user who made the change; empty for an operator
  std::string address = {};

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.text(1, self.user);
    visit.text(2, self.address);
  }
};

enum class Edit : std::uint8_t { created, changed, removed };

struct HistoryEntry {
  static constexpr RegistryRecordTag kTag = RegistryRecordTag::history_entry;
  RecordId id = 0;
  Edit edit = Edit::created;
  Value value;  // the new value for Edit::created; otherwise the value before the edit
  Author author = {};
  WallMillis time_ms = 0;

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.number(1, self.id);
    visit.choice(2, self.edit, Edit::removed);
    visit.record(3, self.value);
    visit.record(4, self.author);
    visit.number(5, self.time_ms);
  }
};

// A snapshot of a service's instances, with their overrides applied. Immutable, so that other threads may read it.
struct InstanceList {
  Name service;
  std::vector<std::shared_ptr<const Instance>> instances = {};  // sorted by address; addresses are unique
  bool is_persistent = false;
  bool exists = false;  // the service has instances or settings
  std::optional<ServiceSettings> settings = {};
  // The list's timestamp, which is greater than that of every earlier list of this service, on any node.
  WallMillis time_ms = 0;
  // Caches the instances' JSON for clients, keyed by filter. Only the protocol thread may use it.
  mutable std::map<std::string, std::shared_ptr<const std::string>> cached_json = {};
};

using ListPtr = std::shared_ptr<const InstanceList>;
using RegistrationPtr = std::shared_ptr<const Registration>;
using ValuePtr = std::shared_ptr<const Value>;
using HistoryPtr = std::shared_ptr<const HistoryEntry>;

// These functions validate a client's input, and return an error if it is invalid.
MaybeError check_service_name(const Name& service);
MaybeError check_value_name(const Name& value);
MaybeError check(const Instance& instance);
MaybeError check(const ServiceSettings& settings);
MaybeError check(const Value& value);

}  // namespace warren::registry
