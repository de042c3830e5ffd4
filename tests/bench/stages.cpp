// bench-stages: measures the path of a transient message of 16 bytes through a shard, stage by stage, and checks that
// it allocates nothing from the heap. Exits with 1 if it does.
#include <fmt/core.h>

#include <cstdlib>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/pool.hpp"
#include "broker/queue/queue_types.hpp"
#include "tests/bench/allocations.hpp"
#include "tests/bench/in_process.hpp"
#include "tests/bench/timing.hpp"
#include "tests/broker/exchange/whole_route.hpp"

namespace warren::bench {
namespace {

// As many publishes as a client sends in one write and a shard reads in one input.
constexpr std::uint64_t kMessages = 700;
constexpr int kWarmup = 500;
constexpr int kRounds = 101;
constexpr int kStepsPerRound = 20;
constexpr int kCountedSteps = 2000;
constexpr std::string_view kBody = "sixteen octets.!";
constexpr std::string_view kQueue = "bench-stages.0";
constexpr std::string_view kUnboundExchange = "nowhere";
constexpr Now kNow{1, 0};

ByteBuffer encoded_publishes(std::string_view exchange, std::string_view key, std::uint64_t messages = kMessages) {
  ByteBuffer bytes;
  for (std::uint64_t i = 0; i < messages; ++i) append_publish(bytes, exchange, key, kBody);
  return bytes;
}

// Times `step`, which handles kMessages and calls its argument with the part that counts.
template <class Step>
RoundTimes measure(Step step) {
  for (int i = 0; i < kWarmup; ++i) step([](auto part) { part(); });
  RoundTimes rounds;
  for (int round = 0; round < kRounds; ++round) {
    double ns = 0;
    for (int i = 0; i < kStepsPerRound; ++i)
      step([&](auto part) {
        const double begin = thread_ns();
        part();
        ns += thread_ns() - begin;
      });
    rounds.add(ns, kMessages * kStepsPerRound);
  }
  return rounds;
}

// ---- the whole path, and the same path to an exchange without queues ----

class MessagePath {
 public:
  MessagePath() : publisher_(shard_.connect()), consumer_(shard_.connect()) {
    shard_.send(publisher_, amqp::QueueDeclare{.queue = kQueue});
    shard_.send(publisher_, amqp::ExchangeDeclare{.exchange = kUnboundExchange, .type = "fanout"});
    shard_.send(consumer_, amqp::BasicConsume{.queue = kQueue, .no_ack = true});
  }

  void publish(const ByteBuffer& bytes) { shard_.receive(publisher_, bytes.view()); }
  std::uint64_t written_bytes() const { return shard_.written_bytes(); }

