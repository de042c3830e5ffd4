// The scenarios of the mix `remedies` in which a node keeps running, but its peers cannot reach it.
#include <optional>

#include "tests/sim/cluster/remedies/remedy_work.hpp"
#include "tests/sim/cluster/world.hpp"

namespace warren::sim::multi_node {
namespace {

constexpr const char* kKeepsServing = "a node that is cut off keeps serving";
// Longer than the detection of a failure, the lease and an election together.
constexpr Micros kNoticedWithin = 4 * kSecond;

}  // namespace

// A message without a route must not hold up those behind it, even if an ack has to wait for it.
void RemedyWork::run_unroutable_publish() {
  SimContext& sim = world_.sim_;
  ++world_.checks_.counts["unroutable publishes during a cut"];
  Member& cut_off = node(any_node());
  declare("local", cut_off.index);
  declare("input", cut_off.index);
  bind("amq.direct", "local", "local");
  ScriptedClient& publisher = connect("publisher", cut_off.index);
  ScriptedClient& consumer = connect("consumer", cut_off.index);
  if (sim.failed() || !converge()) return;
  consumer.consume("local");
  publisher.publish({"input"});
  publisher.consume("input", false);
  if (!expect_messages(kAnswered, kPromptly, publisher, 1)) return;
  isolate(cut_off);
  world_.run_until(sim.now + world_.random(2 * kNoticedWithin));
  const std::string_view exchange = rng_.one_in(2) ? "" : "amq.direct";
  const std::size_t count = 1 + rng_.below(50);
  publisher.publish({.routing_key = "nowhere", .exchange = "amq.direct"});
  if (rng_.one_in(2)) publisher.start_acking();
  publisher.publish({"local", count, 0, exchange});
  if (!expect_messages(kKeepsServing, kPromptly, consumer, count)) return;
  if (exchange.empty() && !expect(
                              kKeepsServing, kPromptly, [&] { return publisher.is_confirmed(count + 1); },
                              "a publish to a known queue is not confirmed"))
    return;
  world_.network_.heal();
  expect_confirms(kAnswered, kRecoversWithin, publisher);
}

// The other nodes bind a second queue. Every message that is published after that must reach both, once.
void RemedyWork::run_new_binding() {
  constexpr const char* kReachesBoundQueue = "a confirmed message is in every queue that was bound before it";
  SimContext& sim = world_.sim_;
  ++world_.checks_.counts["bindings during a cut"];
  Member& cut_off = node(1 + rng_.below(2));
  const auto any_type = [&] { return rng_.one_in(2) ? broker::QueueType::quorum : broker::QueueType::classic; };
  const bool is_routable = !rng_.one_in(3);
  declare("old", any_node(), {}, any_type());
  declare("new", any_node(), {}, any_type());
  if (is_routable) bind("amq.fanout", "old", "");
  ScriptedClient& publisher = connect("publisher", cut_off.index);
  if (sim.failed() || !converge()) return;
  isolate(cut_off);
  world_.run_until(sim.now + kNoticedWithin);
  bind("amq.fanout", "new", "");
  for (std::uint64_t left = 1 + rng_.below(10); left > 0; --left) {
    publisher.publish({"", 1 + rng_.below(20), rng_.below(1000), "amq.fanout"});
    world_.run_until(sim.now + world_.random(kSecond));
  }
  world_.network_.heal();
  publisher.publish({"", rng_.below(20), 0, "amq.fanout"});
  expect_confirmed_messages(kReachesBoundQueue, "new", publisher);
  if (is_routable) expect_confirmed_messages(kReachesBoundQueue, "old", publisher);
}

void RemedyWork::run_deleted_user() {
  constexpr const char* kIsRevoked = "a revocation succeeds only when every running node has applied it";
  SimContext& sim = world_.sim_;
  ++world_.checks_.counts["users deleted during a cut"];
  Member& cut_off = node(1 + rng_.below(2));
  broker::UserDefinition user;
  user.name = "leaver";
  propose(broker::PutUser{user});
  if (!converge()) return;
  isolate(cut_off);
  world_.run_until(sim.now + kNoticedWithin);
  const auto has_user = [&](const Member& member) { return member.shard->catalog().find_user("leaver") != nullptr; };
  std::optional<bool> has_succeeded;
  const auto on_reply = [&](const CommandReply& reply) {
    has_succeeded = reply && std::holds_alternative<Done>(*reply);
    if (*has_succeeded && has_user(cut_off)) sim.fail(kIsRevoked, "{} still has the user", cut_off.identity.name);
  };
  world_.pending_commands_[world_.requests_ + 1] = {
      .node = 0, .since = sim.now, .may_wait = true, .on_reply = on_reply};
  propose(broker::DeleteUser{user.name});
  if (has_user(node(0))) return sim.fail("a revocation takes effect at once where it can", "n1 still has the user");
  const bool heals = !rng_.one_in(4);
  world_.run_until(sim.now + world_.random(20 * kSecond));
  if (heals) world_.network_.heal();
  if (expect(
          kAnswered, kRecoversWithin, [&] { return has_succeeded.has_value(); }, "delete_user has no result") &&
      heals && !*has_succeeded)
    sim.fail(kIsRevoked, "it has failed although all nodes are back");
}

// A firewall resets and refuses the connections of a node that owns a transient queue.
void RemedyWork::run_firewall() {
  SimContext& sim = world_.sim_;
  ++world_.checks_.counts["firewalls"];
  Member& owner = node(any_node());
  ScriptedClient& declarer = connect("declarer", owner.index);
  ScriptedClient& publisher = connect("publisher", any_node());
  if (sim.failed()) return;
  declarer.declare("transient", false);
  if (!expect(
          kAnswered, kSetUpWithin, [&] { return declarer.has_declared(); }, "a declaration is not answered"))
    return;
  publisher.publish({"transient", 1 + rng_.below(20)});
  if (!expect_confirms(kAnswered, kRecoversWithin, publisher)) return;
  const Micros duration = kNoticedWithin + world_.random(20 * kSecond);
  const Micros ends_at = sim.now + duration;
  for (const auto& peer : world_.members_)
    if (peer.get() != &owner) world_.refuse_connections(owner, *peer, {.duration = duration});
  publisher.expect_nacks();
  while (sim.now < ends_at + kNoticedWithin && !sim.failed()) {
    publisher.publish({"transient"});
    world_.run_until(sim.now + 1 + world_.random(kSecond));
  }
  expect_confirmed_messages("a refused connection deletes nothing", "transient", publisher);
}

// A client asks for a purge or a deletion while the owner is cut off, and gives up. The owner then confirms messages.
void RemedyWork::run_abandoned_purge() {
  SimContext& sim = world_.sim_;
  ++world_.checks_.counts["abandoned purges"];
  Member& owner = node(any_node());
  declare("orders", owner.index);
  ScriptedClient& publisher = connect("publisher", owner.index);
  ScriptedClient& purger = connect("purger", other_than(owner.index));
  if (sim.failed() || !converge()) return;
  isolate(owner);
  world_.run_until(sim.now + world_.random(rng_.one_in(2) ? 300 * kMilli : kNoticedWithin));
  purger.expect_refusal();
  rng_.one_in(2) ? purger.purge("orders") : purger.remove("orders");
  if (!expect(
          "a removal does not wait for a node that is down", kNoticedWithin, [&] { return purger.has_hung_up; },
          "it is not refused"))
    return;
  publisher.publish({"orders", 1 + rng_.below(20)});
  if (!expect_confirms(kKeepsServing, kPromptly, publisher)) return;
  world_.network_.heal();
  world_.run_until(sim.now + kNoticedWithin);
  expect_confirmed_messages("a removal that was refused has no effect", "orders", publisher);
}

}  // namespace warren::sim::multi_node
