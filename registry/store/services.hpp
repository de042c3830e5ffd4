// The services with their registrations, overrides and settings.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "registry/store/record_writer.hpp"

namespace warren::registry {

// Identifies a registration within its service: by its connection or, if it has none, by its address.
using Registrant = std::pair<Connection, Address>;

// The registrations of one address.
struct ListedAddress {
  // The instances registered at this address, by registration id; never empty.
  std::map<RecordId, std::shared_ptr<const Instance>> registered;
  std::shared_ptr<const Instance> listed;  // the most recently registered instance, with its override applied
};

// The stored state of one service. It exists as long as it contains settings, registrations or overrides.
struct Service {
  std::optional<ServiceSettings> settings;
  // The service's registrations. Either all are persistent, or none is.
  std::map<Registrant, RegistrationPtr> registrations;
  std::map<Address, Override> overrides;
  std::map<Address, ListedAddress> addresses;
  std::uint64_t list_bytes = 0;  // approximate JSON size of all registrations
  mutable ListPtr list;          // the cached instance list; null if not built since the last change

  bool exists() const { return settings || !registrations.empty(); }
  ServiceKind kind() const;
};

class Services {
 public:
  // The size limit of one service's instance list, because clients reject messages above 10 MiB.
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

  // ---- loading stored records; a record must not replace an existing one ----

  void insert(Registration registration, RecordWriter& writer);
  void insert(Override values, RecordWriter& writer);
  void insert(ServiceSettings settings, RecordWriter& writer);

  // ---- queries ----

  const std::map<Name, Service>& all() const { return services_; }
  // Returns the service's instance list, never null. `time_ms`: the store's current time.
  ListPtr list(const Name& service, WallMillis time_ms) const;
  // Returns the connectionless registration of this address, or null.
  const Registration* find(const Name& service, const Address& address) const;
  bool is_registered(const Name& service, const Address& address) const;
  // Returns the registrations with this lifetime, which is `beats` or `persistent`.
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
  // Marks the service as changed, drops its cached list, and erases it if it is empty. Must be called after every
  // change of the service.
  void on_changed(const Name& service, RecordWriter& writer);

  std::map<Name, Service> services_;
  // Each registration is in exactly one of these three maps.
  std::map<std::pair<Connection, RecordId>, RegistrationPtr> connected_;
  std::map<RecordId, RegistrationPtr> beating_;
  std::map<RecordId, RegistrationPtr> persistent_;
  std::set<Name> overridden_;
  std::uint64_t instance_count_ = 0;  // the number of instances in all registrations
};

}  // namespace warren::registry
