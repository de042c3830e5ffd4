// The services with their registrations, overrides and settings.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "registry/store/record_writer.hpp"

namespace warren::registry {

// The connection of a registration, or else its address.
using Registrant = std::pair<Connection, Address>;

// The registrations of one address.
struct ListedAddress {
  std::map<RecordId, std::shared_ptr<const Instance>> registered;  // not empty
  std::shared_ptr<const Instance> listed;                          // the latest, with its override
};

// Exists while any of its parts does.
struct Service {
  std::optional<ServiceSettings> settings;
  std::map<Registrant, RegistrationPtr> registrations;  // all are persistent, or none is
  std::map<Address, Override> overrides;
  std::map<Address, ListedAddress> addresses;
  std::uint64_t list_bytes = 0;  // about the JSON of all registrations
  mutable ListPtr list;          // null: not built since the last change

  bool exists() const { return settings || !registrations.empty(); }
  ServiceKind kind() const;
};

class Services {
 public:
  // Clients take no message of more than 10 MiB.
  static constexpr std::uint64_t kListBytesMax = 8 << 20;

  // ---- commands; an error changes nothing ----

  MaybeError apply(Register command, RecordWriter& writer);
  MaybeError apply(const Deregister& command, RecordWriter& writer);
  MaybeError apply(const SetHealth& command, RecordWriter& writer);
  MaybeError apply(const EndConnection& command, RecordWriter& writer);
  MaybeError apply(SetOverride command, RecordWriter& writer);
  MaybeError apply(const ForgetOverride& command, RecordWriter& writer);
  MaybeError apply(SetService command, RecordWriter& writer);
  MaybeError apply(const DeleteService& command, RecordWriter& writer);
  void drop_vhost(const std::string& vhost, RecordWriter& writer);
  void renew_lists(RecordWriter& writer);

  // ---- stored records; none may replace another ----

  void insert(Registration registration, RecordWriter& writer);
  void insert(Override values, RecordWriter& writer);
  void insert(ServiceSettings settings, RecordWriter& writer);

  // ---- queries ----

  const std::map<Name, Service>& all() const { return services_; }
  // Never null. `time_ms`: of the store.
  ListPtr list(const Name& service, WallMillis time_ms) const;
  // The registration of this address that belongs to no connection, or null.
  const Registration* find(const Name& service, const Address& address) const;
  bool is_registered(const Name& service, const Address& address) const;
  // The registrations with beats, or the persistent ones.
  const std::map<RecordId, RegistrationPtr>& of_addresses(Lifetime lifetime) const {
    return lifetime == Lifetime::beats ? beating_ : persistent_;
  }
  const std::map<std::pair<Connection, RecordId>, RegistrationPtr>& of_connections() const { return connected_; }
  // The services that have overrides.
  const std::set<Name>& overridden() const { return overridden_; }
  std::uint64_t instance_count() const { return instance_count_; }

 private:
  void remove(RegistrationPtr registration, RecordWriter& writer);
  void deregister(const RegistrationPtr& registration, RecordWriter& writer);
  void remove_override(const Name& service, const Address& address, RecordWriter& writer);
  // Must follow every change of the service.
  void on_changed(const Name& service, RecordWriter& writer);

  std::map<Name, Service> services_;
  // Each registration is in one of these.
  std::map<std::pair<Connection, RecordId>, RegistrationPtr> connected_;
  std::map<RecordId, RegistrationPtr> beating_;
  std::map<RecordId, RegistrationPtr> persistent_;
  std::set<Name> overridden_;
  std::uint64_t instance_count_ = 0;  // in all registrations
};

}  // namespace warren::registry
