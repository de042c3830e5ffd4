#include "tests/sim/cluster/overload/overload_work.hpp"

#include <algorithm>

#include "manage/replication/verify_result.hpp"
#include "tests/sim/cluster/world.hpp"
#include "tests/sim/world/shrink.hpp"

namespace warren::sim::multi_node {

OverloadWork::OverloadWork(World& world, std::uint64_t seed)
    : Script(world, seed), kind_(static_cast<Kind>(rng_.below(kKinds))) {
  for (const auto& member : world.members_) member->identity.kind = broker::NodeKind::disc;
  if (rng_.one_in(is_pair() ? 2 : 3)) node(failing_node()).identity.kind = broker::NodeKind::ram;

  StoragePlan& plan = world.storage_plan_;
  if (kind_ == Kind::paused_node || rng_.one_in(2)) shrink(plan.ceilings, rng_);
  // The scenarios rely on these two: a stuck target's dead letters fit, and a flood exceeds the credit.
  plan.ceilings.dead_record_bytes = shard::Thresholds().dead_record_bytes;
  // A job fails if its batch of up to 1 MiB floods the destination's node, which no real watermark allows.
  if (kind_ == Kind::message_job)
    plan.ceilings.window_bytes = std::max<std::int64_t>(plan.ceilings.window_bytes, 128 << 10);
  if (kind_ == Kind::long_replay || (kind_ == Kind::stuck_target && rng_.one_in(2)))
    plan.ceilings.route_units = 10 << rng_.below(4);
  if (kind_ == Kind::paused_node) {
    plan.ceilings.window_bytes = 2048 << rng_.below(3);
    plan.ceilings.own_credit_bytes = std::min<std::int64_t>(plan.ceilings.own_credit_bytes, 2048);
  }
  if (kind_ != Kind::full_disk && kind_ != Kind::deleted_source && rng_.one_in(2)) return;
  plan.ceilings.ready_bytes = 1000 + rng_.below(8000);
  plan.ceilings.unacked_bytes = 1000 + rng_.below(8000);
  plan.node.chunk_bytes = 500 + rng_.below(4000);
  plan.node.direct_body_bytes = broker::Message::kLargeBytes;
}

void OverloadWork::run() {
  if (!form_cluster()) return;
  query_repeatedly();
  switch (kind_) {
    case Kind::stuck_target: return run_stuck_target();
    case Kind::full_disk: return run_full_disk();
    case Kind::paused_node: return run_paused_node();
    case Kind::memory_alarm: return run_memory_alarm();
    case Kind::message_job: return run_message_job();
    case Kind::backup: return run_backup();
    case Kind::long_replay: return run_long_replay();
    case Kind::deleted_source: return run_deleted_source();
  }
}

// The first node is never frozen, so only overload could delay its answers.
void OverloadWork::query_repeatedly() {
  const Micros now = world_.sim_.now;
  world_.schedule(1 + world_.random(400 * kMilli), 0, Timer{[this] { query_repeatedly(); }});
  if (!node(0).up()) return queries_.forget_open();
  if (queries_.oldest_open() < now - kSetUpWithin)
    return world_.sim_.fail("an overloaded node answers operators", "a query has no result");
  Member& asked = node(rng_.one_in(2) ? 0 : any_node());
  if (!asked.up() || asked.frozen(now)) return;
  const std::uint64_t id = ++world_.requests_;
  if (asked.index == 0) queries_.expect_results(id, asked.shards, now);
  world_.feed_all_shards(asked, shard::RunQuery{id, random_query(asked.shard->catalog(), rng_)});
}

void OverloadWork::on_query_results(std::span<const shard::QueryResult> results) {
  for (const shard::QueryResult& result : results) {
    queries_.on_result(result.query_id);
    const auto verified =
        result.query_id == verification_id_ ? manage::decode_verify_result(result.rows) : std::nullopt;
    if (!verified) continue;
    verification_id_ = 0;
    const auto count = [&](manage::VerifyState state) {
      return static_cast<std::size_t>(std::ranges::count(verified->mirrors, state, &manage::VerifiedMirror::state));
    };
    const std::size_t different = count(manage::VerifyState::differs);
    if (different != damaged_replicas_ || different + count(manage::VerifyState::same) != verified->mirrors.size())
      world_.sim_.fail("verify_queue finds exactly the damaged replicas", "{} are damaged, and {} are reported",
                       damaged_replicas_, different);
  }
}

MemberIndex OverloadWork::failing_node() const { return world_.members_.size() - 1; }

MemberIndex OverloadWork::healthy_node() { return rng_.below(failing_node()); }

}  // namespace warren::sim::multi_node
