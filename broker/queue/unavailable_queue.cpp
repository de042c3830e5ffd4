#include "broker/queue/unavailable_queue.hpp"

#include <cstdint>
#include <memory>
#include <variant>

#include "broker/queue/fifo/fifo_messages.hpp"
#include "broker/queue/undeliverable.hpp"

namespace warren::broker {
namespace {

// The shard must host it like any queue: before a WAL segment is reused, its messages have to move to chunks.
class UnavailableQueue final : public Queue {
 public:
  UnavailableQueue(QueueRef ref, const QueueSettings& settings) : messages_(ref, settings) {}

  // Sessions check the type before a request, so only publishes and deletions are expected.
  void step(std::span<AddressedCommand> commands, const Now&, QueueEffects& effects) override {
    for (AddressedCommand& addressed : commands)
      if (const auto* request = std::get_if<Delete>(&addressed.command))
        on(*request, effects);
      else
        reply_undeliverable(messages_.ref(), addressed.command, effects.events);
  }
  void end_batch(const Now& now, QueueEffects& effects) override { messages_.flush(now, effects); }
  void tick(const Now&, QueueEffects&) override {}
  Instant next_deadline() const override { return kNever; }
  void apply_settings(const QueueSettings&, const Now&, QueueEffects&) override {}
  void on_deleted(QueueEffects& effects) override { messages_.clear(effects); }
  bool on_node_down(NodeId, const Now&, QueueEffects&, bool) override { return false; }

  QueueMessages& messages() override { return messages_; }
  const QueueMessages& messages() const override { return messages_; }
  void set_mirrored(bool on) override { messages_.set_mirrored(on); }
  QueueContents take_contents() override { return messages_.take_contents(); }
  bool take_chunk_requests(std::size_t, std::vector<ChunkRequest>&, bool) override { return false; }
  std::uint32_t on_chunk_loaded(Priority, Position, const std::vector<StoredMessage>&, const Now&,
                                QueueEffects&) override {
    return 0;
  }
  bool visit_ready(Priority, Position, ReadyVisitor&) const override { return true; }
  std::size_t remove_ready(Priority, std::span<const Removal>, const Now&, QueueEffects&) override { return 0; }

  QueueDepth depth() const override { return {messages_.ready().size(), 0}; }
  QueueStats stats() const override {
    return {.ready = messages_.ready().size(),
            .ready_body_bytes = messages_.ready().body_bytes(),
            .footprint_bytes = sizeof(UnavailableQueue) + messages_.heap_bytes()};
  }
  MessageBreakdown breakdown() const override { return {.ready_in_memory = messages_.ready().in_memory().messages}; }

 private:
  void on(const Delete& request, QueueEffects& effects) const {
    const auto ready = static_cast<std::uint32_t>(messages_.ready().size());
    if (!request.if_empty || ready == 0) return effects.accept_deletion(messages_.ref(), request, ready);
    effects.events.push_back(
        {request.session, DeleteReply{messages_.ref(), request.channel, DeleteReply::DeleteStatus::not_empty, ready}});
  }

  FifoMessages messages_;
};

std::unique_ptr<Queue> make_unavailable_queue(QueueRef ref, const QueueSettings& settings, const Now&) {
  return std::make_unique<UnavailableQueue>(ref, settings);
}

}  // namespace

// The only argument with an effect is x-max-priority: chunks are stored by priority.
const QueueTypeInfo kUnavailableQueue{.erlang_name = "unknown",
                                      .arguments = accepted_arguments(QueueType::classic),
                                      .not_arguments = {},
                                      .not_consumer_arguments = {},
                                      .make = make_unavailable_queue};

}  // namespace warren::broker
