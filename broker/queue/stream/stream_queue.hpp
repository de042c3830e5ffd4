// The stream: a log that publishers append to, and that any number of consumers read without removing anything.
#pragma once

#include <memory>
#include <span>
#include <vector>

#include "broker/queue/confirms.hpp"
#include "broker/queue/queue.hpp"
#include "broker/queue/stream/commits.hpp"
#include "broker/queue/stream/readers.hpp"
#include "broker/queue/stream/retention.hpp"

namespace warren::broker {

// The Queue implementation for streams. Requires: QueueEffects::streams is set.
class StreamQueue final : public Queue {
 public:
  StreamQueue(QueueRef ref, const QueueSettings& settings, const Now& now);

  const StreamLog& log() const { return log_; }

  void step(std::span<AddressedCommand> commands, const Now& now, QueueEffects& effects) override;
  void end_batch(const Now& now, QueueEffects& effects) override;
  // Does nothing, because the stream's timers run in the end_batch() that follows.
  void tick(const Now&, QueueEffects&) override {}
  Instant next_deadline() const override { return deadline_; }
  void apply_settings(const QueueSettings& settings, const Now& now, QueueEffects& effects) override;
  void on_deleted(QueueEffects& effects) override;
  bool on_node_down(NodeId node, const Now& now, QueueEffects& effects, bool ended) override;
  void on_committed(const StreamCommitted& commit, const Now& now) override;

  QueueMessages& messages() override { return log_; }
  const QueueMessages& messages() const override { return log_; }
  void set_mirrored(bool on) override { log_.set_mirrored(on); }
  QueueContents take_contents() override { return log_.take_contents(); }
  bool take_chunk_requests(std::size_t bytes_ahead, std::vector<ChunkRequest>& loads, bool for_dead) override;
  std::uint32_t on_chunk_loaded(Priority priority, Position chunk, const std::vector<StoredMessage>& messages,
                                const Now& now, QueueEffects& effects) override;
  bool visit_ready(Priority priority, Position after, ReadyVisitor& visitor) const override;
  std::size_t remove_ready(Priority, std::span<const Removal>, const Now&, QueueEffects&) override { return 0; }

  QueueDepth depth() const override { return {log_.end() - log_.offsets().first(), 0}; }
  QueueStats stats() const override;
  MessageBreakdown breakdown() const override;
  QueueDescription describe() const override {
    return {.can_deliver = readers_ != nullptr && readers_->can_receive(), .stream_log = &log_};
  }
  WaitingMessages waiting(const Now& now) const override;
  void check_invariants() const override;

 private:
  void append(Enqueue& enqueue, const Now& now, QueueEffects& effects);
  void on_request(QueueCommand& command, const Now& now, QueueEffects& effects);
  StreamReaders& readers(const Now& now, QueueEffects& effects);
  std::size_t reader_count() const { return readers_ == nullptr ? 0 : readers_->size(); }

  StreamLog log_;
  StreamCommits commits_;
  StreamRetention retention_;
  BatchConfirms confirms_;
  std::unique_ptr<StreamReaders> readers_;  // the stream's consumers; null until the first consumer command arrives
  Instant deadline_;                        // the next deadline, as computed by the last end_batch()
};

}  // namespace warren::broker
