#include "broker/access/topic_permissions.hpp"

#include <algorithm>
#include <utility>

namespace warren::access {
namespace {

constexpr std::string_view kEveryTopic = ".*";

}  // namespace

bool restricts_topics(const broker::Catalog& catalog, VhostId vhost, std::string_view user, std::string_view exchange,
                      Permission permission) {
  const broker::TopicPermissionDefinition* found = catalog.tenants().topic_permission(vhost, user, exchange);
  if (found == nullptr) return false;
  std::string_view pattern = permission == Permission::write ? found->write : found->read;
  if (pattern.starts_with('^')) pattern.remove_prefix(1);
  if (pattern.ends_with('$')) pattern.remove_suffix(1);
  return pattern != kEveryTopic;
}

void append_quoted(std::string& pattern, std::string_view text) {
  constexpr std::string_view kSpecial = R"(\^$.|?*+()[]{}-)";
  for (const char c : text) {
    if (kSpecial.find(c) != std::string_view::npos) pattern += '\\';
    pattern += c;
  }
}

std::string expand_variables(std::string_view pattern, std::string_view user, std::string_view vhost) {
  constexpr std::string_view kUser = "{username}";
  constexpr std::string_view kVhost = "{vhost}";
  std::string text;
  while (!pattern.empty()) {
    const bool is_user = pattern.starts_with(kUser);
    if (is_user || pattern.starts_with(kVhost)) {
      append_quoted(text, is_user ? user : vhost);
      pattern.remove_prefix((is_user ? kUser : kVhost).size());
    } else {
      text += pattern.front();
      pattern.remove_prefix(1);
    }
  }
  return text;
}

bool TopicPermissions::is_allowed(const broker::Catalog& catalog, std::string_view user, const Access& access) {
  const std::string_view key = access.routing_key;
  const broker::TopicPermissionDefinition* permission =
      catalog.tenants().topic_permission(access.vhost_id, user, access.name);
  if (permission == nullptr) return true;
  const std::string& text = access.permission == Permission::write ? permission->write : permission->read;
  if (text == kEveryTopic) return true;
  if (text.empty()) return key.empty();
  const Rule& found = find_or_add_rule(expand_variables(text, user, access.vhost));
  return found.pattern && found.pattern->matches(key);
}

const TopicPermissions::Rule& TopicPermissions::find_or_add_rule(std::string text) {
  const auto found = std::ranges::find(rules_, text, &Rule::text);
  if (found != rules_.end()) {
    std::rotate(found, found + 1, rules_.end());
    return rules_.back();
  }
  if (rules_.size() == kRulesMax) rules_.erase(rules_.begin());
  Rule& added = rules_.emplace_back();
  if (Result<Regex, std::string> pattern = Regex::compile(text)) added.pattern = std::move(*pattern);
  added.text = std::move(text);
  return added;
}

}  // namespace warren::access
