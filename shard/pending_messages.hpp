// The messages that the components of a shard have sent in this step and that are not delivered yet.
#pragma once

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <map>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <variant>
#include "base/ids.hpp"
#include "base/limits.hpp"
#include "base/log_line.hpp"
#include "base/ring.hpp"
#include "base/work_budget.hpp"
#include "broker/catalog/catalog.hpp"
#include "broker/queue/effects.hpp"
#include "broker/session/session_messages.hpp"
#include "mirror/messages.hpp"
#include "persist/wal/format.hpp"
#include "shard/routing/publish_windows.hpp"
#include "shard/sessions/turns.hpp"
#include "shard/shard_batch.hpp"

namespace warren::shard {

// Batches from other shards that this one cannot process yet, by sender.
class HeldBatches {
 public:
  // Calls accept(from, batch) now if the batch can be processed. Otherwise holds the batch for a later release().
  template <class Accept>
  void receive(ShardAddress from, ShardBatch& batch, const broker::Catalog& catalog, const Accept& accept) {
    Ring<ShardBatch>& held = batches_[from];
    if (must_wait(from, batch, catalog) || !held.empty())
      held.push_back(std::move(batch));
    else
      accept(from, batch);
  }
  // Calls accept(from, batch) for the held batches that can now be processed. Must be called after each catalog change.
  template <class Accept>
  void release(const broker::Catalog& catalog, const Accept& accept) {
    for (auto& [from, held] : batches_)
      while (!held.empty() && !must_wait(from, held.front(), catalog)) {
        ShardBatch batch = held.pop_front();
        accept(from, batch);
      }
  }
  // Discards all held batches from that node.
  void drop(NodeId node) {
    std::erase_if(batches_, [node](const auto& held) { return held.first.node == node; });
  }

  // A counter that increases whenever a snapshot replaces the node's catalog. Revisions are comparable only under the
  // same catalog number, because another generation may have lower revisions. Call release() after setting it.
  std::uint64_t catalog_number() const { return catalog_number_; }
  void set_catalog_number(std::uint64_t number) { catalog_number_ = number; }

 private:
  // Whether the batch must be held. A batch waits if it refers to a newer catalog than this shard's. A batch from a
  // down or unreachable node waits until the node is back, because the node may be considered failed instead, and
  // replies to it would then be dropped.
  bool must_wait(ShardAddress from, const ShardBatch& batch, const broker::Catalog& catalog) const {
    if (batch.catalog_number != 0 && batch.catalog_number != catalog_number_)
      return batch.catalog_number > catalog_number_;
    if (batch.catalog_revision > catalog.revision()) return true;
    const bool is_from_peer = batch.catalog_number == 0;
    return is_from_peer && catalog.node(from.node) != nullptr && !catalog.node_reachable(from.node);
  }

  std::map<ShardAddress, Ring<ShardBatch>> batches_;
  std::uint64_t catalog_number_ = 1;
};

// The undelivered messages between a shard's components. Each list is in sending order. The three lists of queue
// commands are delivered one after the other.
struct PendingMessages {
  // Commands that a gate has released, or that are resent. They are older than queue_commands and outgoing_commands.
  std::vector<broker::AddressedCommand> requeued_commands;
  std::vector<broker::AddressedCommand> queue_commands;  // commands from other shards and nodes
  // Commands from this shard's sessions and internal publishers.
  std::vector<broker::AddressedCommand> outgoing_commands;
  std::vector<broker::AddressedEvent> session_events;
  std::vector<broker::HistoryMessage> history;
  std::vector<broker::SessionMessage> session_messages;
  std::vector<broker::CatalogProposal> proposals;
  // The controller's answers to deletions that this shard's queues have proposed.
  std::vector<broker::DeletionResult> deletion_results;
  // Received replication messages, each with the node that sent it.
  std::vector<std::pair<NodeId, mirror::ReplicationMessage>> inbound_replication;
  std::vector<mirror::OutboundReplication> outbound_replication;
  LogLines log;
  // The events being delivered. This is a member so that its memory is reused.
  std::vector<broker::AddressedEvent> current_events;
  HeldBatches held_batches;

