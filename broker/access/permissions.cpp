#include "broker/access/permissions.hpp"

#include <utility>

namespace warren::access {
namespace {

constexpr std::string_view kEverything = ".*";

}  // namespace

bool UserPermissions::is_allowed(const broker::Catalog& catalog, VhostId vhost, std::string_view user, Permission right,
                                 std::string_view name) {
  if (catalog_version_ != catalog.version()) update_rules(catalog, vhost, user);
  if (allows_all_) return true;
  return rules_ != nullptr && rule_allows((*rules_)[static_cast<std::size_t>(right)], name);
}

void UserPermissions::update_rules(const broker::Catalog& catalog, VhostId vhost, std::string_view user) {
  catalog_version_ = catalog.version();
  const broker::PermissionDefinition* permission = catalog.find_permission(vhost, user);
  allows_all_ = permission != nullptr && permission->configure == kEverything && permission->write == kEverything &&
                permission->read == kEverything;
  if (permission == nullptr || allows_all_) {
    rules_.reset();
    return;
  }
  if (rules_ == nullptr) rules_ = std::make_unique<std::array<Rule, kPermissions>>();
  const std::string* texts[kPermissions] = {&permission->configure, &permission->write, &permission->read};
  for (std::size_t i = 0; i < kPermissions; ++i)
    if (Rule& rule = (*rules_)[i]; rule.text != *texts[i]) rule = Rule{*texts[i], {}, false, {}, false};
}

bool UserPermissions::rule_allows(Rule& rule, std::string_view name) {
  if (rule.text == kEverything) return true;
  if (rule.text.empty()) return false;  // an empty regular expression would match every name
  if (!std::exchange(rule.is_parsed, true)) {
    if (Result<Regex, std::string> pattern = Regex::compile(rule.text)) rule.pattern = std::move(*pattern);
  } else if (rule.last_name == name) {
    return rule.last_result;
  }
  rule.last_name = name;
  return rule.last_result = rule.pattern && rule.pattern->matches(name);
}

}  // namespace warren::access
