#include "broker/session/client_counts.hpp"

#include <algorithm>
#include <vector>

namespace warren::broker {
namespace {

// Removes the entries for which is_deleted(id, value) is true, once there are `limit`, and sets the next limit. So the
// map has at most about twice as many entries as there are objects.
template <class Key, class Value, class IsDeleted>
void clean_up(FlatMap<Key, Value>& map, std::size_t& limit, std::size_t limit_min, const IsDeleted& is_deleted) {
  if (map.size() < limit) return;
  std::vector<Key> deleted;
  map.for_each([&](Key id, Value& value) {
    if (is_deleted(id, value)) deleted.push_back(id);
  });
  for (const Key id : deleted) map.erase(id);
  limit = std::max(limit_min, map.size() * 2);
}

}  // namespace

void ClientCounts::add(const SocketCounts& more, VhostTraffic* vhost) {
  sockets_.enter(interval_, {});
  sockets_.now += more;
  if (vhost == nullptr) return;
  vhost->sockets.enter(interval_, {});
  vhost->sockets.now += more;
}

std::shared_ptr<VhostTraffic> ClientCounts::vhost(VhostId id, const Catalog& catalog) {
  if (const auto* found = vhosts_.find(id)) return *found;
  clean_up(vhosts_, vhosts_cleanup_, kFirstCleanup, [&](VhostId other, const std::shared_ptr<VhostTraffic>& traffic) {
    if (catalog.vhost(other) != nullptr || traffic.use_count() != 1) return false;
    deleted_ += traffic->messages.now;
    return true;
  });
  return *vhosts_.insert(id, std::make_shared<VhostTraffic>(interval_)).first;
}

Tracked<MessageCounts>& ClientCounts::exchange(ExchangeId id, const Catalog& catalog) {
  if (const auto* found = exchanges_.find(id)) return **found;
  clean_up(exchanges_, exchanges_cleanup_, kFirstCleanup,
           [&](ExchangeId other, const auto&) { return catalog.exchange(other) == nullptr; });
  return **exchanges_.insert(id, std::make_unique<Tracked<MessageCounts>>(interval_)).first;
}

std::vector<MessageCounts> ClientCounts::messages(const SampleTimes& times) const {
  std::vector<MessageCounts> sum(1 + times.count, deleted_);
  vhosts_.for_each([&](VhostId, const std::shared_ptr<VhostTraffic>& traffic) {
    add_values(sum, values_at(&traffic->messages, times));
  });
  return sum;
}

const VhostTraffic* ClientCounts::find(VhostId id) const {
  const auto* found = vhosts_.find(id);
  return found == nullptr ? nullptr : found->get();
}

const Tracked<MessageCounts>* ClientCounts::find(ExchangeId id) const {
  const auto* found = exchanges_.find(id);
  return found == nullptr ? nullptr : found->get();
}

}  // namespace warren::broker
