// The objects of the registry (docs/guides/registry.md). They are also its records on disk and in snapshots.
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
// The service in the vhost "/" whose instances are the running nodes.
inline constexpr std::string_view kBrokerService = "warren-amqp";
// The most that registry.metadata_size_max can allow.
inline constexpr std::size_t kMetadataBytesMax = 64 << 10;
inline constexpr std::size_t kLabelsMax = 256;
inline constexpr std::size_t kBatchInstancesMax = 1000;

// Identifies a record. Every new record has a higher one than all before. Zero: none.
using RecordId = std::uint64_t;
// A connection of one process. Zero: none.
using ClientId = std::uint64_t;
// Since 1970.
using WallMillis = std::uint64_t;

enum class Status : std::uint8_t {
  invalid,
  forbidden,
  not_found,
  conflict,     // a compare-and-set has lost
  full,         // a limit is reached
  unavailable,  // another node, or a later attempt, may succeed; a change may have been applied
};
struct Error {
  // The causes of Status::invalid for which the Nacos API defines a code of their own.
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
  std::string cluster;  // only a label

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
// No key occurs twice.
using Metadata = std::vector<Label>;
void set_label(Metadata& metadata, std::string_view key, std::string_view value);
// `bytes_max`: the setting registry.metadata_size_max.
MaybeError check_metadata_size(const Metadata& metadata, std::uint64_t bytes_max);

// A floating-point number in a record.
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

// The times of an instance that sends beats. Keys of its metadata replace them.
struct BeatTimes {
  Instant interval_ms = 5000;
  Instant unhealthy_ms = 15'000;
  Instant removal_ms = 30'000;
};
// None: the metadata has times that are invalid.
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

// A service has one for each connection, and one for each address that belongs to no connection.
struct Registration {
  static constexpr RegistryRecordTag kTag = RegistryRecordTag::registration;
  RecordId id = 0;
  Name service;
  Lifetime lifetime = Lifetime::connection;
  Connection connection = {};            // only with that lifetime
  std::vector<Instance> instances = {};  // with the other lifetimes exactly one

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.number(1, self.id);
    visit.record(2, self.service);
    visit.choice(3, self.lifetime, Lifetime::persistent);
    visit.record(4, self.connection);
    visit.records(5, self.instances, kBatchInstancesMax);
  }
};

// An operator's values for an instance. They win over those of its registrations.
struct Override {
  static constexpr RegistryRecordTag kTag = RegistryRecordTag::instance_override;
  RecordId id = 0;
  Name service;
  Instance instance;  // its health has no effect

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.number(1, self.id);
    visit.record(2, self.service);
    visit.record(3, self.instance);
  }
};

// The instances that a service takes. With `any` its first one decides.
enum class ServiceKind : std::uint8_t { any, ephemeral, persistent };

struct ServiceSettings {
  static constexpr RegistryRecordTag kTag = RegistryRecordTag::service_settings;
  RecordId id = 0;
  Name service;
  ServiceKind kind = ServiceKind::any;
  Real protect_threshold = {};  // if no greater share of the instances is healthy, all are listed as healthy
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
  std::string content = {};  // UTF-8, never empty
  std::string md5 = {};      // of the content, in hexadecimal
  std::string type = {};     // "yaml"; never checked against the content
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
// Computes the MD5. An empty type is "text".
Value make_value(Name name, std::string content, std::string_view type);

struct Author {
  std::string user = {};  // empty: an operator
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
  Value value;  // the created one, or else the one before the edit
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

// The instances of a service at one time, with their overrides. Immutable, so that other threads may read it.
struct InstanceList {
  Name service;
  std::vector<std::shared_ptr<const Instance>> instances = {};  // by address; each address once
  bool is_persistent = false;
  bool exists = false;  // it has instances or settings
  std::optional<ServiceSettings> settings = {};
  WallMillis time_ms = 0;  // greater than that of every list of this service with an earlier state, on any node
  // For the thread of the protocols only: the instances as they were written for clients, by filter.
  mutable std::map<std::string, std::shared_ptr<const std::string>> cached_json = {};
};

using ListPtr = std::shared_ptr<const InstanceList>;
using RegistrationPtr = std::shared_ptr<const Registration>;
using ValuePtr = std::shared_ptr<const Value>;
using HistoryPtr = std::shared_ptr<const HistoryEntry>;

// These return why a client's input is invalid.
MaybeError check_service_name(const Name& service);
MaybeError check_value_name(const Name& value);
MaybeError check(const Instance& instance);
MaybeError check(const ServiceSettings& settings);
MaybeError check(const Value& value);

}  // namespace warren::registry
