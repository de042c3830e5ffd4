// A catalog with four nodes, a to d, a mirror policy, and helpers that print the owner and mirrors of a queue.
#pragma once

#include <cctype>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/catalog/assignment/epoch_numbers.hpp"
#include "tests/broker/catalog/world.hpp"

namespace warren::broker {

inline NodeId node_id(char letter) { return NodeId(static_cast<std::uint32_t>(letter - 'a' + 1)); }
inline char node_letter(NodeId node) { return static_cast<char>('a' + node.value - 1); }

class MirroredCatalogFixture : public CatalogFixture {
 public:
  // `running` lists the nodes that run. d is a RAM node.
  explicit MirroredCatalogFixture(std::string_view running = "abcd") {
    for (const char letter : std::string_view("abcd"))
      apply(AddNode{std::string(1, letter), letter == 'd' ? NodeKind::ram : NodeKind::disc, "h", 1});
    for (const char letter : running) mark_up(letter);
  }

  // mark_up() starts a new process of the node; repeat_mark_up() reports the same process again.
  std::vector<Change> mark_up(char node) { return apply(NodeUp{node_id(node), ++last_incarnation_, "h", 1}); }
  std::vector<Change> repeat_mark_up(char node) { return apply(NodeUp{node_id(node), incarnation(node), "h", 1}); }
  std::vector<Change> mark_down(char node, bool orderly = false) {
    return apply(NodeDown{node_id(node), incarnation(node), orderly});
  }

  // A change of policies leaves the mirrors to further commands, which the controller would propose.
  std::vector<Change> apply_all_parts(const Command& first) {
    std::vector<Change> changes;
    for (std::optional<Command> part = first; part; part = catalog().rest_of(*part))
      for (Change& change : apply(*part)) changes.push_back(std::move(change));
    return changes;
  }

  std::vector<Change> mirror_to_all(amqp::Table more = {}) { return set_policy("all", {}, std::move(more)); }
  std::vector<Change> mirror_to_count(std::int64_t replicas, amqp::Table more = {}) {
    return set_policy("exactly", amqp::Value(replicas), std::move(more));
  }
  std::vector<Change> mirror_to_nodes(std::string_view letters, amqp::Table more = {}) {
    amqp::Array names;
    for (const char letter : letters) names.emplace_back(std::string_view(&letter, 1));
    return set_policy("nodes", amqp::Value(std::move(names)), std::move(more));
  }
  std::vector<Change> clear_policy() { return apply_all_parts(ClearPolicy{"/", PolicyKind::user, "ha"}); }

  std::vector<Change> declare(std::string name, char owner, bool durable = true, SessionRef session = {}) {
    QueueDefinition wanted = queue_definition(std::move(name), session);
    wanted.owner = node_id(owner);
    wanted.durable = durable;
    return apply(DeclareQueue{wanted});
  }
  std::vector<Change> set_in_sync(std::string_view name, char node, bool on = true) {
    return apply(
        SetInSync{queue_id(name), queue_record(name).ref.epoch, queue_record(name).mirrors_version, node_id(node), on});
  }
  std::vector<Change> transfer_owner(std::string_view name, char to) {
    return apply(TransferOwner{queue_id(name), queue_record(name).ref.epoch, node_id(to)});
  }

  const QueueDefinition& queue_record(std::string_view name) const { return *catalog().find_queue(vhost(), name); }
  // "a:Bc" means: owned by a, mirrored by b, which is in sync, and by c. "a:Bc 2" is in its second epoch.
  std::string assignment_text(std::string_view name) const {
    const QueueDefinition* queue = catalog().find_queue(vhost(), name);
    if (queue == nullptr) return "none";
    std::string text{node_letter(queue->owner), ':'};
    for (const NodeId mirror : queue->mirrors) {
      const bool synced = std::ranges::find(queue->in_sync, mirror) != queue->in_sync.end();
      text += synced ? static_cast<char>(std::toupper(node_letter(mirror))) : node_letter(mirror);
    }
    return queue->ref.epoch == Epoch(1) ? text : text + ' ' + std::to_string(epoch_count(*queue));
  }

  // Number of the epoch, counted from one.
  static std::uint64_t epoch_count(const QueueDefinition& queue) {
    return (queue.ref.epoch.value - 1) / kEpochStride + 1;
  }

  std::uint64_t incarnation(char node) const { return catalog().node(node_id(node))->incarnation; }

 private:
  std::vector<Change> set_policy(std::string_view mode, std::optional<amqp::Value> params, amqp::Table more) {
    PolicyDefinition definition;
    definition.name = "ha";
    definition.pattern = "^q";
    definition.definition = std::move(more);
    definition.definition.set("ha-mode", mode);
    if (params) definition.definition.set("ha-params", *std::move(params));
    return apply_all_parts(SetPolicy{"/", std::move(definition)});
  }

  std::uint64_t last_incarnation_ = 0;
};

}  // namespace warren::broker
