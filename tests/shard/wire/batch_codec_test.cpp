#include "shard/wire/batch_codec.hpp"

#include <doctest/doctest.h>

#include <set>

#include "tests/broker/queue/storage/bytes.hpp"
#include "tests/shard/wire/batch_samples.hpp"

namespace warren::batch_codec_test {

using namespace warren::shard;
using namespace warren::shard::testing;
using broker::testing::literal;

namespace {

std::string encoded(const ShardBatch& batch) {
  std::string bytes;
  encode(batch, bytes);
  return bytes;
}

bool is_valid(std::string_view bytes) {
  ShardBatch batch;
  return decode(bytes, batch);
}

ShardBatch encode_and_decode(const ShardBatch& batch) {
  ShardBatch back;
  REQUIRE(decode(encoded(batch), back));
  return back;
}

ShardBatch batch_with(broker::QueueCommand command) {
  ShardBatch batch;
  batch.queue_commands.push_back({kQueue, std::move(command)});
  return batch;
}

broker::Enqueue enqueue(const broker::MessageRef& message) { return {message, kSession, kChannel, 0}; }

}  // namespace

TEST_CASE("a publish says that it belongs to a transaction") {
  broker::Enqueue publish = enqueue(sample_message("hi"));
  publish.needs_wal = true;
  const ShardBatch batch = batch_with(publish);
  CHECK(std::get<broker::Enqueue>(encode_and_decode(batch).queue_commands[0].command).needs_wal);
}

TEST_CASE("a batch has these bytes in every version") {
  CHECK(encoded({}) == literal("\x00\x00\x00\x00\x00\x00\x00\x00"));
  broker::Enqueue enqueue{sample_message("hi"), kSession, kChannel, 200};
  enqueue.route = broker::RouteBasis::current_on_peer();
  ShardBatch batch = batch_with(std::move(enqueue));
  batch.from = 2;
  batch.catalog_revision = Revision(300);
  batch.publish_bytes = 66;
  batch.credit_bytes = 1;
  batch.session_events.push_back({kSession, broker::PublishConfirmed{kChannel, 1, 5}});
  batch.session_messages.push_back({kSession, broker::ReplyConsumerStatus{kChannel, true}});
  batch.replication.push_back({kQueue, mirror::ReplicationAck{5, 7, 8}});
  CHECK(encoded(batch) ==
        literal("\x02\xac\x02\x42\x01"
                "\x01\x01\xac\x02\x02"          // one command, an enqueue, to queue 300 in epoch 2
                "\x01\x01\x01\x02\x02\x02"      // a message: persistent, priority 1, two lengths
                "ex\x03key\x00\x00hi"           //
                "\x83\x80\x14\x07\x03\x09\x04"  // session, node, shard; channel
                "\xc8\x01\x00\x00"              // sequence, two flags
                "\x01\x21\x83\x80\x14\x07\x03\x09\x04\x01\x05"
                "\x01\x42\x83\x80\x14\x07\x03\x09\x04\x01"
                "\x01\x63\xac\x02\x02\x05\x07\x08"));  // a mirror has stored batch 7 and received batch 8
}

TEST_CASE("every type of message is decoded as it was encoded") {
  const ShardBatch batch = sample_batch();
  const ShardBatch back = encode_and_decode(batch);
  CHECK(print(back) == print(batch));
  CHECK(encoded(back) == encoded(batch));
}

TEST_CASE("the sample has every type of message") {
  std::set<std::size_t> commands;
  std::set<std::size_t> events;
  const ShardBatch batch = sample_batch();
  for (const broker::AddressedCommand& addressed : batch.queue_commands) commands.insert(addressed.command.index());
  for (const broker::AddressedEvent& addressed : batch.session_events) events.insert(addressed.event.index());
  CHECK(commands.size() == std::variant_size_v<broker::QueueCommand>);
  // StreamCommitted has no form on the wire.
  CHECK(events.size() + 1 == std::variant_size_v<broker::QueueEvent>);
  std::set<std::size_t> contents;
  for (const mirror::ReplicationMessage& message : batch.replication) contents.insert(message.content.index());
  CHECK(contents.size() == std::variant_size_v<mirror::ReplicationBody>);
  std::set<std::size_t> session_messages;
  for (const broker::SessionMessage& message : batch.session_messages) session_messages.insert(message.content.index());
  CHECK(session_messages.size() + 2 == std::variant_size_v<decltype(broker::SessionMessage::content)>);
}

TEST_CASE("numbers keep their value up to the last bit") {
  ShardBatch batch;
  batch.from = 0xffff;
  batch.catalog_revision = Revision(~0ull);
  batch.publish_bytes = std::numeric_limits<std::int64_t>::max();
  for (const std::int64_t bytes : {std::numeric_limits<std::int64_t>::min(), std::int64_t{-1}, std::int64_t{0},
                                   std::numeric_limits<std::int64_t>::max()})
    batch.queue_commands.push_back(
        {{QueueId(~0ull), Epoch(~0ull)}, broker::WindowUpdate{broker::ConsumerHandle(~0ull), bytes}});
  batch.queue_commands.push_back({kQueue, broker::Get{{SessionId(~0ull), NodeId(~0u), 0xffff}, {~0u, 0xffff}, false}});
  CHECK(print(encode_and_decode(batch)) == print(batch));
}

TEST_CASE("a message for several queues is sent once, and arrives as one") {
  const broker::MessageRef large = sample_message(std::string(10'000, 'x'));
  ShardBatch batch;
  for (int i = 0; i < 5; ++i) batch.queue_commands.push_back({kQueue, enqueue(large)});
  CHECK(encoded(batch).size() < 10'200);
  const ShardBatch back = encode_and_decode(batch);
  CHECK(print(back) == print(batch));
  const auto* first = std::get_if<broker::Enqueue>(&back.queue_commands.front().command);
  const auto* last = std::get_if<broker::Enqueue>(&back.queue_commands.back().command);
  CHECK(first->message.get() == last->message.get());
}

TEST_CASE("if messages repeat, the last few are sent once, and all arrive") {
  std::vector<broker::MessageRef> messages;
  for (int i = 0; i < 20; ++i) messages.push_back(sample_message(std::string(1000, static_cast<char>('a' + i))));
  Rng rng(1);
  for (const std::uint64_t different : {8, 20}) {
    ShardBatch batch;
    for (int i = 0; i < 300; ++i) batch.queue_commands.push_back({kQueue, enqueue(messages[rng.below(different)])});
    CHECK(print(encode_and_decode(batch)) == print(batch));
    CHECK((encoded(batch).size() < 20'000) == (different == 8));
  }
}

TEST_CASE("a truncated batch is rejected, at every byte") {
  const std::string bytes = encoded(sample_batch());
  for (std::size_t length = 0; length < bytes.size(); ++length) CHECK_FALSE(is_valid(bytes.substr(0, length)));
  CHECK_FALSE(is_valid(bytes + '\0'));
  CHECK(is_valid(bytes));
}

TEST_CASE("invalid values are rejected") {
  const std::string head = literal("\x00\x00\x00\x00");
  const std::string tail = literal("\x00\x00\x00");
  CHECK_FALSE(is_valid(literal("\x80\x80\x04\x00\x00\x00\x00\x00\x00")));  // a shard beyond 16 bits
  CHECK_FALSE(
      is_valid(literal("\x00\x00\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01\x00\x00\x00\x00")));  // bytes below zero
  CHECK_FALSE(is_valid(head + literal("\xff\xff\xff\xff\xff\xff\xff\xff\x7f") + tail));        // a lot of commands
  CHECK(is_valid(head + literal("\x01\x07\x01\x01\x01\x01\x00") + tail));                      // a pause
  CHECK_FALSE(is_valid(head + literal("\x01\x07\x01\x01\x01\x02\x00") + tail));                // neither yes nor no
  CHECK_FALSE(is_valid(head + literal("\x01\x00\x01\x01\x01\x01") + tail));                    // no tag at all
  CHECK_FALSE(is_valid(head + literal("\x01\x21\x01\x01\x01\x01") + tail));                    // an event for a queue
  CHECK_FALSE(is_valid(head + literal("\x00\x01\x01\x01\x01\x01\x01\x01\x01\x00")));  // a command for a session
}

TEST_CASE("ranges that do not ascend and missing records are rejected") {
  const std::string head = literal("\x00\x00\x00\x00\x00\x00\x00\x01");
  CHECK(is_valid(head + literal("\x62\x01\x01\x05\x01\x01\x03\x00")));        // one position, 3
  CHECK_FALSE(is_valid(head + literal("\x62\x01\x01\x05\x01\x01\x00\x00")));  // there is no position 0
  CHECK_FALSE(
      is_valid(head + literal("\x62\x01\x01\x05\x01\xff\xff\x03\x03")));  // more ranges than one message may have
  CHECK(is_valid(head + literal("\x61\x01\x01\x05\x01\x00\x00\x00\x02\x41\x42")));  // two bytes of records
  CHECK_FALSE(
      is_valid(head + literal("\x61\x01\x01\x05\x01\x00\x00\x00\x03\x41\x42")));  // three bytes, but only two are there
}

TEST_CASE("digests that do not ascend or are too many are rejected") {
  const std::string head = literal("\x00\x00\x00\x00\x00\x00\x00\x01");
  CHECK(is_valid(head + literal("\x68\x01\x01\x05\x01\x02\x03\x07\x01\x07")));        // positions 3 and 4
  CHECK_FALSE(is_valid(head + literal("\x68\x01\x01\x05\x01\x02\x03\x07\x00\x07")));  // the same one twice
  CHECK_FALSE(is_valid(head + literal("\x68\x01\x01\x05\x01\x01\x00\x07")));          // there is no position 0
  CHECK_FALSE(is_valid(head + literal("\x68\x01\x01\x05\x01\x02\x03\x07")));          // two, of which one is there
  std::string many = head + literal("\x68\x01\x01\x05\x01\x81\x08");
  for (int i = 0; i < 1025; ++i) many += literal("\x01\x07");
  CHECK_FALSE(is_valid(many));
  many[head.size() + 5] = '\x80';
  many.resize(many.size() - 2);
  CHECK(is_valid(many));
}

TEST_CASE("an enqueue needs a message with valid properties") {
  const auto with_message = [](const std::string& message) {
    return literal("\x00\x00\x00\x00\x01\x01\x01\x01") + message +
           literal("\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00");
  };
  CHECK(is_valid(with_message(literal("\x01\x00\x00\x02\x00\x00\x00\x00\x00"))));
  CHECK_FALSE(is_valid(with_message(literal("\x00"))));  // none
  CHECK_FALSE(is_valid(with_message(literal("\x03"))));  // the last message, before there was any
  CHECK_FALSE(is_valid(with_message(literal("\x0b"))));  // beyond what is remembered
  CHECK_FALSE(is_valid(with_message(literal("\x01\x00\x00\x01\x00\x00\x00\x00"))));  // half a word of properties
  CHECK_FALSE(is_valid(with_message(literal("\x01\x08\x00\x02\x00\x05\x00\x00\x00\x00"))));  // a shared body
}

TEST_CASE("corrupt bytes are decoded or rejected, and nothing else happens") {
  Rng rng(2);
  const std::string whole = encoded(sample_batch());
  int read = 0;
  for (int round = 0; round < 20'000; ++round) {
    std::string bytes = whole;
    for (std::uint64_t flips = 1 + rng.below(3); flips > 0; --flips)
      bytes[rng.below(bytes.size())] = static_cast<char>(rng.next());
    ShardBatch batch;
    if (!decode(bytes, batch)) continue;
    ++read;
    CHECK(print(encode_and_decode(batch)) == print(batch));
  }
  CHECK(read > 100);
}

TEST_CASE("a numbered publish keeps what the queue needs to recognise a repeat") {
  const ShardBatch back =
      encode_and_decode(batch_with(broker::Enqueue{.message = sample_message("hi"),
                                                   .publisher = {broker::session_id(broker::Service::resender), {}, 0},
                                                   .channel = kChannel,
                                                   .sequence = 5,
                                                   .starts = true,
                                                   .is_awaited = true,
                                                   .repeats_from = Epoch(3)}));
  const auto& publish = std::get<broker::Enqueue>(back.queue_commands.at(0).command);
  CHECK((publish.is_numbered() && publish.starts && publish.is_awaited));
  CHECK(publish.repeats_from == Epoch(3));
}

TEST_CASE("a large body is encoded once, and records that contain a copy of it are decoded too") {
  const broker::MessageRef first = sample_message(std::string(100'000, 'l'));
  const broker::MessageRef letter = broker::derive_message("dead", "key", first->properties(), *first, {});
  const auto records_of = [&](broker::WalRecordWriter::LargeMessages large_messages) {
    broker::WalRecordWriter writer(large_messages);
    writer.begin({});
    writer.enqueue(kQueue.id, 1, letter, kNever);
    writer.removed(kQueue.id, 9, 9);
    writer.enqueue(kQueue.id, 2, first, 5);
    return writer.take_for_peers();
  };
  ShardBatch batch = batch_with(enqueue(first));
  batch.replication.push_back(
      {kQueue, mirror::ReplicationBatch{1, 1, records_of(broker::WalRecordWriter::LargeMessages::copied)}});
  CHECK(is_valid(encoded(batch)));
  std::get<mirror::ReplicationBatch>(batch.replication[0].content).records =
      records_of(broker::WalRecordWriter::LargeMessages::referred);
  const std::string bytes = encoded(batch);
  CHECK(bytes.size() < 101'000);
  ShardBatch back = encode_and_decode(batch);
  CHECK(encoded(back) == bytes);
  const auto& referred = std::get<mirror::ReplicationBatch>(back.replication[0].content).records->messages;
  CHECK(referred[1].message.get() == std::get<broker::Enqueue>(back.queue_commands[0].command).message.get());
  for (std::size_t at = 100'000; at < bytes.size(); ++at) {
    CHECK_FALSE(is_valid(bytes.substr(0, at)));
    std::string corrupt = bytes;
    corrupt[at] = static_cast<char>(corrupt[at] + 1);
    (void)is_valid(corrupt);
  }
}

}  // namespace warren::batch_codec_test
