#include "shard/queues/discarded_generation.hpp"

#include "base/mutants.hpp"

namespace warren::shard {
namespace {

// The new log counts as complete after this time.
constexpr Instant kNewLogTimeout_ms = 10'000;

}  // namespace

void DiscardedGeneration::on_catalog_replaced(const broker::CatalogCounters& former, Epoch last,
                                              const broker::CatalogCounters& present, const QueueHost& host,
                                              Instant now) {
  const broker::GenerationHistory& generations = present.generations;
  if (generations.ids == former.generations.ids) return;
  // A generation that continues the former log has its entries up to the forced recovery, and no later ones: the
  // recovering node may have been behind.
  const bool continues =
      !former.generations.has_own_generation() || generations.contains(former.generations.ids.back());
  if (continues && !generations.has_own_generation()) return;
  former_ = former;
  if (continues) former_->generations = {generations.ids, generations.floor, QueueId(~std::uint64_t{0})};
  last_epoch_ = last;
  queues_ = {};
  host.for_each([&](QueueId id) {
    if (host.has(id)) queues_.insert(id, {host.queue(id).messages().meta().next_position});
  });
  deadline_ms_ = now + kNewLogTimeout_ms;
}

broker::PositionSet DiscardedGeneration::collect(const QueueOwnership& ownership, const QueueHost& host, bool all) {
  if (!is_pending() || !host.has(ownership.queue.id) || mutant("drop_divergent_messages")) return {};
  const DivergentQueue* known = queues_.find(ownership.queue.id);
  if (known == nullptr) return {};
  DivergentReplay::DivergentMessages divergent =
      find_divergent(host.queue(ownership.queue.id).messages(), *former_, known->end, all);
  if (known->was_owner) divergent.mark_all_redelivered();
  divergent.vhost = ownership.vhost;
  divergent.queue = ownership.name;
  broker::PositionSet positions = divergent.positions();
  replay_.add(std::move(divergent));
  return positions;
}

}  // namespace warren::shard
