#include "broker/catalog/tenants.hpp"

#include <algorithm>
#include <utility>

#include "base/hash.hpp"
#include "base/limits.hpp"
#include "broker/catalog/checks.hpp"
#include "broker/catalog/topic_permission_names.hpp"
#include "broker/queue/queue_types.hpp"

namespace warren::broker {
namespace {

// The text that RabbitMQ's command line tools show.
ClientError unknown_user(std::string_view name) {
  return {amqp::ReplyCode::not_found, "User '" + std::string(name) + "' does not exist",
          ClientError::Cause::unknown_user};
}

CheckError check_user(const UserDefinition& user) {
  using amqp::ReplyCode;
  if (user.name.size() > limits::kUserNameBytesMax)
    return ClientError{ReplyCode::precondition_failed,
                       "a user name can be at most " + std::to_string(limits::kUserNameBytesMax) + " bytes"};
  if (user.tags.size() > limits::kUserTagsMax)
    return ClientError{ReplyCode::precondition_failed,
                       "a user can have at most " + std::to_string(limits::kUserTagsMax) + " tags"};
  return {};
}

bool same(const PermissionDefinition& a, const PermissionDefinition& b) {
  return a.configure == b.configure && a.write == b.write && a.read == b.read;
}

bool same(const TopicPermissionDefinition& a, const TopicPermissionDefinition& b) {
  return a.write == b.write && a.read == b.read;
}

void clear_topic_permissions(VhostRecord& vhost, std::string_view user, std::vector<Change>& changes) {
  const auto found = vhost.topic_permissions.find(user);
  if (found == vhost.topic_permissions.end()) return;
  for (const auto& [exchange, permission] : found->second)
    changes.push_back(TopicPermissionCleared{vhost.definition.id, found->first, exchange});
  vhost.topic_permissions.erase(found);
}

}  // namespace

CheckError check_vhost_metadata(const VhostMetadata& wanted) {
  const bool short_tags = std::ranges::all_of(
      wanted.tags, [](const std::string& tag) { return tag.size() <= limits::kShortStringBytesMax; });
  if (!short_tags || wanted.tags.size() > limits::kVhostTagsMax)
    return precondition_failed("a virtual host can have at most " + std::to_string(limits::kVhostTagsMax) +
                               " tags of at most 255 bytes");
  if (wanted.description.size() > limits::kDescriptionBytesMax)
    return precondition_failed("a virtual host description can be at most " +
                               std::to_string(limits::kDescriptionBytesMax) + " bytes");
  if (wanted.default_queue_type.size() > limits::kShortStringBytesMax)
    return precondition_failed("a queue type name can be at most 255 bytes");
  if (!is_supported(default_type_of(wanted)))
    return precondition_failed("the default queue type '" + wanted.default_queue_type +
                               "' is not supported by this server; use 'classic', 'quorum', 'stream' or none");
  return {};
}

VhostRecord* Tenants::vhost(VhostId id) const {
  return vhosts_by_id_.find(hash_number(id.value), [&](const VhostRecord& held) { return held.definition.id == id; });
}

VhostRecord* Tenants::vhost(std::string_view name) const {
  const auto found = vhosts_.find(name);
  return found == vhosts_.end() ? nullptr : found->second.get();
}

const UserDefinition* Tenants::user(std::string_view name) const {
  const auto found = users_.find(name);
  return found == users_.end() ? nullptr : &found->second;
}

const PermissionDefinition* Tenants::permission(VhostId vhost, std::string_view user) const {
  const VhostRecord* record = this->vhost(vhost);
  if (record == nullptr) return nullptr;
  const auto found = record->permissions.find(user);
  return found == record->permissions.end() ? nullptr : &found->second;
}

const TopicPermissionDefinition* Tenants::topic_permission(VhostId vhost, std::string_view user,
                                                           std::string_view exchange) const {
  const VhostRecord* record = this->vhost(vhost);
  if (record == nullptr) return nullptr;
  const auto of_user = record->topic_permissions.find(user);
  if (of_user == record->topic_permissions.end()) return nullptr;
  const auto found = of_user->second.find(exchange);
  return found == of_user->second.end() ? nullptr : &found->second;
}

VhostRecord& Tenants::insert(VhostDefinition definition) {
  auto vhost = std::make_unique<VhostRecord>();
  vhost->definition = std::move(definition);
  VhostRecord& placed = *vhost;
  traced_vhosts_ += placed.definition.metadata.tracing ? 1 : 0;
  vhosts_by_id_.insert(hash_number(placed.definition.id.value), &placed);
  vhosts_.emplace(placed.definition.name, std::move(vhost));
  return placed;
}

void Tenants::insert(UserDefinition definition) { users_.emplace(definition.name, std::move(definition)); }

void Tenants::clear_permissions(VhostRecord& vhost, std::vector<Change>& changes) {
  for (const auto& [user, permission] : vhost.permissions)
    changes.push_back(PermissionCleared{vhost.definition.id, user});
  vhost.permissions.clear();
}

void Tenants::remove(VhostRecord& vhost, std::vector<Change>& changes) {
  traced_vhosts_ -= vhost.definition.metadata.tracing ? 1 : 0;
  const VhostId id = vhost.definition.id;
  clear_permissions(vhost, changes);
  while (!vhost.topic_permissions.empty())
    clear_topic_permissions(vhost, vhost.topic_permissions.begin()->first, changes);
  vhost.policies.for_each([&](const PolicyDefinition& policy) {
    changes.push_back(PolicyCleared{id, policy.kind, policy.name});
  });
  for (const auto& [key, parameter] : vhost.parameters)
    changes.push_back(ParameterCleared{id, parameter.component, parameter.name});
  vhosts_by_id_.erase(hash_number(id.value), vhost);
  const auto found = vhosts_.find(vhost.definition.name);
  changes.push_back(VhostDeleted{std::move(vhost.definition)});
  vhosts_.erase(found);
}

Tenants::ApplyResult Tenants::execute(const SetUserTags& command) {
  const UserDefinition* user = this->user(command.user);
  if (user == nullptr) return unknown_user(command.user);
  return put_user({user->name, user->password_hash, command.tags});
}

Tenants::ApplyResult Tenants::execute(const SetPassword& command) {
  const UserDefinition* user = this->user(command.user);
  if (user == nullptr) return unknown_user(command.user);
  return put_user({user->name, command.password_hash, user->tags});
}

Tenants::ApplyResult Tenants::put_user(UserDefinition wanted) {
  CatalogChanges applied;
  if (CheckError error = check_user(wanted)) return *error;
  const auto [held, added] = users_.try_emplace(wanted.name);
  const UserChanged put{wanted.name, added, added || held->second.password_hash != wanted.password_hash,
                        added || held->second.tags != wanted.tags};
  if (!put.password_changed && !put.tags_changed) return applied;
  wanted.limits = held->second.limits;
  wanted.ended_logins = held->second.ended_logins;
  held->second = std::move(wanted);
  applied.changes.push_back(put);
  return applied;
}

Tenants::ApplyResult Tenants::execute(const PutUser& command) {
  if (command.must_be_new && user(command.user.name) != nullptr)
    return precondition_failed("User \"" + command.user.name + "\" already exists");
  return put_user(command.user);
}

Tenants::ApplyResult Tenants::execute(const DeleteUser& command) {
  CatalogChanges applied;
  if (users_.erase(command.name) == 0) return applied;
  for (auto& [name, vhost] : vhosts_) {
    if (vhost->permissions.erase(command.name) != 0)
      applied.changes.push_back(PermissionCleared{vhost->definition.id, command.name});
    clear_topic_permissions(*vhost, command.name, applied.changes);
    // Otherwise its links would run again with the permissions of a later user of this name.
    for (auto& [key, parameter] : vhost->parameters)
      if (parameter.author == command.name && std::exchange(parameter.id, 0) != 0)
        applied.changes.push_back(ParameterSet{parameter.vhost, parameter.component, parameter.name});
  }
  applied.changes.push_back(UserDeleted{command.name});
  return applied;
}

Tenants::ApplyResult Tenants::execute(const SetPermission& command) {
  VhostRecord* vhost = this->vhost(command.vhost);
  if (vhost == nullptr) return unknown_vhost(command.vhost);
  if (this->user(command.user) == nullptr) return unknown_user(command.user);
  const PermissionDefinition wanted{vhost->definition.id, command.user, command.configure, command.write, command.read};
  const auto [held, added] = vhost->permissions.try_emplace(command.user, wanted);
  CatalogChanges applied;
  if (!added && same(held->second, wanted)) return applied;
  held->second = wanted;
  applied.changes.push_back(PermissionSet{wanted.vhost, wanted.user});
  return applied;
}

Tenants::ApplyResult Tenants::execute(const ClearPermission& command) {
  CatalogChanges applied;
  VhostRecord* vhost = this->vhost(command.vhost);
  if (vhost == nullptr) return unknown_vhost(command.vhost);
  if (this->user(command.user) == nullptr) return unknown_user(command.user);
  if (vhost->permissions.erase(command.user) == 0) return applied;
  applied.changes.push_back(PermissionCleared{vhost->definition.id, command.user});
  return applied;
}

Tenants::ApplyResult Tenants::execute(const SetTopicPermission& command) {
  if (CheckError error = check_name_lengths(command)) return *error;
  VhostRecord* vhost = this->vhost(command.vhost);
  if (vhost == nullptr) return unknown_vhost(command.vhost);
  if (this->user(command.user) == nullptr) return unknown_user(command.user);
  const TopicPermissionDefinition wanted{vhost->definition.id, command.user, command.exchange, command.write,
                                         command.read};
  const auto [held, added] = vhost->topic_permissions[command.user].try_emplace(command.exchange, wanted);
  CatalogChanges applied;
  if (!added && same(held->second, wanted)) return applied;
  held->second = wanted;
  applied.changes.push_back(TopicPermissionSet{wanted.vhost, wanted.user, wanted.exchange});
  return applied;
}

Tenants::ApplyResult Tenants::execute(const ClearTopicPermission& command) {
  CatalogChanges applied;
  VhostRecord* vhost = this->vhost(command.vhost);
  if (vhost == nullptr) return unknown_vhost(command.vhost);
  if (this->user(command.user) == nullptr) return unknown_user(command.user);
  if (command.exchange.empty()) {
    clear_topic_permissions(*vhost, command.user, applied.changes);
  } else if (const auto found = vhost->topic_permissions.find(command.user); found != vhost->topic_permissions.end()) {
    if (found->second.erase(command.exchange) != 0)
      applied.changes.push_back(TopicPermissionCleared{vhost->definition.id, command.user, command.exchange});
    if (found->second.empty()) vhost->topic_permissions.erase(found);
  }
  return applied;
}

Tenants::ApplyResult Tenants::execute(const SetVhostLimits& command) {
  CatalogChanges applied;
  VhostRecord* vhost = this->vhost(command.vhost);
  if (vhost == nullptr) return unknown_vhost(command.vhost);
  if (vhost->definition.limits == command.limits) return applied;
  vhost->definition.limits = command.limits;
  applied.changes.push_back(VhostLimitsChanged{vhost->definition.id});
  return applied;
}

Tenants::ApplyResult Tenants::execute(const SetVhostMetadata& command) {
  CatalogChanges applied;
  VhostRecord* vhost = this->vhost(command.vhost);
  if (vhost == nullptr) return unknown_vhost(command.vhost);
  if (CheckError error = check_vhost_metadata(command.metadata)) return *error;
  if (vhost->definition.metadata == command.metadata) return applied;
  traced_vhosts_ += command.metadata.tracing ? 1 : 0;
  traced_vhosts_ -= vhost->definition.metadata.tracing ? 1 : 0;
  vhost->definition.metadata = command.metadata;
  applied.changes.push_back(VhostMetadataChanged{vhost->definition.id});
  return applied;
}

Tenants::ApplyResult Tenants::execute(const EndLogin& command) {
  CatalogChanges applied;
  const auto found = users_.find(command.user);
  if (found == users_.end() || found->second.has_ended_login(command.end_s)) return applied;
  std::vector<std::uint64_t>& ended = found->second.ended_logins;
  ended.insert(std::ranges::upper_bound(ended, command.end_s), command.end_s);
  if (ended.size() > UserDefinition::kEndedLoginsMax) ended.erase(ended.begin());
  applied.changes.push_back(UserChanged{command.user});
  return applied;
}

Tenants::ApplyResult Tenants::execute(const SetUserLimits& command) {
  CatalogChanges applied;
  const auto found = users_.find(command.user);
  if (found == users_.end()) return unknown_user(command.user);
  if (found->second.limits == command.limits) return applied;
  found->second.limits = command.limits;
  applied.changes.push_back(UserLimitsChanged{command.user});
  return applied;
}

}  // namespace warren::broker