 private:
  InProcessShard shard_;
  SessionId publisher_;
  SessionId consumer_;
};

RoundTimes measure_path(std::string_view exchange, std::string_view key) {
  MessagePath path;
  const ByteBuffer bytes = encoded_publishes(exchange, key);
  return measure([&](auto timed) { timed([&] { path.publish(bytes); }); });
}

// Splits and assembles frames, and does nothing else with them.
RoundTimes measure_frames() {
  const ByteBuffer bytes = encoded_publishes("", kQueue);
  amqp::FrameReader reader;
  amqp::ContentAssembler content;
  std::uint64_t octets = 0;
  RoundTimes rounds = measure([&](auto timed) {
    timed([&] {
      reader.feed(bytes.view());
      amqp::Frame frame;
      amqp::ContentHeader header;
      while (reader.next(frame) == amqp::FrameReader::ReadStatus::frame) {
        if (frame.is(amqp::FrameType::method))
          content.begin(amqp::method_id(frame.payload));
        else if (frame.is(amqp::FrameType::header))
          content.header(frame.payload, header);
        else
          content.body(frame.payload, frame.last);
        octets += frame.payload.size();
      }
    });
  });
  WARREN_CHECK(octets != 0, "frames were read");
  return rounds;
}

// ---- single stages ----

RoundTimes measure_route() {
  broker::Catalog catalog;
  for (const broker::Command& command : broker::default_definitions("")) apply_command(catalog, command);
  const VhostId vhost = catalog.find_vhost("/")->id;
  broker::QueueDefinition queue;
  queue.vhost = vhost;
  queue.name = kQueue;
  apply_command(catalog, broker::DeclareQueue{queue});
  const broker::Exchange& exchange = *catalog.find_exchange(vhost, "");
  broker::Router router(catalog);
  Rng rng(1);
  std::size_t found = 0;
  RoundTimes rounds = measure([&](auto timed) {
    timed([&] {
      for (std::uint64_t i = 0; i < kMessages; ++i) found += whole_route(router, exchange, kQueue, {}, rng).size();
    });
  });
  WARREN_CHECK(found != 0, "the queue is found");
  return rounds;
}

broker::MessageRef test_message() {
  broker::MessageBuilder draft("", kQueue, amqp::kNoProperties, kBody.size(), {});
  draft.append(kBody);
  return draft.finish();
}

constexpr SessionRef kSession{SessionId(1), NodeId(1), 0};
constexpr broker::ConsumerId kConsumer{1};

// Enqueues and delivers. The window is updated now and then, as on the whole path.
RoundTimes measure_queue() {
  const QueueRef ref{QueueId(1), Epoch(1)};
  const std::unique_ptr<broker::Queue> queue = broker::queue_type_info(broker::QueueType::classic).make(ref, {}, kNow);
  std::vector<broker::AddressedEvent> events;
  std::vector<broker::RejectedPublish> rejected_publishes;
  std::vector<broker::DeletionRequest> deletions;
  broker::WalRecordWriter wal_records;
  std::vector<broker::AddressedEvent> durable_events;
  std::vector<broker::ChunkKey> erased_chunks;
  broker::QueueEffects effects{events, rejected_publishes, deletions, wal_records, durable_events, erased_chunks};
  broker::Consume consumer;
  consumer.session = kSession;
  consumer.channel = {1, kChannel};
  consumer.consumer = kConsumer;
  consumer.no_ack = true;
  broker::AddressedCommand attach{ref, std::move(consumer)};
  queue->step({&attach, 1}, kNow, effects);
  const broker::ConsumerHandle handle = std::get<broker::ConsumeOk>(events.front().event).handle;
  const broker::MessageRef message = test_message();
  const std::int64_t window = broker::delivery_window_bytes(*message) * static_cast<std::int64_t>(kMessages);
  std::vector<broker::AddressedCommand> commands;
  return measure([&](auto timed) {
    commands.clear();
    events.clear();
    for (std::uint64_t i = 0; i < kMessages; ++i)
      commands.push_back({ref, broker::Enqueue{message, kSession, {1, kChannel}, 0}});
    timed([&] {
      queue->step(commands, kNow, effects);
      queue->end_batch(kNow, effects);
      broker::AddressedCommand update{ref, broker::WindowUpdate{handle, window}};
      queue->step({&update, 1}, kNow, effects);
    });
    WARREN_CHECK(events.size() == kMessages, "every message is delivered");
  });
}

// Encodes the three frames of each delivery.
RoundTimes measure_encode() {
  const broker::MessageRef message = test_message();
  ByteBuffer out;
  std::uint64_t tag = 0;
  constexpr std::string_view kTag = "amq.ctag-0123456789abcdefghijkl";
  return measure([&](auto timed) {
    out.clear();
    timed([&] {
      for (std::uint64_t i = 0; i < kMessages; ++i) {
        amqp::append_deliver(out, kChannel, kTag, ++tag, false, message->encoded_names(), message->properties(),
                             message->body_bytes());
        amqp::append_body_frame(out, kChannel, message->body());
      }
    });
  });
}

void print_row(std::string_view stage, double median, std::optional<double> fastest = {}) {
  fmt::print("| {:<58} | {:>6.1f} | {:>7} |\n", stage, median, fastest ? fmt::format("{:.1f}", *fastest) : "");
}

void print_row(std::string_view stage, RoundTimes& rounds) { print_row(stage, rounds.median(), rounds.fastest()); }

void print_stages() {
  RoundTimes frames = measure_frames();
  RoundTimes incoming = measure_path(kUnboundExchange, kQueue);
  RoundTimes route = measure_route();
  RoundTimes queue = measure_queue();
  RoundTimes encode = measure_encode();
  RoundTimes whole = measure_path("", kQueue);
  fmt::print("| stage, ns per message                                      | median | fastest |\n");
  fmt::print("| ---------------------------------------------------------- | -----: | ------: |\n");
  print_row("frames split and assembled (alone)", frames);
  print_row("parse frames, assemble the message, look up cached route", incoming);
  print_row("route, by the router (on the path the session caches it)", route);
  print_row("enqueue and deliver in the queue", queue);
  print_row("encode", encode);
  print_row("the rest: session and queue events, step overhead",
            whole.median() - incoming.median() - queue.median() - encode.median());
  print_row("the whole path through the shard", whole);
}

// A counter that misses a function would find no allocations, so each is checked.
void check_counter() {
  pool::release(pool::allocate(1), 1);  // the first use in a thread allocates more
  const std::uint64_t before = allocations();
  ByteBuffer buffer;
  buffer.extend(1);
  void* message = pool::allocate(limits::kReadBytesMax);
  pool::release(message, limits::kReadBytesMax);
  const std::vector<int> numbers(1);
  WARREN_CHECK(allocations() - before == 3, "realloc, malloc and operator new are counted");
}

// Counts the allocations of the path after all buffers have grown, with `messages` in each step.
std::uint64_t count_allocations(std::uint64_t messages) {
  MessagePath path;
  const ByteBuffer bytes = encoded_publishes("", kQueue, messages);
  for (int i = 0; i < kWarmup; ++i) path.publish(bytes);
  const std::uint64_t written_before = path.written_bytes();
  const std::uint64_t before = allocations();
  record_stacks(true);
  for (int i = 0; i < kCountedSteps; ++i) path.publish(bytes);
  record_stacks(false);
  const std::uint64_t found = allocations() - before;
  const std::uint64_t counted = messages * kCountedSteps;
  WARREN_CHECK(path.written_bytes() - written_before >= counted * kBody.size(), "messages are delivered");
  fmt::print("{} heap allocations for {} messages in steps of {} ({:.4f} per message)\n", found, counted, messages,
             static_cast<double>(found) / static_cast<double>(counted));
  return found;
}

// Messages in the largest input that a shard gets.
std::uint64_t messages_per_read() { return limits::kReadBytesMax / (encoded_publishes("", kQueue).size() / kMessages); }

}  // namespace
}  // namespace warren::bench

// With an argument N, runs only the path, N thousand steps, for a profiler. With --allocations, measures no times.
int main(int argc, char** argv) {
  using namespace warren::bench;
  if (argc > 1 && std::string_view(argv[1]) != "--allocations") {
    MessagePath path;
    const warren::ByteBuffer bytes = encoded_publishes("", kQueue);
    for (int i = 0; i < std::atoi(argv[1]) * 1000; ++i) path.publish(bytes);
    return 0;
  }
  if (argc == 1) print_stages();
  check_counter();
  fmt::print("\nin steady state:\n");
  const std::uint64_t found = count_allocations(kMessages) + count_allocations(messages_per_read());
  if (found == 0) return 0;
  print_stacks();
  return 1;
}