  // Appends the messages of a received batch, behind those that are already pending.
  void add(NodeId from, ShardBatch& batch) {
    for (auto& message : batch.replication) inbound_replication.emplace_back(from, std::move(message));
    const auto append = [](auto& list, auto& more) {
      if (list.empty() && !more.empty()) return list.swap(more);
      list.insert(list.end(), std::make_move_iterator(more.begin()), std::make_move_iterator(more.end()));
    };
    append(queue_commands, batch.queue_commands);
    append(session_events, batch.session_events);
    append(history, batch.history);
    append(session_messages, batch.session_messages);
    append(proposals, batch.proposals);
  }

  void warn(std::string text) { log.push_back({std::move(text), LogLevel::warning}); }
  void add_log(LogLines lines) {
    for (LogLine& line : lines) log.push_back(std::move(line));
  }
  void add_log(std::vector<std::string> texts, LogLevel level, LogCategory category) {
    for (std::string& text : texts) log.push_back({std::move(text), level, category});
  }

  bool has_commands() const {
    return !requeued_commands.empty() || !queue_commands.empty() || !outgoing_commands.empty();
  }
};

// Delivers queue commands within the work budget of a step.
class CommandDelivery {
 public:
  // A step stops delivering after this many message bytes, because all its records must fit into one WAL batch. Only
  // publishes that have piled up, for example during an election, come near this limit.
  static constexpr std::uint64_t kStepBytes = persist::kBatchPayloadBytesMax / 2;
  static_assert(kStepBytes + limits::kBodyBytesCeiling < persist::kBatchPayloadBytesMax);

  void begin_step(std::int64_t units) {
    budget_.refill(units);
    message_bytes_ = 0;
    last_body_ = 0;
    interrupted_ = false;
  }
  // Whether the budget ran out in this step, so that commands are left for the next step.
  bool interrupted() const { return interrupted_; }
  // Renews the work budget, so that one long list of commands does not starve the next list.
  void refill(std::int64_t units) { budget_.refill(units); }

  // Calls deliver(commands) for each run of commands for the same queue, in order, until the budget is spent. The rest
  // stays in the list, before all commands that are added meanwhile.
  template <class Deliver>
  void run(std::vector<broker::AddressedCommand>& commands, const Deliver& deliver) {
    current_.swap(commands);
    auto next = current_.begin();
    while (next != current_.end() && !is_spent()) {
      const auto first = next;
      do spend(next->command);
      while (++next != current_.end() && next->to == first->to && !is_spent());
      deliver(std::span(first, next));
    }
    if (next != current_.end()) [[unlikely]] {
      interrupted_ = true;
      commands.insert(commands.begin(), std::make_move_iterator(next), std::make_move_iterator(current_.end()));
    }
    current_.clear();
  }

 private:
  bool is_spent() const { return budget_.spent() || message_bytes_ >= kStepBytes; }
  void spend(const broker::QueueCommand& command) {
    budget_.spend(cost_of(command));
    const auto* publish = std::get_if<broker::Enqueue>(&command);
    if (publish == nullptr) return;
    message_bytes_ += publish->message->properties().size();
    if (!publish->message->has_large_body()) return;
    // The queues of a fanout share one body in the WAL.
    const std::uintptr_t body = publish->message->body_address();
    if (std::exchange(last_body_, body) != body) message_bytes_ += publish->message->body_bytes();
  }

  WorkBudget budget_;
  std::uint64_t message_bytes_ = 0;  // size of the properties and large bodies delivered in this step
  std::uintptr_t last_body_ = 0;     // Message::body_address() of the last large body
  bool interrupted_ = false;
  // The commands being delivered; a member, so that its memory is reused.
  std::vector<broker::AddressedCommand> current_;
};

}  // namespace warren::shard
