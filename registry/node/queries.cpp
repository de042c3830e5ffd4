#include "registry/node/queries.hpp"

#include <algorithm>
#include <iterator>

#include "base/work_budget.hpp"

namespace warren::registry {
namespace {

constexpr std::uint64_t kRecordUnits = 5;

// Counts an item, and returns whether it is on the page.
template <class Item>
bool is_on_page(Page<Item>& page, const PageRange& range) {
  return page.total++ >= range.skipped && page.items.size() < range.size;
}

bool matches(std::string_view pattern, std::string_view text, bool has_wildcards) {
  const std::size_t first = has_wildcards ? pattern.find('*') : pattern.npos;
  if (first == pattern.npos) return pattern.empty() || pattern == text;
  if (!text.starts_with(pattern.substr(0, first))) return false;
  text.remove_prefix(first);
  pattern.remove_prefix(first + 1);
  for (std::size_t star = pattern.find('*'); star != pattern.npos; star = pattern.find('*')) {
    const std::size_t found = text.find(pattern.substr(0, star));
    if (found == text.npos) return false;
    text.remove_prefix(found + star);
    pattern.remove_prefix(star + 1);
  }
  return text.ends_with(pattern);
}

bool has_vhost(const View& view, const std::string& user, const broker::VhostDefinition* vhost) {
  return vhost != nullptr && (user.empty() || view.catalog.find_permission(vhost->id, user) != nullptr);
}

MaybeError check_vhost(const View& view, const std::string& user, const std::string& vhost) {
  if (has_vhost(view, user, view.catalog.find_vhost(vhost))) return {};
  return Error{Status::forbidden, "the user has no permissions in this namespace's vhost, or the vhost does not exist"};
}

ServiceSummary summary_of(const Name& name, const Service& service) {
  ServiceSummary summary{name, 0, 0, service.kind() == ServiceKind::persistent};
  WorkBudget::spend_from_all(kRecordUnits * service.registrations.size());
  for (const auto& [registrant, registration] : service.registrations) {
    summary.instances += registration->instances.size();
    summary.healthy +=
        static_cast<std::size_t>(std::ranges::count(registration->instances, false, &Instance::is_unhealthy));
  }
  return summary;
}

}  // namespace

Outcome Queries::operator()(const GetValue& call) const {
  if (MaybeError error = access.check(user, Permission::read, Subject::config, call.name, view.catalog)) return *error;
  if (ValuePtr value = store.values().find(call.name)) return Answer(std::move(value));
  // Clients delete their copy of a value that is absent, and the majority may have it.
  if (!view.leader)
    return Error{Status::unavailable, "this node is cut off from its cluster, and does not have the config"};
  return Error{Status::not_found, "config data not exist"};
}

Outcome Queries::operator()(const GetHistory& call) const {
  if (MaybeError error = access.check(user, Permission::read, Subject::config, call.name, view.catalog)) return *error;
  Page<HistoryPtr> page;
  if (const auto* history = store.values().history_of(call.name))
    for (auto at = history->rbegin(); at != history->rend(); ++at)
      if ((call.id == 0 || call.id == at->first) && is_on_page(page, call.range)) page.items.push_back(at->second);
  if (call.id != 0 && page.items.empty()) return Error{Status::not_found, "the config has no such history entry"};
  return Answer(std::move(page));
}

Outcome Queries::operator()(const SearchValues& call) const {
  const Name& pattern = call.pattern;
  if (MaybeError error = check_vhost(view, user, pattern.vhost)) return *error;
  if (pattern.group.size() + pattern.name.size() > 512)
    return Error{Status::invalid, "the pattern is too long (limit: 512 bytes)"};
  Page<ValuePtr> page;
  const auto& all = store.values().all();
  WorkBudget::spend_from_all(kRecordUnits * all.size());
  for (auto at = all.lower_bound({pattern.vhost, {}, {}}); at != all.end() && at->first.vhost == pattern.vhost; ++at) {
    const Name& name = at->first;
    if (matches(pattern.group, name.group, call.has_wildcards) &&
        matches(pattern.name, name.name, call.has_wildcards) &&
        access.may(user, Permission::read, Subject::config, name, view.catalog) && is_on_page(page, call.range))
      page.items.push_back(at->second);
  }
  return Answer(std::move(page));
}

Outcome Queries::operator()(const ListServices& call) const {
  if (MaybeError error = check_vhost(view, user, call.vhost)) return *error;
  Page<ServiceSummary> page;
  const auto is_listed = [&](const Name& name) {
    return access.may(user, Permission::read, Subject::service, name, view.catalog) && is_on_page(page, call.range);
  };
  const auto is_wanted = [&](const Name& name) {
    return name.vhost == call.vhost && (call.group.empty() || name.group == call.group);
  };
  const auto& all = store.services().all();
  for (auto at = all.lower_bound({call.vhost, call.group, {}}); at != all.end() && is_wanted(at->first); ++at)
    if (at->second.exists() && is_listed(at->first)) page.items.push_back(summary_of(at->first, at->second));
  if (const Name own = broker_service(); is_wanted(own) && is_listed(own)) {
    const std::size_t nodes = view.broker_instances().size();
    page.items.push_back({own, nodes, nodes});
  }
  return Answer(std::move(page));
}

Outcome Queries::operator()(const ListNamespaces&) const {
  WorkBudget::spend_from_all(kRecordUnits * view.catalog.vhost_count());
  Page<Namespace> page;
  view.catalog.for_each_vhost([&](const broker::VhostDefinition& vhost) {
    if (has_vhost(view, user, &vhost) && is_on_page(page, {}))
      page.items.push_back({vhost.name, store.usage_of({vhost.name, {}, {}}).values, vhost.metadata.description});
  });
  return Answer(std::move(page));
}

}  // namespace warren::registry
