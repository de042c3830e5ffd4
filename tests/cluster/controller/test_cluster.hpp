// A cluster of controllers with catalogs in one thread, for tests. Every write is durable at once.
#pragma once

#include <algorithm>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "broker/catalog/codec/catalog_snapshot.hpp"
#include "broker/catalog/codec/command_codec.hpp"
#include "cluster/controller/controller.hpp"

namespace warren::cluster::testing {

struct ControllerNode {
  NodeIdentity identity;
  std::unique_ptr<broker::Catalog> catalog = std::make_unique<broker::Catalog>();
  std::optional<Controller> controller;
  std::vector<broker::SessionMessage> session_messages;
  std::vector<AdminReply> admin_replies;
  std::vector<std::string> log;
  std::vector<std::string> event_texts;  // keys of node events, with the node that each is about
  bool disconnected = false;             // gets and sends no messages
  bool frozen = false;                   // also gets no ticks
};

class ControllerCluster {
 public:
  static constexpr std::uint64_t kGeneration = 7;
  // For `settings`, in tests of what happens when an unresponsive node is considered failed.
  static constexpr Instant kShortWaitLimit_ms = 1000;

  Instant now = 1000;
  ControllerSettings settings;                                      // of nodes that are started later
  std::set<std::pair<std::uint32_t, std::uint32_t>> blocked_links;  // pairs without a connection, lower number first
  // The feature levels of nodes that are started later; the default is the first level.
  std::map<std::uint32_t, FeatureLevel> feature_levels;
  std::set<std::uint32_t> slow_disks;  // snapshots do not become durable on these

  void block_link(std::uint32_t one, std::uint32_t other) { blocked_links.insert(std::minmax(one, other)); }

  ControllerNode& node(std::uint32_t number) { return *nodes_[number - 1]; }

  // The first node bootstraps the cluster. It adds the other nodes to its catalog, and they join.
  void start(const std::vector<broker::NodeKind>& kinds) {
    for (std::uint32_t number = 1; number <= kinds.size(); ++number) {
      add_node(number, kinds[number - 1]);
      if (number == 1) continue;
      AdminRequestId request = 1000 + number;
      const std::string name = "n" + std::to_string(number);
      const broker::AddNode add{name, kinds[number - 1], "h", 1, 0, node(number).identity.feature_level};
      node(1).controller->on_admin_request(request, {}, add, now);
      advance(3000);
    }
  }

  void advance(Instant ms) {
    for (const Instant until = now + ms; now < until;) {
      now += 10;
      for (auto& one : nodes_) {
        if (one->frozen) continue;
        one->controller->tick(now);
        one->catalog->set_peers(one->controller->peer_states(now));
      }
      run_until_idle();
    }
  }

  void run_until_idle() {
    for (bool again = true; std::exchange(again, false);) {
      for (auto& one : nodes_)
        while (one->controller->has_effects()) again = true, apply_effects(*one);
      for (auto& [from, to, bytes] : std::exchange(packets_, {})) {
        again = true;
        ControllerNode* receiver = to <= nodes_.size() ? nodes_[to - 1].get() : nullptr;
        if (receiver != nullptr && !blocked_links.contains(std::minmax(from, to)) && !receiver->disconnected &&
            !receiver->frozen && !node(from).disconnected)
          receiver->controller->on_control(NodeId(from), bytes, now);
      }
    }
  }

  // Returns the result of adding a vhost on this node: empty for success, an error text, or "?" after the timeout.
  std::string add_vhost(std::uint32_t at, const std::string& name, Instant timeout_ms = 2000) {
    static AdminRequestId last = 0;
    const AdminRequestId request = ++last;
    node(at).controller->on_admin_request(request, {}, broker::AddVhost{name}, now);
    run_until_idle();
    for (Instant waited = 0; waited <= timeout_ms; waited += 10, advance(10))
      for (const AdminReply& answer : node(at).admin_replies)
        if (answer.request_id == request) return answer.error ? answer.error->text : "";
    return "?";
  }

  NodeId leader() {
    for (auto& one : nodes_)
      if (!one->disconnected && one->controller->status().role == raft::Role::leader) return one->identity.self;
    return {};
  }

 private:
  struct Packet {
    std::uint32_t from;
    std::uint32_t to;
    std::string bytes;
  };

