#include "cluster/controller/status/client_totals.hpp"

#include <algorithm>

namespace warren::cluster {

using broker::session::ClientTotal;
using broker::session::ClientTotals;

void add_counts(ClientTotals& sum, const ClientTotals& more) {
  for (const ClientTotal& one : more) {
    const auto at = std::ranges::lower_bound(sum, one.key(), {}, &ClientTotal::key);
    if (at != sum.end() && at->key() == one.key()) {
      at->connections += one.connections;
      at->channels += one.channels;
    } else {
      sum.insert(at, one);
    }
  }
}

void subtract_counts(ClientTotals& sum, const ClientTotals& part) {
  for (const ClientTotal& one : part) {
    const auto at = std::ranges::lower_bound(sum, one.key(), {}, &ClientTotal::key);
    if (at == sum.end() || at->key() != one.key()) continue;
    at->connections -= std::min(at->connections, one.connections);
    at->channels -= std::min(at->channels, one.channels);
  }
}

}  // namespace warren::cluster
