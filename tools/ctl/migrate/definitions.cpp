#include "tools/ctl/migrate/definitions.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <vector>

#include "base/password.hpp"

namespace warren::ctl {
namespace {

constexpr std::string_view kGuest = "guest";

// In the order in which they depend on each other.
constexpr std::string_view kDefinitionLists[] = {
    "users",    "vhosts",    "permissions", "topic_permissions", "global_parameters", "parameters",
    "policies", "exchanges", "queues",      "bindings"};

template <class IsRemoved>
std::size_t remove_from(JsonMap& definitions, std::string_view list, const IsRemoved& is_removed) {
  JsonList kept;
  const JsonList& all = list_of(definitions, list);
  for (std::size_t index = 0; index < all.size(); ++index)
    if (!is_removed(fields_of(all[index]), index)) kept.push_back(all[index]);
  const std::size_t removed = all.size() - kept.size();
  if (removed != 0) definitions[list] = std::move(kept);
  return removed;
}

// Null unless the value is a policy, or a parameter with an operator policy.
JsonMap* keys_of_policy(JsonValue& value) {
  JsonMap* policy = value.if_object();
  if (policy != nullptr && text_of(*policy, "component") == "operator_policy") policy = (*policy)["value"].if_object();
  JsonValue* keys = policy == nullptr ? nullptr : policy->if_contains("definition");
  return keys == nullptr ? nullptr : keys->if_object();
}

}  // namespace

const JsonMap& fields_of(const JsonValue& value) {
  static const JsonMap kNone;
  return value.is_object() ? value.get_object() : kNone;
}

std::string identity_of(const JsonMap& definition) {
  std::string identity;
  for (const char* field :
       {"vhost", "name", "user", "exchange", "component", "source", "destination", "destination_type", "routing_key"})
    identity.append(text_of(definition, field)).push_back('\0');
  return definition.contains("source") ? identity + to_json(map_of(definition, "arguments")) : identity;
}

bool is_skipped_queue(const JsonMap& queue) {
  return flag_of(queue, "exclusive") || text_of(queue, "name").starts_with("amq.");
}

std::string_view declared_type(const JsonMap& queue) {
  for (const std::string_view type : {text_of(map_of(queue, "arguments"), "x-queue-type"), text_of(queue, "type")})
    if (type == "quorum" || type == "stream" || type == "classic") return type;
  return "classic";
}

bool is_default_user(const JsonMap& user) {
  return text_of(user, "name") == kGuest && password_matches(text_of(user, "password_hash"), kGuest);
}

JsonMap missing_definitions(const JsonMap& wanted, const JsonMap& present) {
  JsonMap missing;
  for (const std::string_view list : kDefinitionLists) {
    std::set<std::string> known;
    for (const JsonValue& one : list_of(present, list)) known.insert(identity_of(fields_of(one)));
    JsonList& absent = missing[list].emplace_array();
    for (const JsonValue& one : list_of(wanted, list))
      if (!known.contains(identity_of(fields_of(one))) && (list != "queues" || !is_skipped_queue(fields_of(one))))
        absent.push_back(one);
  }
  return missing;
}

void keep_vhost(JsonMap& definitions, std::string_view vhost) {
  const auto remove_unless = [&](std::string_view list, const auto& is_kept) {
    remove_from(definitions, list, [&](const JsonMap& one, std::size_t) { return !is_kept(one); });
  };
  for (const std::string_view list : kDefinitionLists)
    if (list != "users" && list != "global_parameters")
      remove_unless(list,
                    [&](const JsonMap& one) { return text_of(one, list == "vhosts" ? "name" : "vhost") == vhost; });
  std::set<std::string_view> users;
  for (const JsonValue& one : list_of(definitions, "permissions")) users.insert(text_of(fields_of(one), "user"));
  remove_unless("users", [&](const JsonMap& one) { return users.contains(text_of(one, "name")); });
  remove_unless("topic_permissions", [&](const JsonMap& one) { return users.contains(text_of(one, "user")); });
  const bool has_upstreams = std::ranges::any_of(list_of(definitions, "parameters"), [](const JsonValue& one) {
    return text_of(fields_of(one), "component") == "federation-upstream";
  });
  remove_unless("global_parameters",
                [&](const JsonMap& one) { return has_upstreams && text_of(one, "name") == "cluster_name"; });
}

bool remove_default_user(JsonMap& definitions) {
  if (remove_from(definitions, "users", [](const JsonMap& one, std::size_t) { return is_default_user(one); }) == 0)
    return false;
  for (const std::string_view list : {"permissions", "topic_permissions"})
    remove_from(definitions, list, [](const JsonMap& one, std::size_t) { return text_of(one, "user") == kGuest; });
  return true;
}

std::size_t remove_links(JsonMap& definitions) {
  return remove_from(definitions, "parameters", [](const JsonMap& one, std::size_t) {
    return text_of(one, "component") == "shovel" || text_of(one, "component") == "federation-upstream";
  });
}

void remove_link_objects(JsonMap& definitions) {
  std::set<std::string> removed;
  const auto key_of = [](std::string_view kind, const JsonMap& one, std::string_view field) {
    return fmt::format("{}{}{}{}{}", kind, '\0', text_of(one, "vhost"), '\0', text_of(one, field));
  };
  for (const std::string_view kind : {"queue", "exchange"})
    remove_from(definitions, std::string(kind) + 's', [&](const JsonMap& one, std::size_t) {
      const std::string purpose(text_of(map_of(one, "arguments"), "x-internal-purpose"));
      const bool is_internal = purpose == "federation" || purpose == "shovel";
      if (is_internal) removed.insert(key_of(kind, one, "name"));
      return is_internal;
    });
  remove_from(definitions, "bindings", [&](const JsonMap& one, std::size_t) {
    return removed.contains(key_of("exchange", one, "source")) ||
           removed.contains(key_of(text_of(one, "destination_type"), one, "destination"));
  });
}

void remove_own_policy_keys(JsonMap& definitions) {
  for (const std::string_view list : {"policies", "parameters"}) {
    JsonList kept;
    for (JsonValue one : list_of(definitions, list)) {
      JsonMap* keys = keys_of_policy(one);
      if (keys != nullptr)
        for (const std::string_view key : kOwnPolicyKeys) keys->erase(key);
      if (keys == nullptr || !keys->empty()) kept.push_back(std::move(one));
    }
    definitions[list] = std::move(kept);
  }
}

void remove_refused(JsonMap& definitions, const JsonList& refused) {
  std::set<std::pair<std::string_view, std::size_t>> places;
  for (const JsonValue& row : refused)
    places.emplace(text_of(fields_of(row), "list"), integer_of(fields_of(row), "index").value_or(0));
  for (const std::string_view list : kDefinitionLists)
    remove_from(definitions, list, [&](const JsonMap&, std::size_t index) { return places.contains({list, index}); });
}

JsonMap in_oldest_format(JsonMap definition) {
  if (!definition.contains("password_hash") || !definition["tags"].is_array()) return definition;
  std::vector<std::string> tags;
  for (const JsonValue& tag : list_of(definition, "tags")) tags.emplace_back(tag.get_string());
  definition["tags"] = fmt::to_string(fmt::join(tags, ","));
  return definition;
}

}  // namespace warren::ctl