  void add_node(std::uint32_t number, broker::NodeKind kind) {
    auto fresh = std::make_unique<ControllerNode>();
    fresh->identity.self = NodeId(number);
    fresh->identity.name = "n" + std::to_string(number);
    fresh->identity.kind = kind;
    fresh->identity.generation = kGeneration;
    fresh->identity.incarnation = 100 + number;
    fresh->identity.bootstraps = number == 1;
    fresh->identity.feature_level = std::max(feature_levels[number], kFirstFeatureLevel);
    raft::SnapshotBytes snapshot;
    if (number == 1) {
      (void)fresh->catalog->apply(broker::AddNode{"n1", kind, "h", 1, 0, fresh->identity.feature_level});
      snapshot = std::make_shared<const std::string>(
          encode(ControllerSnapshot{{}, broker::catalog_snapshot(*fresh->catalog)}));
    } else {
      broker::NodeDefinition contact;
      contact.id = NodeId(1);
      contact.name = "n1";
      fresh->identity.known_nodes = {contact};
    }
    fresh->controller.emplace(fresh->identity, settings, *fresh->catalog, StoredRaftState{}, std::move(snapshot),
                              number, now);
    nodes_.push_back(std::move(fresh));
    run_until_idle();
  }

  void apply_effects(ControllerNode& one) {
    ControllerEffects effects = one.controller->take_effects();
    for (const raft::Persist& persist : effects.raft_writes)
      if (!persist.snapshot || !slow_disks.contains(one.identity.self.value))
        one.controller->on_persisted(persist.sequence, now);
    for (auto& items = effects.committed; !items.empty(); items = one.controller->take_committed(now)) {
      for (CommittedItem& item : items) apply_committed(one, item);
      one.controller->on_batch_applied(log_index(items.back()), now);
    }
    if (effects.changed_generation && !slow_disks.contains(one.identity.self.value))
      one.controller->on_persisted(0, now);
    if (one.controller->wants_snapshot() && !one.controller->has_effects())
      one.controller->on_snapshot_taken(one.controller->status().applied, controller_snapshot(one), now);
    if (one.controller->wants_forced_recovery()) one.controller->start_generation(controller_snapshot(one), now);
    for (broker::SessionMessage& letter : effects.session_messages) one.session_messages.push_back(std::move(letter));
    for (AdminReply& answer : effects.admin_replies) one.admin_replies.push_back(std::move(answer));
    for (LogLine& line : effects.log_lines) one.log.push_back(std::move(line.text));
    for (const NodeEvent& happening : effects.node_events) record_event(one, happening);
    for (auto& [to, bytes] : effects.control_messages)
      packets_.push_back({one.identity.self.value, to.value, std::move(bytes)});
  }

  static void record_event(ControllerNode& one, const NodeEvent& happening) {
    const EventMessage event = describe(happening, one.identity.name);
    std::string text = std::string(event.key) + " " + std::string(*event.headers.find("node")->text());
    const auto* partition = std::get_if<NetsplitChange>(&happening);
    if (partition != nullptr && partition->partial) text += " partial";
    one.event_texts.push_back(std::move(text));
  }

  static raft::Index log_index(const CommittedItem& item) {
    if (const auto* restore = std::get_if<CommittedSnapshot>(&item)) return restore->snapshot.last.index;
    if (const auto* command = std::get_if<CommittedCommand>(&item)) return command->log_id.index;
    return std::get<CommittedNoop>(item).log_id.index;
  }

  static raft::SnapshotBytes controller_snapshot(const ControllerNode& one) {
    return std::make_shared<const std::string>(
        encode(ControllerSnapshot{one.controller->applied_proposals(), broker::catalog_snapshot(*one.catalog)}));
  }

  void apply_committed(ControllerNode& one, CommittedItem& item) {
    if (auto* restore = std::get_if<CommittedSnapshot>(&item)) {
      ControllerSnapshot state;
      broker::CatalogImage image;
      if (!decode(*restore->snapshot.bytes, state) || !image.read_snapshot(state.catalog)) return;
      one.catalog->reset();
      (void)image.restore(*one.catalog);
      return one.controller->on_snapshot_installed(restore->snapshot, std::move(state), now);
    }
    auto* decided = std::get_if<CommittedCommand>(&item);
    broker::Command command;
    if (const auto* nothing = std::get_if<CommittedNoop>(&item)) return one.controller->on_noop(*nothing);
    if (!one.controller->begin_apply(*decided, now) || !broker::decode(decided->command.command, command)) return;
    const auto* remove = std::get_if<broker::RemoveNode>(&command);
    if (const auto* leaver = remove == nullptr ? nullptr : one.catalog->node(remove->node))
      one.controller->on_node_removed(*leaver);
    Result<broker::CatalogChanges, broker::ClientError> applied = one.catalog->apply(command);
    if (applied)
      one.controller->on_applied(*decided, !applied->changes.empty(), std::nullopt, now);
    else
      one.controller->on_applied(*decided, false, std::move(applied.error()), now);
    if (const auto* up = std::get_if<broker::NodeUp>(&command)) one.controller->on_node_up(up->node, now);
    one.controller->on_nodes_changed(now);
  }

  std::vector<std::unique_ptr<ControllerNode>> nodes_;
  std::vector<Packet> packets_;
};

}  // namespace warren::cluster::testing
