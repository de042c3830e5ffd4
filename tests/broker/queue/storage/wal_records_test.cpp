#include "broker/queue/storage/wal_records.hpp"

#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "base/rng.hpp"
#include "tests/broker/queue/storage/bytes.hpp"

namespace warren::wal_records_test {

using namespace warren::broker;
using namespace warren::broker::testing;

namespace {

constexpr QueueId kOne{1};
constexpr QueueId kTwo{2};

MessageRef small_message(std::string_view body) { return make_message("", "k", literal("\x00\x00"), body, {}); }

// Returns the records as text: "enqueue 1:5-5 body", "settled 1:5-7", ...
std::vector<std::string> read_lines(std::string_view chunk, bool* ok = nullptr) {
  static constexpr const char* kTags[] = {"", "queue", "enqueue", "again", "settled", "delivered", "definition"};
  std::vector<std::string> lines;
  WalRecordReader walk(chunk);
  while (const WalRecord* record = walk.next()) {
    std::string line = kTags[static_cast<std::size_t>(record->tag)];
    if (record->tag == RecordTag::definition) {
      lines.push_back(line + (record->erased ? " -" : " +") + std::string(record->key) + "=" +
                      std::string(record->value));
      continue;
    }
    line += " " + std::to_string(record->queue.value) + ":" + std::to_string(record->first) + "-" +
            std::to_string(record->last);
    if (record->tag == RecordTag::delivered) line += " level " + std::to_string(record->priority);
    if (record->has_message()) {
      const MessageRef message = record->message.build();
      line += " " + std::string(message->body());
      if (record->deadline != kNever) line += " until " + std::to_string(record->deadline);
    }
    lines.push_back(line);
  }
  if (ok != nullptr) *ok = walk.ok();
  return lines;
}

std::string take_bytes(WalRecordWriter& writer, std::size_t header = 0) {
  return std::string(writer.take().view()).substr(header);
}

using Lines = std::vector<std::string>;

}  // namespace

TEST_CASE("records are encoded as the format says") {
  WalRecordWriter writer;
  writer.begin({});
  writer.enqueue(QueueId(300), 5, small_message("b"), kNever);
  writer.enqueue(QueueId(300), 6, small_message("c"), 9);
  writer.removed(QueueId(300), 5, 7);
  writer.delivered(QueueId(300), 3, 6);
  writer.definition("key", "value", false);
  writer.definition("key", "", true);
  const std::string message = literal("\x00\x00\x02\x01\x00\x01k\x00\x00");
  CHECK(take_bytes(writer) == literal("\x01\xac\x02\x05"
                                      "\x02\x00") +
                                  message + "b" + literal("\x02\x0a") + message + "c" +
                                  literal("\x04\x05\x02"
                                          "\x05\x03\x06"
                                          "\x06\x00\x03key\x05value"
                                          "\x06\x01\x03key\x00"));
}

TEST_CASE("a message for several queues is written once") {
  WalRecordWriter writer;
  writer.begin({});
  const MessageRef shared = small_message(std::string(500, 's'));
  const MessageRef copy = shared;
  writer.enqueue(kOne, 1, shared, kNever);
  writer.enqueue(kTwo, 1, shared, 100);
  writer.enqueue(kTwo, 2, shared, kNever);
  const std::size_t bytes = writer.bytes();
  CHECK(bytes < 560);
  const std::string body(500, 's');
  CHECK(read_lines(take_bytes(writer)) ==
        Lines{"enqueue 1:1-1 " + body, "again 2:1-1 " + body + " until 100", "again 2:2-2 " + body});
}

TEST_CASE("large messages are written once each, in whatever order their queues come") {
  const std::vector<MessageRef> messages{small_message(std::string(5000, 'a')), small_message(std::string(5000, 'b'))};
  const std::vector<MessageRef> of_other_queues = messages;
  WalRecordWriter writer;
  writer.begin({});
  for (const QueueId queue : {kOne, kTwo})
    for (const Position position : {1, 2}) writer.enqueue(queue, position, messages[position - 1], kNever);
  CHECK(writer.bytes() < 10'100);
  CHECK(read_lines(take_bytes(writer)).back() == "again 2:2-2 " + std::string(5000, 'b'));
}

TEST_CASE("messages with the same large body have it once, but only with the feature for that") {
  const MessageRef first = small_message(std::string(5000, 'c'));
  const MessageRef second = derive_message("dead", "letter", first->properties(), *first, {.dead_lettered = true});
  using enum WalRecordWriter::LargeMessages;
  for (const auto large_messages : {copied, shared}) {
    WalRecordWriter writer(large_messages);
    writer.begin({});
    writer.enqueue(kOne, 1, first, kNever);
    writer.enqueue(kTwo, 7, second, 100);
    const std::string bytes = take_bytes(writer);
    CHECK(bytes.size() / 5000 == (large_messages == shared ? 1 : 2));
    WalRecordReader reader(bytes);
    REQUIRE(reader.next() != nullptr);
    const WalRecord* record = reader.next();
    REQUIRE(record != nullptr);
    CHECK(record->tag == (large_messages == shared ? RecordTag::enqueue_same_body : RecordTag::enqueue));
    CHECK((record->queue == kTwo && record->first == 7 && record->deadline == 100));
    const MessageRef read = record->message.build();
    CHECK((read->exchange() == "dead" && read->traits().dead_lettered && read->body() == first->body()));
    WalRecordReader truncated(std::string_view(bytes).substr(0, bytes.size() - 1));
    CHECK((truncated.next() != nullptr && truncated.next() == nullptr && !truncated.ok()));
  }
}

TEST_CASE("a new position refers to its large message in a recent batch, if all nodes can read that") {
  const MessageRef first = small_message(std::string(5000, 'd'));
  WalRecordWriter writer(WalRecordWriter::LargeMessages::shared);
  writer.begin({}, 1000);
  writer.enqueue_new(kOne, 1, first, kNever, WalBypass::never);
  const std::string earlier_batch = take_bytes(writer);

  MessageRef again = small_message(first->body());
  std::uint64_t lsn = 10'000;
  bool is_new = true;
  bool refers = false;
  SUBCASE("an equal message") { refers = true; }
  SUBCASE("another head") { again = with_traits(*first, {.priority = 1}); }
  SUBCASE("a position that may have been removed") { is_new = false; }
  SUBCASE("too far back") { lsn += kEarlierDistanceMax; }
  SUBCASE("in another segment") { writer.forget_written(); }
  writer.begin({}, lsn);
  if (is_new)
    writer.enqueue_new(kTwo, 7, again, 100, WalBypass::never);
  else
    writer.enqueue(kTwo, 7, again, 100);
  const std::string batch = take_bytes(writer);
  CHECK((batch.size() < 20) == refers);

  EarlierMessages earlier;
  if (refers) {
    WalRecordReader alone(batch, lsn, earlier);
    const WalRecord* record = alone.next();
    REQUIRE(record != nullptr);
    CHECK((record->first == 7 && !record->has_message()));
  }
  REQUIRE(WalRecordReader(earlier_batch, 1000, earlier).next() != nullptr);
  WalRecordReader reader(batch, lsn, earlier);
  const WalRecord* record = reader.next();
  REQUIRE((record != nullptr && record->has_message()));
  CHECK((record->queue == kTwo && record->first == 7 && record->deadline == 100));
  CHECK((record->message.build()->body() == first->body() && record->message.build()->traits() == again->traits()));
}

TEST_CASE("records for peers refer to large messages, and their reader returns the same objects") {
  const MessageRef small = small_message("s");
  const MessageRef large = small_message(std::string(5000, 'd'));
  const std::vector<MessageRef> messages{small, large, small, large};
  WalRecordWriter writer(WalRecordWriter::LargeMessages::referred);
  writer.begin({});
  for (std::size_t i = 0; i < messages.size(); ++i) writer.enqueue(kOne, i + 1, messages[i], kNever);
  const PeerRecordsRef records = writer.take_for_peers();
  CHECK(records->bytes.size() < 100);
  CHECK(records->whole_bytes() > 10'000);
  WalRecordReader reader(*records);
  for (const MessageRef& message : messages) {
    const MessageRef read = reader.next()->message.build();
    CHECK(read->body() == message->body());
    CHECK((read.get() == message.get()) == message->is_large());
  }
  CHECK((reader.next() == nullptr && reader.ok()));
}

TEST_CASE("a record refers only to messages in its own batch") {
  WalRecordWriter writer;
  const MessageRef shared = small_message("s");
  const MessageRef copy = shared;
  writer.begin({});
  writer.enqueue(kOne, 1, shared, kNever);
  take_bytes(writer);
  writer.begin({});
  writer.enqueue(kTwo, 1, shared, kNever);
  CHECK(read_lines(take_bytes(writer)) == Lines{"enqueue 2:1-1 s"});
}

TEST_CASE("records are appended to the buffer, and back references do not count its former contents") {
  WalRecordWriter writer;
  ByteBuffer header;
  header.append("header");
  writer.begin(std::move(header));
  CHECK((writer.begun() && writer.empty()));
  const MessageRef shared = small_message("s");
  const MessageRef copy = shared;
  writer.enqueue(kOne, 1, shared, kNever);
  writer.enqueue(kTwo, 9, shared, kNever);
  CHECK(read_lines(take_bytes(writer, 6)) == Lines{"enqueue 1:1-1 s", "again 2:9-9 s"});
  CHECK_FALSE(writer.begun());
}

TEST_CASE("a dropped chunk is decoded as it was encoded, and is invalid without a position") {
  WalRecordWriter writer;
  writer.begin({});
  writer.chunk_dropped(kOne, 2, 5, 9);
  const std::string bytes(writer.take().view());
  WalRecordReader walk(bytes);
  const WalRecord* record = walk.next();
  REQUIRE(record != nullptr);
  CHECK(record->tag == RecordTag::chunk_dropped);
  CHECK(record->queue == kOne);
  CHECK((record->priority == 2 && record->first == 5 && record->last == 9));
  CHECK((walk.next() == nullptr && walk.ok()));
  std::string nowhere = bytes;
  nowhere[nowhere.size() - 2] = 0;
  WalRecordReader bad(nowhere);
  CHECK((bad.next() == nullptr && !bad.ok()));
}

TEST_CASE("touched queues have the full range of positions, even if enqueues go backwards for a mirror") {
  WalRecordWriter writer;
  writer.begin({});
  writer.enqueue(kOne, 7, small_message("a"), kNever);
  writer.enqueue(kOne, 2, small_message("b"), kNever);
  writer.enqueue(kOne, 5, small_message("c"), kNever);
  REQUIRE(writer.touched().size() == 1);
  CHECK(writer.touched()[0].first == 2);
  CHECK(writer.touched()[0].last == 7);
}

TEST_CASE("the writer returns the touched queues and the positions enqueued there") {
  WalRecordWriter writer;
  writer.begin({});
  writer.enqueue(kOne, 4, small_message("a"), kNever);
  writer.enqueue(kOne, 9, small_message("b"), kNever);
  writer.removed(kTwo, 1, 3);
  writer.delivered(kOne, 0, 9);
  REQUIRE(writer.touched().size() == 3);
  CHECK(writer.touched()[0].queue == kOne);
  CHECK(writer.touched()[0].first == 4);
  CHECK(writer.touched()[0].last == 9);
  CHECK(writer.touched()[1].queue == kTwo);
  CHECK(writer.touched()[1].first == 0);
  CHECK(writer.touched()[2].queue == kOne);
  CHECK(writer.touched()[2].first == 0);
  CHECK(read_lines(take_bytes(writer)) ==
        Lines{"enqueue 1:4-4 a", "enqueue 1:9-9 b", "settled 2:1-3", "delivered 1:9-9 level 0"});
  writer.begin({});
  CHECK(writer.touched().empty());
}

TEST_CASE("random records are decoded as they were encoded") {
  Rng rng(3);
  for (int round = 0; round < 300; ++round) {
    WalRecordWriter writer;
    writer.begin({});
    Lines expected;
    std::vector<Position> next(4, 1);
    std::vector<MessageRef> messages;
    for (std::uint64_t i = 0, count = rng.below(30); i < count; ++i) {
      const std::uint64_t number = 1 + rng.below(3);
      const std::string place = std::to_string(number) + ":";
      if (rng.one_in(4)) {
        const Position first = 1 + rng.below(100), last = first + rng.below(5);
        writer.removed(QueueId(number), first, last);
        expected.push_back("settled " + place + std::to_string(first) + "-" + std::to_string(last));
        continue;
      }
      const bool again = !messages.empty() && rng.one_in(2);
      if (!again) messages.push_back(small_message("b" + std::to_string(i)));
      next[number] += rng.below(2);
      const Position position = next[number]++;
      const MessageRef held = messages.back();  // like a reference of another queue
      writer.enqueue(QueueId(number), position, messages.back(), kNever);
      expected.push_back((again ? "again " : "enqueue ") + place + std::to_string(position) + "-" +
                         std::to_string(position) + " " + std::string(messages.back()->body()));
    }
    const bool none = expected.empty();
    CHECK(writer.empty() == none);
    REQUIRE(read_lines(take_bytes(writer)) == expected);
  }
}

TEST_CASE("a truncated batch is invalid, except between records") {
  WalRecordWriter writer;
  writer.begin({});
  const MessageRef shared = small_message("abc");
  const MessageRef copy = shared;
  writer.enqueue(kOne, 1, shared, 7);
  writer.enqueue(kTwo, 1, shared, 7);
  writer.removed(kTwo, 1, 300);
  writer.delivered(kTwo, 3, 300);
  writer.definition("key", "value", false);
  const std::string chunk = take_bytes(writer);
  std::size_t ends = 0;
  for (std::size_t length = 1; length <= chunk.size(); ++length) {
    bool ok = false;
    read_lines(chunk.substr(0, length), &ok);
    ends += ok;
  }
  // Seven records, including the two that select a queue.
  CHECK(ends == 7);
}

TEST_CASE("a reader stops at an invalid record") {
  const std::string queue = literal("\x01\x01\x01");
  const std::string message = literal("\x00\x00\x02\x00\x00\x00\x00\x00");
  for (const std::string& bad :
       {literal("\x00"), literal("\x07"), literal("\xff"),                    // unknown tag
        literal("\x02\x00") + message,                                        // no queue
        literal("\x04\x01\x01"), literal("\x05\x00\x01"),                     // no queue
        literal("\x01\x01\x00\x02\x00") + message,                            // no position
        queue + literal("\x04\x00\x01"),                                      // removes position zero
        queue + literal("\x04\x05\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01"),  // the end wraps around
        queue + literal("\x03\x00\x04"),                                      // refers to before the batch
        queue + literal("\x03\x00\x00"),                                      // refers to itself
        queue + literal("\x03\x00\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01"), literal("\x06\x00\x7f")}) {
    bool ok = true;
    const Lines lines = read_lines(bad, &ok);
    CHECK(lines.empty());
    CHECK_FALSE(ok);
  }
}

TEST_CASE("random bytes never lead outside the batch") {
  Rng rng(4);
  std::size_t records = 0;
  for (int round = 0; round < 20'000; ++round) {
    std::string chunk = literal("\x01\x01\x01");
    if (rng.one_in(2)) chunk += literal("\x02\x00\x00\x00\x02\x00\x00\x00\x00\x00");
    chunk += random_bytes(rng, 40);
    WalRecordReader walk(chunk);
    while (const WalRecord* record = walk.next()) {
      ++records;
      if (!record->has_message()) continue;
      const std::string_view body = record->message.parts().body;
      CHECK(body.data() >= chunk.data());
      CHECK(body.data() + body.size() <= chunk.data() + chunk.size());
    }
  }
  CHECK(records > 10'000);
}

TEST_CASE("records with spliced bodies have the same bytes as those with copies") {
  const MessageRef small = small_message("s");
  const MessageRef first = small_message(std::string(5000, 'e'));
  const MessageRef second = small_message(std::string(6000, 'f'));
  const MessageRef dead = derive_message("dead", "letter", second->properties(), *second, {.dead_lettered = true});
  const auto write = [&](std::size_t spliced_bytes_min) {
    WalRecordWriter writer(WalRecordWriter::LargeMessages::shared);
    writer.splice_bodies_from(spliced_bytes_min);
    writer.begin({});
    Position position = 0;
    for (const MessageRef& message : {small, first, small, small, second, first, dead})
      writer.enqueue(kOne, ++position, message, kNever);
    const std::size_t bytes = writer.bytes();
    SplicedBytes records = writer.take_spliced();
    CHECK(records.size() == bytes);
    return records;
  };
  const SplicedBytes copied = write(6001);
  CHECK(write(6000).joined() == copied.buffer().view());
  CHECK(write(5000).joined() == copied.buffer().view());
  CHECK(write(5000).buffer().size() == copied.size() - 11'000);
}

}  // namespace warren::wal_records_test
