#include "tests/sim/cluster/everyday/everyday_work.hpp"

#include <algorithm>
#include <utility>

#include "tests/sim/cluster/world.hpp"

namespace warren::sim::multi_node {
namespace {

constexpr const char* kFailsOver = "a mirrored queue serves while one node is absent";
constexpr const char* kResumes = "every publish is confirmed when the absent nodes are back";
constexpr const char* kLosesNoMessage = "an everyday event loses no message";

constexpr Micros kAbsentFor = 8 * kSecond;
constexpr Micros kFailsOverWithin = 5 * kSecond;
constexpr Micros kResumesWithin = 70 * kSecond;
// The lease of an absent node, and the time to commit.
constexpr Micros kDeclaresWithin = 1200 * kMilli;

}  // namespace

EverydayWork::EverydayWork(World& world, std::uint64_t seed) : Script(world, seed) {
  const broker::NodeKind others = rng_.one_in(2) ? broker::NodeKind::ram : broker::NodeKind::disc;
  for (const auto& member : world.members_)
    member->identity.kind = member->index == 0 ? broker::NodeKind::disc : others;
}

void EverydayWork::run() {
  if (!form_cluster()) return;
  mirror_queues("mirrored");
  if (is_pair() && !node(1).disc() && rng_.one_in(4)) return run_restored_disc_node();
  if (is_pair() && rng_.one_in(5)) return run_deletion_during_split_brain();
  if (rng_.one_in(10)) return run_absent_sole_member();
  if (is_pair() || rng_.one_in(3)) return run_absent_node();
  if (node(1).disc() && rng_.one_in(4)) return run_deletion_after_forced_boot();
  if (rng_.one_in(2)) return run_absent_majority();
  if (rng_.one_in(2)) return run_declaration_during_cut();
  rng_.one_in(2) ? run_redeclaration_during_cut() : run_exit_during_cut();
}

// A pair has no majority for its quorum queue meanwhile, and waits for a node that is only unresponsive.
void EverydayWork::run_absent_node() {
  SimContext& sim = world_.sim_;
  Member& absent = node(any_node());
  Member& survivor = node((absent.index + 1) % world_.members_.size());
  const auto absence = static_cast<Absence>(rng_.below(4));
  const bool consumes = rng_.one_in(2);
  const std::vector<Flow> flows{start_flow("mirrored", broker::QueueType::classic, survivor.index, consumes),
                                start_flow("quorum", broker::QueueType::quorum, survivor.index, consumes)};
  publish_for(kSecond, flows);
  if (sim.failed()) return;
  begin_absence(absent, absence, flows);
  publish_for(2 * kSecond, flows);
  const bool has_ended = absence == Absence::stop || absence == Absence::kill;
  if (has_ended || !is_pair()) {
    if (!expect_confirms(kFailsOver, kFailsOverWithin, flows.front().publisher)) return;
    if (has_ended && !survivor.disc() && absent.disc()) expect_refused_declaration(survivor);
  }
  publish_for(kAbsentFor - 2 * kSecond, flows);
  if (is_pair() && has_ended && !consumes && rng_.one_in(2)) {
    ++world_.checks_.counts["survivors that restart first"];
    if (!expect_confirms(kFailsOver, kFailsOverWithin, flows.front().publisher)) return;
    for (const Flow& flow : flows) flow.publisher.has_hung_up = true;
    world_.crash(survivor, world_.random_kind_of_crash(), world_.random(2 * kSecond));
    world_.run_until(sim.now + world_.random(4 * kSecond));
    end_absences();
    return expect_all_messages(flows.front());
  }
  end_absences();
  publish_for(3 * kSecond, flows);
  for (const Flow& flow : flows) expect_all_messages(flow);
}

// A quorum queue that has never had a second member is unavailable until its node is back.
void EverydayWork::run_absent_sole_member() {
  ++world_.checks_.counts["absent sole members"];
  Member& absent = node(any_node());
  amqp::Table arguments;
  arguments.set("x-quorum-initial-group-size", std::int64_t{1});
  declare("quorum", absent.index, std::move(arguments), broker::QueueType::quorum);
  const Flow flow{"quorum", connect("publisher", (absent.index + 1) % world_.members_.size())};
  if (world_.sim_.failed() || !converge()) return;
  publish_for(kSecond, {flow});
  begin_absence(absent, static_cast<Absence>(rng_.below(4)), {flow});
  publish_for(kAbsentFor, {flow});
  end_absences();
  publish_for(3 * kSecond, {flow});
  expect_all_messages(flow);
}

// The disc node of a pair is restored from a backup while the ram node is down. It must wait for force_boot, and the
// replicas on the ram node must then supply all later messages, including those of a queue that the backup lacks.
void EverydayWork::run_restored_disc_node() {
  ++world_.checks_.counts["restored disc nodes"];
  SimContext& sim = world_.sim_;
  Member& disc = node(0);
  Member& ram = node(1);
  std::vector<Flow> flows{start_flow("mirrored", broker::QueueType::classic, ram.index, false)};
  const bool is_empty_in_backup = rng_.one_in(2);
  publish_for(kSecond, is_empty_in_backup ? std::vector<Flow>() : flows);
  disc.storage->disk().write_back();
  const Disk backup(disc.storage->disk());
  const std::uint64_t generation = disc.controller()->generation().id;
  flows.push_back(start_flow("mirrored later", broker::QueueType::classic, ram.index, false));
  publish_for(kSecond, flows);
  const bool takes_over = rng_.one_in(2);
  if (takes_over) {
    begin_absence(disc, Absence::kill, flows);
    publish_for(3 * kSecond, flows);
  }
  for (const Flow& flow : flows) {
    if (!expect_confirms(kFailsOver, kFailsOverWithin, flow.publisher)) return;
    flow.publisher.has_hung_up = true;
  }
  begin_absence(ram, Absence::kill, {});
  disc.storage->expect_damage();
  begin_absence(disc, Absence::power_loss, {});
  disc.storage->disk().restore(backup);
  disc.identity.is_restored = true;
  disc.retiring = false;
  world_.start(disc);
  disc.identity.is_restored = false;
  world_.run_until(sim.now + kAbsentFor);
  if (sim.failed()) return;
  if (disc.controller()->generation().id != generation)
    return sim.fail("a restored node waits for its peers or for force_boot", "it has continued alone");
  world_.feed(disc, shard::ForceRecovery{});
  world_.run_until(sim.now + world_.random(kSecond));
  if (is_empty_in_backup) try_deletion_if_empty(flows.front().queue, disc.index);
  end_absences();
  if (!expect(
          kLosesNoMessage, kResumesWithin, [&] { return static_cast<bool>(id_of(flows.back().queue)); },
          "the later queue is not declared again"))
    return;
  for (const Flow& flow : flows) expect_all_messages(flow);
}

// Both nodes of a pair continue alone, and only the losing one gets messages. The winner finds the queue empty and
// unused, so a client deletes it with if-empty, or its x-expires runs out.
void EverydayWork::run_deletion_during_split_brain() {
  ++world_.checks_.counts["deletions during a split brain"];
  constexpr Micros kExpiresAfter = 30 * kSecond;
  SimContext& sim = world_.sim_;
  const bool expires = rng_.one_in(2);
  amqp::Table arguments;
  if (expires) arguments.set("x-expires", std::int64_t{kExpiresAfter / kMilli});
  const Flow flow = start_flow("mirrored", broker::QueueType::classic, 1, false, std::move(arguments));
  ScriptedClient& deleter = connect("deleter", 0);
  if (sim.failed()) return;
  isolate(node(1));
  // The winner may still lead, and append the deletion to its log before it continues alone.
  const bool deletes_at_once = !expires && rng_.one_in(2);
  if (deletes_at_once) {
    deleter.remove(flow.queue, true);
    deleter.has_hung_up = true;
  }
  const auto are_both_alone = [&] {
    return std::ranges::none_of(world_.members_, [](const auto& member) {
      return member->shard->catalog().counters().generations.ids.empty();
    });
  };
  if (!expect(kFailsOver, kResumesWithin, are_both_alone, "a node does not continue alone")) return;
  // This consumer keeps the queue from expiring on its own side, and acks nothing.
  ScriptedClient& holder = connect("holder", 1);
  if (sim.failed()) return;
  holder.consume(flow.queue, false);
  publish_for(kSecond, {flow});
  if (!expect_confirms(kFailsOver, kFailsOverWithin, flow.publisher)) return;
  if (!expires && !deletes_at_once) deleter.remove(flow.queue, true);
  world_.run_until(sim.now + kSecond + world_.random(6 * kSecond));
  flow.publisher.has_hung_up = holder.has_hung_up = deleter.has_hung_up = true;
  world_.network_.heal();
  world_.run_until(sim.now + kExpiresAfter - 5 * kSecond);
  if (!sim.failed() && !id_of(flow.queue)) return sim.fail(kLosesNoMessage, "the queue is gone");
  expect_all_messages(flow);
}

// A mirror misses all messages, and is then started alone with force_boot, so that a client finds its queue empty.
void EverydayWork::run_deletion_after_forced_boot() {
  ++world_.checks_.counts["deletions after a forced boot"];
  SimContext& sim = world_.sim_;
  Member& stale = node(0);
  const Flow flow = start_flow("mirrored", broker::QueueType::classic, 1, false);
  // If this queue fails over, the queue under test no longer has the latest epoch of the cluster.
  start_flow("mirrored too", broker::QueueType::classic, 1, false).publisher.has_hung_up = true;
  begin_absence(node(2), Absence::stop, {});
  world_.run_until(sim.now + kAbsentFor);
  end_absences();
  world_.run_until(sim.now + kAbsentFor);
  if (sim.failed() || !converge()) return;
  begin_absence(stale, Absence::kill, {});
  publish_for(3 * kSecond, {flow});
  if (!expect_confirms(kFailsOver, kFailsOverWithin, flow.publisher)) return;
  flow.publisher.has_hung_up = true;
  world_.run_until(sim.now + kSecond);
  for (const auto& member : world_.members_) {
    member->retiring = member->index != stale.index;
    if (member->retiring) world_.crash(*member, CrashKind::process, 0);
  }
  world_.start(stale);
  world_.run_until(sim.now + kAbsentFor);
  if (sim.failed()) return;
  world_.feed(stale, shard::ForceRecovery{});
  world_.run_until(sim.now + kSecond);
  try_deletion_if_empty(flow.queue, stale.index);
  // The snapshot from which the other nodes continue may be newer than the deletion.
  for (std::size_t count = rng_.below(100); count > 0; --count) propose(broker::AddVhost{std::to_string(count)});
  end_absences();
  if (expect(
          kLosesNoMessage, kResumesWithin, [&] { return static_cast<bool>(id_of(flow.queue)); }, "the queue is gone"))
    expect_all_messages(flow);
}

void EverydayWork::run_absent_majority() {
  ++world_.checks_.counts["absent majorities"];
  // Two ram nodes that lose their logs leave no majority, which takes an operator.
  const MemberIndex survivor = node(1).disc() ? any_node() : 1 + rng_.below(2);
  const bool consumes = rng_.one_in(2);
  const std::vector<Flow> flows{start_flow("mirrored", broker::QueueType::classic, survivor, consumes),
                                start_flow("quorum", broker::QueueType::quorum, survivor, consumes)};
  publish_for(kSecond, flows);
  for (const auto& member : world_.members_) {
    if (member->index == survivor || world_.sim_.failed()) continue;
    begin_absence(*member, static_cast<Absence>(rng_.below(4)), flows);
    publish_for(world_.random(rng_.one_in(2) ? kMilli : 2 * kSecond), flows);
  }
  publish_for(kAbsentFor, flows);
  end_absences();
  publish_for(3 * kSecond, flows);
  for (const Flow& flow : flows) expect_all_messages(flow);
}

// The publisher hears of the queue as soon as its declaration is answered, but its node cannot.
void EverydayWork::run_declaration_during_cut() {
  ++world_.checks_.counts["declarations during a cut"];
  SimContext& sim = world_.sim_;
  Member& cut_off = node(1 + rng_.below(2));
  const Flow flow{"new", connect("publisher", cut_off.index)};
  ScriptedClient& declarer = connect("declarer", 0);
  if (sim.failed()) return;
  const bool needs_election = cut_off.leads();
  const Micros heals_at = sim.now + kAbsentFor;
  rng_.one_in(3) ? world_.freeze(cut_off, kAbsentFor) : isolate(cut_off);
  world_.run_until(sim.now + world_.random(rng_.one_in(2) ? 100 * kMilli : 3 * kSecond));
  declarer.declare(flow.queue);
  if (!expect(
          "an absent node delays a declaration by about a second at most",
          kDeclaresWithin + (needs_election ? 3 * kSecond : 0), [&] { return declarer.has_declared(); },
          "it is not answered"))
    return;
  flow.publisher.publish({flow.queue});
  publish_for(heals_at - sim.now, {flow});
  world_.network_.heal();
  publish_for(kSecond, {flow});
  expect_all_messages(flow);
}

// The publisher's node still routes to the deleted queue. It may nack those messages, but must not confirm them.
// Dead letters have no client that could retry, and so must reach the new queue.
void EverydayWork::run_redeclaration_during_cut() {
  ++world_.checks_.counts["redeclarations during a cut"];
  SimContext& sim = world_.sim_;
  Member& cut_off = node(1 + rng_.below(2));
  const Flow flow{rng_.one_in(2) ? "mirrored" : "plain", connect("publisher", cut_off.index)};
  ScriptedClient& declarer = connect("declarer", 0);
  declare(flow.queue, 0);
  amqp::Table retry;
  retry.set("x-message-ttl", std::int64_t{100});
  retry.set("x-dead-letter-exchange", std::string_view());
  retry.set("x-dead-letter-routing-key", std::string_view(flow.queue));
  declare("retry", cut_off.index, std::move(retry));
  if (sim.failed() || !converge()) return;
  isolate(cut_off);
  declarer.remove(flow.queue);
  declarer.declare(flow.queue);
  if (!expect(
          kAnswered, kSetUpWithin, [&] { return declarer.has_declared(); }, "a declaration is not answered"))
    return;
  if (rng_.one_in(2)) {
    flow.publisher.expect_nacks();
    publish_for(kSecond, {flow});
  } else {
    flow.publisher.publish({"retry", 50, rng_.below(3000)});
    publish_for(world_.random(4 * kSecond), {{"retry", flow.publisher}});
    flow.publisher.expect_nacks();
  }
  world_.network_.heal();
  publish_for(kSecond, {flow});
  expect_all_messages(flow);
}

// A script publishes to a queue of its own node and exits. Its first message has no route. If it then closes its
// channel, the other messages wait behind the close. Then either the cut outlasts the timeout for closing a connection,
// or the node is stopped.
void EverydayWork::run_exit_during_cut() {
  ++world_.checks_.counts["exits during a cut"];
  constexpr std::size_t kMessages = 200;
  SimContext& sim = world_.sim_;
  Member& cut_off = node(1 + rng_.below(2));
  declare("local", cut_off.index);
  ScriptedClient& script = connect("script", cut_off.index);
  if (sim.failed() || !converge()) return;
  isolate(cut_off);
  world_.run_until(sim.now + 2 * kSecond);
  script.publish({"nowhere"});
  if (!rng_.one_in(4)) script.reopen_channel();
  // The larger messages are more than the node reads ahead.
  script.publish({"local", kMessages, rng_.one_in(2) ? std::size_t{2000} : 0});
  const bool is_stopped = rng_.one_in(2);
  script.has_hung_up = !is_stopped;
  world_.run_until(sim.now + (is_stopped ? 5 : 40) * kSecond);
  script.has_hung_up = true;
  if (is_stopped) begin_absence(cut_off, Absence::stop, {});
  if (is_stopped && !expect(
                        kAnswered, kSetUpWithin, [&] { return !cut_off.up(); }, "a node does not stop"))
    return;
  world_.network_.heal();
  end_absences();
  if (converge()) expect_messages(kLosesNoMessage, kResumesWithin, start_consumer("local", any_node()), kMessages);
}

EverydayWork::Flow EverydayWork::start_flow(std::string queue, broker::QueueType type, MemberIndex client_node,
                                            bool consumes, amqp::Table arguments) {
  declare(queue, any_node(), std::move(arguments), type);
  wait_for_replicas(queue);
  Flow flow{queue, connect(queue + " publisher", client_node)};
  if (consumes) flow.consumer = &start_consumer(queue, client_node);
  return flow;
}

ScriptedClient& EverydayWork::start_consumer(const std::string& queue, MemberIndex client_node) {
  ScriptedClient& consumer = connect(queue + " consumer", client_node);
  if (!world_.sim_.failed()) consumer.consume(queue);
  return consumer;
}

void EverydayWork::publish_for(Micros time, const std::vector<Flow>& flows) {
  SimContext& sim = world_.sim_;
  for (const Micros end = sim.now + time; sim.now < end && !sim.failed();) {
    for (const Flow& flow : flows) flow.publisher.publish({flow.queue});
    world_.run_until(std::min(end, sim.now + 1 + world_.random(200 * kMilli)));
  }
}

void EverydayWork::begin_absence(Member& absent, Absence absence, const std::vector<Flow>& flows) {
  // The absence must find publishes at every stage between their clients and their confirms.
  for (const Flow& flow : flows) flow.publisher.publish({flow.queue});
  world_.run_until(world_.sim_.now + world_.random(15 * kMilli));
  absent.retiring = absence != Absence::pause;
  switch (absence) {
    case Absence::stop: return world_.stop(absent);
    case Absence::kill: return world_.crash(absent, CrashKind::process, 0);
    case Absence::power_loss: return world_.crash(absent, CrashKind::power, 0);
    case Absence::pause: return world_.freeze(absent, kAbsentFor);
  }
}

void EverydayWork::end_absences() {
  for (const auto& member : world_.members_)
    if (std::exchange(member->retiring, false)) world_.schedule(world_.random(kSecond), member->index, Restart{});
}

void EverydayWork::try_deletion_if_empty(const std::string& queue, MemberIndex client_node) {
  // An election with a damaged replica takes 30 s.
  constexpr Micros kDecidedWithin = 40 * kSecond;
  ScriptedClient& deleter = connect("deleter", client_node);
  if (world_.sim_.failed()) return;
  deleter.expect_refusal();
  deleter.remove(queue, true);
  world_.run_until(world_.sim_.now + kDecidedWithin);
  deleter.has_hung_up = true;
}

void EverydayWork::expect_refused_declaration(Member& survivor) {
  ++world_.checks_.counts["declarations without a disc node"];
  world_.feed(survivor, shard::AdminProposal{++world_.requests_, "operator", broker::AddVhost{"refused"}});
  world_.run_until(world_.sim_.now + 500 * kMilli);
  if (survivor.shard->catalog().find_vhost("refused") != nullptr)
    world_.sim_.fail("definitions change only while a disc node is alive", "{} adds a vhost", survivor.identity.name);
}

void EverydayWork::expect_all_messages(const Flow& flow) {
  if (world_.sim_.failed() || !expect_confirms(kResumes, kResumesWithin, flow.publisher) || !converge()) return;
  const ScriptedClient& consumer = flow.consumer != nullptr ? *flow.consumer : start_consumer(flow.queue, any_node());
  expect_messages(kLosesNoMessage, kResumesWithin, consumer, flow.publisher.published() - flow.publisher.nacks());
}

bool EverydayWork::is_pair() const { return world_.members_.size() == 2; }

}  // namespace warren::sim::multi_node
