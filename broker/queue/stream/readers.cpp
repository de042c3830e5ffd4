#include "broker/queue/stream/readers.hpp"

#include <algorithm>
#include <utility>

#include "base/check.hpp"
#include "broker/queue/stream/stream_context.hpp"

namespace warren::broker {
namespace {

constexpr std::int64_t kServeUnits = WorkBudget::kStepUnits / 4;
constexpr std::uint64_t kReaderTurnUnits = 20;
constexpr std::uint64_t kReadMessageUnits = 20;
constexpr std::uint64_t kFilteredBytesPerUnit = 8;
constexpr std::uint32_t kTurnMessagesMax = 256;
// Chunks of one stream that are being read. Those of other queues wait behind them.
constexpr std::size_t kStreamLoadsMax = 16;

// The approximate size of a chunk in the cache.
std::uint64_t loaded_bytes(const LogPiece& piece) {
  return piece.body_bytes() + piece.messages() * (sizeof(Message) + sizeof(StoredMessage));
}

}  // namespace

struct StreamReaders::Turn {
  Reader& reader;
  const Now& now;
  WorkBudget& work;
  QueueEffects& effects;
  std::uint32_t messages = 0;
  bool lacks_chunk = false;
};

bool StreamReaders::can_receive() const {
  return !lines_[ready].empty() || !lines_[at_end].empty() || !lines_[loading].empty();
}

Position StreamReaders::slowest() const {
  Position lowest = log_.readable_end();
  for (const auto& [handle, reader] : readers_)
    if (reader.line != starting) lowest = std::min(lowest, reader.next);
  return std::max(lowest, log_.first_readable());
}

StreamReaders::Reader* StreamReaders::find(ConsumerHandle handle) {
  const auto found = readers_.find(handle);
  return found == readers_.end() ? nullptr : &found->second;
}

void StreamReaders::move(Reader& reader, Line to) {
  auto& from = lines_[std::exchange(reader.line, to)];
  from.erase(from.iterator_to(reader));
  lines_[to].push_back(reader);
}

void StreamReaders::wake(Line line) {
  while (!lines_[line].empty()) move(lines_[line].front(), ready);
}

// ---- commands ----

void StreamReaders::add(const Consume& consume, const Now& now, QueueEffects& effects) {
  auto arguments = parse_reader_arguments(consume.arguments, now.wall_s);
  if (!arguments)
    return effects.events.push_back({consume.session, ConsumeRefused{log_.ref(), consume.channel, consume.consumer}});
  while (++last_handle_ == 0 || readers_.contains(ConsumerHandle(last_handle_))) {}
  Reader& reader = readers_[ConsumerHandle(last_handle_)];
  reader.consumer = {consume.session, consume.channel, consume.consumer, ConsumerHandle(last_handle_)};
  reader.consumer.window_bytes = limits::kConsumerWindowBytes;
  reader.consumer.unacked_max = consume.prefetch;
  reader.arguments = *std::move(arguments);
  lines_[starting].push_back(reader);
  if (reader.arguments.start.kind == ReaderStart::Kind::offset) start(reader, now, effects);
}

void StreamReaders::start(Reader& reader, const Now& now, QueueEffects& effects) {
  using enum ReaderStart::Kind;
  const OffsetMap& offsets = log_.offsets();
  const ReaderStart& wanted = reader.arguments.start;
  const QueueConsumer& consumer = reader.consumer;
  ConsumeOk accepted{log_.ref(), consumer.channel, consumer.id, consumer.handle};
  if (wanted.kind == time) {
    reader.next = log_.seek(wanted.time_s * 1000, now);
    reader.seek_end = log_.readable_end();
  } else {
    const Offset end = offsets.committed();
    accepted.offset = wanted.kind == offset ? wanted.offset : wanted.kind == last && end > 0 ? end - 1 : end;
    reader.next = offsets.position_of(*accepted.offset);
  }
  effects.events.push_back({consumer.session, accepted});
  move(reader, ready);
}

template <class Which>
bool StreamReaders::erase_if(const Which& which) {
  return 0 != std::erase_if(readers_, [&](const auto& entry) {
           const Reader& reader = entry.second;
           if (!which(reader.consumer)) return false;
           lines_[reader.line].erase(lines_[reader.line].iterator_to(reader));
           return true;
         });
}

void StreamReaders::on(const Cancel& cancel) {
  const auto is_named = [&](const QueueConsumer& one) {
    return one.session == cancel.session && one.id == cancel.consumer;
  };
  if (!cancel.handle) {
    erase_if(is_named);
    return;
  }
  Reader* reader = find(cancel.handle);
  if (reader == nullptr || !is_named(reader->consumer)) return;
  lines_[reader->line].erase(lines_[reader->line].iterator_to(*reader));
  readers_.erase(cancel.handle);
}

bool StreamReaders::remove_node(NodeId node) {
  return erase_if([node](const QueueConsumer& one) { return one.session.node == node; });
}

void StreamReaders::cancel_all(QueueEffects& effects) const {
  for (const auto& [handle, reader] : readers_) {
    const QueueConsumer& one = reader.consumer;
    if (reader.line == starting)
      effects.events.push_back(
          {one.session, ConsumeRefused{log_.ref(), one.channel, one.id, RequestStatus::undeliverable}});
    else
      effects.events.push_back({one.session, ConsumerCancelled{log_.ref(), one.channel, one.id}});
  }
}

void StreamReaders::on(const Ack& ack, QueueEffects& effects) {
  Reader* reader = find(handle_of_receipt(ack.first));
  // Credit for a message that has not reached the session would only send more of them.
  if (reader == nullptr || reader->consumer.session != ack.session || ack.outcome == AckOutcome::undelivered) return;
  const auto count = static_cast<std::uint32_t>(std::min<Position>(ack.last - ack.first + 1, reader->consumer.unacked));
  reader->consumer.unacked -= count;
  if (ack.outcome == AckOutcome::acked) effects.count(&MessageCounts::ack, count);
  on_credit(*reader);
}

void StreamReaders::on(const WindowUpdate& update) {
  Reader* reader = find(update.handle);
  if (reader == nullptr) return;
  reader->consumer.add_window(update.bytes);
  on_credit(*reader);
}

void StreamReaders::on_credit(Reader& reader) {
  if (reader.line == without_credit && reader.consumer.can_receive()) move(reader, ready);
}

// ---- deliveries ----

void StreamReaders::serve(bool knows_end, const Now& now, QueueEffects& effects) {
  while (knows_end && !lines_[starting].empty()) start(lines_[starting].front(), now, effects);
  if (std::exchange(served_end_, log_.readable_end()) != log_.readable_end()) wake(at_end);
  // The host asks only streams with chunks for their requests.
  if (log_.chunks()->empty()) {
    loads_.clear();
    wake(loading);
  }
  WorkBudget& of_all_streams = effects.streams->work;
  if (of_all_streams.spent()) return;
  WorkBudget work;
  for (work.refill(kServeUnits); has_work() && !work.spent(); work.spend(kReaderTurnUnits)) {
    Turn turn{lines_[ready].front(), now, work, effects};
    move(turn.reader, take_turn(turn));
  }
  of_all_streams.spend(static_cast<std::uint64_t>(kServeUnits - work.units_left()));
}

StreamReaders::Line StreamReaders::take_turn(Turn& turn) {
  Reader& reader = turn.reader;
  QueueConsumer& consumer = reader.consumer;
  reader.next = std::max(reader.next, log_.first_readable());
  if (reader.next >= served_end_) return at_end;
  DeferredConsumers* deferred = turn.effects.deferred_consumers;
  consumer.is_deferred = deferred != nullptr && deferred->defer(consumer.session, {log_.ref().id, consumer.handle});
  if (!consumer.can_receive()) return without_credit;
  const bool has_read_all = log_.visit(reader.next, served_end_, [&](const LogPiece& piece) {
    return piece.chunk != nullptr ? read_chunk(turn, piece)
                                  : offer(turn, piece.queued->message, piece.first, piece.arrival(turn.now));
  });
  if (has_read_all) return at_end;
  read_ahead(reader);
  if (turn.lacks_chunk) return loading;
  return consumer.can_receive() ? ready : without_credit;
}

bool StreamReaders::read_chunk(Turn& turn, const LogPiece& piece) {
  const std::vector<StoredMessage>* messages = cache_.find(log_.ref().id, piece.first);
  if (messages == nullptr) {
    turn.lacks_chunk = true;
    request(piece);
    return false;
  }
  for (auto at = std::ranges::lower_bound(*messages, piece.range.first, {}, &StoredMessage::position);
       at != messages->end() && at->position <= piece.range.last; ++at)
    if (!offer(turn, at->message, at->position, arrival_of(at->deadline))) return false;
  turn.reader.next = piece.range.last + 1;
  return true;
}

bool StreamReaders::offer(Turn& turn, const MessageRef& message, Position position, WallMs arrival) {
  Reader& reader = turn.reader;
  QueueConsumer& consumer = reader.consumer;
  reader.next = position + 1;
  turn.work.spend(kReadMessageUnits + message->properties().size() / kFilteredBytesPerUnit);
  // A chunk may have messages that a later owner did not take over.
  const std::optional<Offset> offset = log_.offsets().offset_of(position);
  if (offset && arrival >= reader.arguments.start.time_s * 1000) reader.seek_end = 0;
  if (offset && position >= reader.seek_end && reader.arguments.filter.matches(*message)) {
    Delivery delivery{message,
                      log_.ref(),
                      stream_receipt(consumer.handle, reader.delivered++),
                      consumer.channel,
                      consumer.id,
                      false,
                      CounterKind::stream_offset,
                      *offset};
    turn.effects.events.emplace_back(consumer.session, std::move(delivery));
    turn.effects.count(&MessageCounts::deliver);
    consumer.on_delivered(*message, turn.effects.window_reserve, turn.effects.replication != nullptr);
  }
  return consumer.can_receive() && ++turn.messages < kTurnMessagesMax && !turn.work.spent();
}

// ---- chunks ----

// A chunk that the cache drops before its turn is read again only on demand, so a small cache causes no endless reads.
void StreamReaders::read_ahead(Reader& reader) {
  std::uint64_t bytes = 0;
  const Position from = log_.chunks()->next_first(0, reader.next).value_or(served_end_);
  std::size_t pieces = 0;
  log_.visit(from, served_end_, [&](const LogPiece& piece) {
    bytes += loaded_bytes(piece);
    if (bytes > bytes_ahead_ || ++pieces > kStreamLoadsMax / std::min(size(), kStreamLoadsMax / 2)) return false;
    if (piece.chunk == nullptr || piece.first < reader.requested_end) return true;
    if (cache_.find(log_.ref().id, piece.first) == nullptr && !request(piece)) return false;
    reader.requested_end = piece.first + 1;
    return true;
  });
}

bool StreamReaders::request(const LogPiece& piece) {
  std::uint64_t bytes = 0;
  for (const Load& load : loads_) {
    if (load.chunk == piece.first) return true;
    bytes += load.bytes;
  }
  if (loads_.size() == kStreamLoadsMax || bytes > bytes_ahead_) return false;
  loads_.push_back({piece.first, loaded_bytes(piece)});
  return true;
}

void StreamReaders::take_chunk_requests(std::size_t bytes_ahead, std::vector<ChunkRequest>& loads) {
  bytes_ahead_ = bytes_ahead;
  for (Load& load : loads_)
    if (!std::exchange(load.is_taken, true)) loads.push_back({log_.ref(), 0, load.chunk});
}

bool StreamReaders::on_chunk_loaded(Position chunk, const std::vector<StoredMessage>& messages) {
  if (std::erase_if(loads_, [chunk](const Load& load) { return load.chunk == chunk; }) == 0) return false;
  if (size() != 0) cache_.put(log_.ref().id, chunk, messages);
  wake(loading);
  return true;
}

void StreamReaders::check_invariants() const {
  std::size_t in_lines = 0;
  for (std::size_t line = 0; line < lines_.size(); ++line)
    for (const Reader& reader : lines_[line]) {
      WARREN_CHECK(reader.line == line, "a reader is in the line of its reason to wait");
      WARREN_CHECK(line != without_credit || !reader.consumer.can_receive(), "a reader with credit is served");
      ++in_lines;
    }
  WARREN_CHECK(in_lines == readers_.size(), "each reader is in one line");
  WARREN_CHECK(served_end_ <= log_.readable_end(), "readers see only committed messages");
  WARREN_CHECK(loads_.size() <= kStreamLoadsMax, "a stream reads a bounded number of chunks at once");
  WARREN_CHECK(lines_[loading].empty() || !loads_.empty(), "a reader waits for a chunk only while one is read");
}

}  // namespace warren::broker
