#include "tests/sim/cluster/registry/change_checks.hpp"
#include "shard/control/registry_host.hpp"

#include <algorithm>
#include <utility>

namespace warren::sim::multi_node {

std::string RegistryKey::content_in(const registry::InstanceList& list) const {
  for (const auto& instance : list.instances)
    if (instance->address.port == port) return instance->metadata.front().value;
  return {};
}

std::size_t ChangeChecks::on_sent(const RegistryKey& key, std::string content, std::string expected_md5,
                                  const Member& to) {
  sim_.log("{} is asked to set {}:{} to '{}' {}", to.identity.name, key.name.name, key.port, content, expected_md5);
  changes_.push_back({key, std::move(content), std::move(expected_md5), ++events_, to.controller()->generation().id});
  return changes_.size() - 1;
}

void ChangeChecks::on_response(std::size_t number, const registry::Outcome& outcome, const Member& by) {
  Change& change = changes_[number];
  sim_.log("{} responds to {}:{} '{}': {}", by.identity.name, change.key.name.name, change.key.port, change.content,
           outcome ? "done" : outcome.error().text);
  if (!outcome) {
    change.is_refused = outcome.error().status != registry::Status::unavailable;
    ++cluster_.counts[change.is_refused ? "registry: changes refused" : "registry: changes without result"];
    return;
  }
  ++cluster_.counts["registry: changes acknowledged"];
  change.acknowledged_at = ++events_;
  change.acknowledged_in = by.controller()->generation().id;
}

bool ChangeChecks::may_follow(const Change& change, const std::string& content) const {
  return std::ranges::any_of(changes_, [&](const Change& other) {
    return other.content == content && other.key == change.key && !other.is_refused &&
           other.acknowledged_at > change.sent_at;
  });
}

void ChangeChecks::check_read(std::size_t number, const std::string& content, const Member& by) {
  const Change& change = changes_[number];
  if (change.sent_in != by.controller()->generation().id || may_follow(change, content)) return;
  sim_.fail("a client reads its own write", "{} has '{}' for {}:{} after '{}'", by.identity.name, content,
            change.key.name.name, change.key.port, change.content);
}

void ChangeChecks::check_end(const Member& leader) {
  const registry::RegistryStore& store = leader.shard->registry()->store();
  std::map<std::string, const Change*> winners;  // by the MD5 that they expected
  for (const Change& change : changes_) {
    if (change.acknowledged_at == kOpen) continue;
    if (cluster_.is_abandoned(change.sent_in, leader) || cluster_.is_abandoned(change.acknowledged_in, leader)) {
      ++cluster_.counts["registry: changes abandoned"];
      continue;
    }
    if (!change.expected_md5.empty() && !winners.emplace(change.expected_md5, &change).second)
      return sim_.fail("one compare-and-set wins", "'{}' and '{}' have replaced the same value",
                       winners[change.expected_md5]->content, change.content);
    const RegistryKey& key = change.key;
    const registry::ValuePtr value = store.values().find(key.name);
    const std::string content = key.port != 0 ? key.content_in(*store.list(key.name)) : value ? value->content : "";
    if (!may_follow(change, content))
      return sim_.fail("an acknowledged change is not lost", "{}:{} is '{}' after '{}'", key.name.name, key.port,
                       content, change.content);
  }
}

}  // namespace warren::sim::multi_node
