#include "tests/sim/cluster/retries/retry_work.hpp"

#include <algorithm>
#include <utility>

#include "tests/sim/cluster/world.hpp"

namespace warren::sim::multi_node {
namespace {

constexpr const char* kLosesNoKeyedMessage = "deduplication never loses a message";
constexpr Micros kRetryFaultMax = 2500 * kMilli;
constexpr Micros kRetriesEndWithin = 90 * kSecond;
constexpr std::int64_t kShortWindow_ms = 300;
constexpr std::int64_t kEndlessWindow_ms = 10'000'000;

}  // namespace

RetryWork::Flow::Flow(SimContext& sim, std::string queue, Rng& rng, bool uses_message_id)
    : ledger(sim, std::move(queue)),
      publisher(sim, ledger, rng.next(), uses_message_id),
      consumer(sim, ledger, rng.next(), uses_message_id) {}

RetryWork::RetryWork(World& world, std::uint64_t seed)
    : Script(world, seed), has_power_losses_(rng_.one_in(2)), is_short_of_memory_(rng_.one_in(6)) {
  for (const auto& member : world.members_) member->identity.kind = broker::NodeKind::disc;
  if (rng_.one_in(3)) world.members_.back()->identity.kind = broker::NodeKind::ram;
  world.plan_paging();
  // Slow disks and links leave more publishes unconfirmed at each fault.
  world.storage_plan_.disk.latency_max = 1 + world.random(40 * kMilli);
  world.network_.set_delays(1 + world.random(20 * kMilli), 0);
  if (is_short_of_memory_) world.storage_plan_.ceilings.key_bytes = rng_.below(2000);
}

void RetryWork::run() {
  SimContext& sim = world_.sim_;
  if (!form_cluster()) return;
  mirror_queues("mirrored");
  for (std::uint64_t left = 1 + rng_.below(2); left > 0 && !sim.failed(); --left) add_flow();
  if (!converge()) return;
  for (std::size_t client = 0; client < world_.connections_.size(); ++client) world_.schedule(0, 0, ClientTurn{client});
  for (std::uint64_t left = 3 + rng_.below(8); left > 0 && !sim.failed(); --left) {
    world_.run_until(sim.now + world_.random(rng_.one_in(3) ? 300 * kMilli : kRetryFaultMax));
    cause_fault();
  }
  world_.run_until(sim.now + kRetryFaultMax);
  if (sim.failed()) return;
  for (Flow& flow : flows_) flow.publisher.set_role(RetryClient::Role::finisher);
  world_.heal();
  // A ram node that loses power can take the majority with it. A forced recovery promises nothing about keys.
  if (!world_.converge_or_recover() || world_.checks_.counts.contains("majority lost for good")) return;
  for (Flow& flow : flows_)
    if (!sim.failed()) finish(flow);
}

void RetryWork::add_flow() {
  constexpr std::string_view kKinds[] = {"classic", "mirrored", "quorum"};
  const std::string_view kind = kKinds[rng_.below(std::size(kKinds))];
  const bool uses_message_id = rng_.one_in(3);
  const bool is_consumed = rng_.one_in(2);
  Flow& flow = flows_.emplace_back(world_.sim_, fmt::format("{}{}", kind, flows_.size()), rng_, uses_message_id);
  amqp::Table arguments;
  if (uses_message_id) arguments.set("x-deduplication-property", "message-id");
  if (is_consumed && rng_.one_in(3)) {
    arguments.set("x-max-length", static_cast<std::int64_t>(1 + rng_.below(4)));
    arguments.set("x-overflow", "reject-publish");
  }
  RetryLedger::Promises& promises = flow.ledger.promises() = choose_window(arguments, is_consumed);
  // The exceptions of docs/guides/deduplication.md. The store may have a message whose WAL record a power loss has
  // taken, and a node that continues alone forgets the keys of the messages that its partner may lack.
  const bool is_paged = world_.storage_plan_.node.segments_kept == 1;
  const bool may_split = is_pair() && kind != "classic";
  promises.is_exactly_once &= !is_short_of_memory_ && !may_split && !(is_paged && has_power_losses_);
  promises.may_await_claims = kind == "quorum";
  promises.remembers_confirmed &= !is_short_of_memory_ && !may_split;
  world_.sim_.log("{} is declared with {}", flow.ledger.queue(), amqp::print(arguments));
  declare(flow.ledger.queue(), any_node(), std::move(arguments),
          kind == "quorum" ? broker::QueueType::quorum : broker::QueueType::classic);
  flow.publisher.set_role(RetryClient::Role::publisher);
  if (is_consumed) flow.consumer.set_role(RetryClient::Role::consumer);
  world_.connections_.insert(world_.connections_.end(), {&flow.publisher, &flow.consumer});
}

// A consumer may receive a message before it is safe, and a failure may then discard it together with its key.
RetryLedger::Promises RetryWork::choose_window(amqp::Table& arguments, bool is_consumed) {
  const std::uint64_t dice = rng_.below(10);
  if (dice == 0) return {};
  arguments.set("x-message-deduplication", true);
  if (dice <= 2) return {.remembers_confirmed = !is_consumed, .is_exactly_once = !is_consumed, .has_window = false};
  if (dice == 3) {
    arguments.set("x-cache-size", static_cast<std::int64_t>(1 + rng_.below(20)));
    return {};
  }
  arguments.set("x-cache-ttl", dice == 4 ? kShortWindow_ms : kEndlessWindow_ms);
  // A replica counts the age of a key from when it has received it.
  if (dice == 4) return {.reuse_after = kShortWindow_ms * kMilli + 2 * kRetryFaultMax};
  return {.remembers_confirmed = true, .is_exactly_once = !is_consumed};
}

// A node that begins a generation forgets the keys of the messages that other nodes may lack.
void RetryWork::observe(const Member& member) {
  const broker::Catalog& catalog = member.shard->catalog();
  const broker::VhostDefinition* vhost = catalog.find_vhost("/");
  if (vhost == nullptr || catalog.counters().generations.ids.empty()) return;
  for (Flow& flow : flows_) {
    const broker::QueueDefinition* queue = catalog.find_queue(vhost->id, flow.ledger.queue());
    if (queue != nullptr && queue->history->last_split_epoch)
      flow.ledger.promises().remembers_confirmed = flow.ledger.promises().is_exactly_once = false;
  }
}

void RetryWork::crash(Member& member) {
  const CrashKind kind = has_power_losses_ ? world_.random_kind_of_crash() : CrashKind::process;
  world_.crash(member, kind, world_.random(kRetryFaultMax));
}

// Most faults strike the owner of a queue.
void RetryWork::cause_fault() {
  Member* at = world_.any_up();
  if (at == nullptr) return;
  const broker::Catalog& catalog = at->shard->catalog();
  const broker::VhostDefinition* vhost = catalog.find_vhost("/");
  RetryLedger& ledger = flows_[rng_.below(flows_.size())].ledger;
  const broker::QueueDefinition* queue = vhost == nullptr ? nullptr : catalog.find_queue(vhost->id, ledger.queue());
  Member* owner = queue == nullptr ? nullptr : world_.running(queue->owner);
  Member& victim = owner == nullptr || rng_.one_in(3) ? *at : *owner;
  switch (rng_.below(12)) {
    case 0: return world_.freeze(victim, world_.random(kRetryFaultMax));
    case 1: return victim.leaving ? void() : world_.stop(victim);
    case 2:
    case 5:
    case 6:
      // The victim accepts messages that one or both of the other replicas lack.
      for (MemberIndex step = 1, last = 1 + rng_.below(world_.members_.size() - 1); step <= last; ++step)
        world_.network_.cut_both(victim.index, (victim.index + step) % world_.members_.size());
      world_.schedule(world_.random(kRetryFaultMax), 0, HealNetwork{});
      world_.run_until(world_.sim_.now + world_.random(500 * kMilli));
      return crash(victim);
    case 3:
      for (const auto& member : world_.members_) crash(*member);
      return;
    case 4:
      if (queue == nullptr || at->frozen(world_.sim_.now)) return;
      // A move replicates the queue, so the exception for pairs applies from here on.
      if (is_pair()) ledger.promises().remembers_confirmed = ledger.promises().is_exactly_once = false;
      ledger.promises().may_await_claims |= !queue->mirrors.empty();  // it may be converted
      return disturb_queue(*at, *queue);
    default: return crash(victim);
  }
}

void RetryWork::disturb_queue(Member& at, const broker::QueueDefinition& queue) {
  broker::Command command = move_owner(queue, node(any_node()).identity.self);
  if (!queue.mirrors.empty() && rng_.one_in(2))
    command = broker::ConvertQueue{queue.ref.id,
                                   queue.has_members() ? broker::QueueType::classic : broker::QueueType::quorum};
  world_.sim_.log("{} is asked to move or convert {}", at.identity.name, queue.name);
  world_.feed(at, shard::AdminProposal{++world_.requests_, "operator", std::move(command)});
}

// A restart may have lost any transient message, so each one is sent again. If its key has survived it, it is missing.
void RetryWork::finish(Flow& flow) {
  RetryLedger& ledger = flow.ledger;
  const auto is_confirmed = [&] { return flow.publisher.is_confirmed(); };
  if (!expect("every retry is confirmed", kRetriesEndWithin, is_confirmed, "a publisher lacks confirms")) return;
  ledger.end_faults();
  for (std::size_t message = 0; message < ledger.messages(); ++message)
    if (!ledger.is_confirmed_persistent(message) || (ledger.promises().remembers_confirmed && rng_.one_in(2)))
      flow.publisher.resend(message, ledger.is_confirmed_persistent(message) || rng_.one_in(2));
  if (!expect("every retry is confirmed", kRetriesEndWithin, is_confirmed, "a publisher lacks confirms")) return;
  // A merge never drops a message, so it may add an original whose retry the queue has accepted meanwhile.
  if (world_.losses_.has_merged_late(ledger.queue())) ledger.promises().is_exactly_once = false;
  flow.consumer.set_role(RetryClient::Role::consumer);
  if (!world_.wait_for(kRetriesEndWithin, [&] { return !ledger.find_missing(); }) && !world_.sim_.failed())
    world_.sim_.fail(kLosesNoKeyedMessage, "message {} of {} has not arrived", *ledger.find_missing(), ledger.queue());
  // Duplicates may still follow the last message.
  world_.run_until(world_.sim_.now + 2 * kSecond);
  world_.checks_.counts["messages with keys"] += static_cast<long>(ledger.messages());
}

bool RetryWork::is_pair() const { return world_.members_.size() == 2; }

}  // namespace warren::sim::multi_node
