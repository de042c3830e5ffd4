// Users, vhosts, and what users may do in them.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/hash_index.hpp"
#include "base/ids.hpp"
#include "base/result.hpp"
#include "broker/catalog/policies/policy_list.hpp"
#include "broker/client_error.hpp"
#include "broker/definitions/commands.hpp"

namespace warren::broker {

// Runtime parameters, keyed by component and name.
using Parameters = std::map<std::pair<std::string, std::string>, ParameterDefinition>;
// Returns the parameter, or null if it does not exist. The component of a global parameter is empty.
const ParameterDefinition* find_parameter(const Parameters& parameters, std::string_view component,
                                          std::string_view name);

struct VhostRecord {
  VhostDefinition definition;
  std::map<std::string, PermissionDefinition, std::less<>> permissions;  // the permissions, by user name
  // The topic permissions, by user and exchange name.
  std::map<std::string, std::map<std::string, TopicPermissionDefinition, std::less<>>, std::less<>> topic_permissions;
  PolicyList policies;
  Parameters parameters = {};
};

// Stores users, vhosts and permissions. Permissions belong to existing users, and are deleted with them.
class Tenants {
 public:
  using ApplyResult = Result<CatalogChanges, ClientError>;

  // ---- lookups, which return null for an unknown object ----

  VhostRecord* vhost(VhostId id) const;
  VhostRecord* vhost(std::string_view name) const;
  const UserDefinition* user(std::string_view name) const;
  const PermissionDefinition* permission(VhostId vhost, std::string_view user) const;
  const TopicPermissionDefinition* topic_permission(VhostId vhost, std::string_view user,
                                                    std::string_view exchange) const;
  // Returns the vhost's runtime parameters, or the global ones if `vhost` is zero. Empty for an unknown vhost.
  const Parameters& parameters(VhostId vhost) const;
  bool empty() const { return vhosts_.empty() && users_.empty(); }
  std::size_t vhost_count() const { return vhosts_.size(); }
  // Whether VhostMetadata::tracing is set for any vhost.
  bool has_traced_vhost() const { return traced_vhosts_ != 0; }
  // Calls visit(VhostRecord&) for each vhost, in order of name.
  template <class Visit>
  void for_each_vhost(Visit&& visit) const {
    for (const auto& [name, vhost] : vhosts_) visit(*vhost);
  }
  template <class Visit>
  void for_each_user(Visit&& visit) const {
    for (const auto& [name, user] : users_) visit(user);
  }

  // ---- changes ----

  // Add a vhost or a user. Requires: the name is new.
  VhostRecord& insert(VhostDefinition definition);
  void insert(UserDefinition definition);
  // Adds a parameter. Requires: its vhost exists, unless the parameter is global.
  void insert(ParameterDefinition definition);
  static void clear_permissions(VhostRecord& vhost, std::vector<Change>& changes);
  // Removes a vhost. Requires: it contains no exchanges or queues.
  void remove(VhostRecord& vhost, std::vector<Change>& changes);

  ApplyResult execute(const PutUser& command);
  ApplyResult execute(const SetUserTags& command);
  ApplyResult execute(const SetPassword& command);
  ApplyResult execute(const DeleteUser& command);
  ApplyResult execute(const SetPermission& command);
  ApplyResult execute(const ClearPermission& command);
  ApplyResult execute(const SetTopicPermission& command);
  ApplyResult execute(const ClearTopicPermission& command);
  ApplyResult execute(const SetVhostLimits& command);
  ApplyResult execute(const SetVhostMetadata& command);
  ApplyResult execute(const SetUserLimits& command);
  ApplyResult execute(const EndLogin& command);
  ApplyResult execute(const SetParameter& command);
  ApplyResult execute(const ClearParameter& command);
  ApplyResult execute(const SetProgress& command);

 private:
  ApplyResult put_user(UserDefinition wanted);
  // Returns the vhost's parameters, or null if the vhost is unknown. An empty name selects the global parameters.
  Parameters* parameters_of(std::string_view vhost);

  std::map<std::string, std::unique_ptr<VhostRecord>, std::less<>> vhosts_;
  std::map<std::string, UserDefinition, std::less<>> users_;
  HashIndex<VhostRecord*> vhosts_by_id_;
  std::uint32_t traced_vhosts_ = 0;  // number of vhosts with tracing
  Parameters global_parameters_;
};

}  // namespace warren::broker
