#include "broker/queue/storage/sender_table.hpp"

#include <doctest/doctest.h>

namespace warren::sender_table_test {

using namespace warren::broker;
using enum SenderTable::Verdict;

namespace {

constexpr Epoch kFirst{1};
constexpr Epoch kSecond{2};

// The first number of a stream starts it.
Enqueue publish(std::uint64_t number, Epoch repeats_from = {}, std::uint32_t stream = 9, std::uint32_t node = 2) {
  return {.message = {},
          .publisher = {session_id(Service::resender), NodeId(node), 0},
          .channel = {stream, 0},
          .sequence = number,
          .starts = number == 1,
          .repeats_from = repeats_from};
}

SenderTable table_with(std::uint64_t publishes) {
  SenderTable table(kFirst);
  for (std::uint64_t number = 1; number <= publishes; ++number) REQUIRE(table.admit(publish(number), kFirst) == is_new);
  return table;
}

}  // namespace

TEST_CASE("a replicated table of senders separates the publishes that the queue has from those that it lacks") {
  ByteBuffer bytes;
  table_with(2).encode(bytes);
  SenderTable copy(kSecond);
  REQUIRE(copy.decode(bytes.view()));
  CHECK(copy.admit(publish(1, kFirst), kSecond) == is_accepted);
  CHECK(copy.admit(publish(2, kFirst), kSecond) == is_accepted);
  CHECK(copy.admit(publish(3, kFirst), kSecond) == is_new);
  CHECK_FALSE(copy.decode(bytes.view().substr(0, bytes.size() - 1)));
}

TEST_CASE("a publish does not overtake a missing one") {
  SenderTable table = table_with(1);
  CHECK(table.admit(publish(3), kFirst) == is_early);
  CHECK(table.admit(publish(2, {}, 10), kFirst) == is_early);
  CHECK(table.admit(publish(2), kFirst) == is_new);
}

TEST_CASE("streams and senders are numbered separately") {
  SenderTable table = table_with(2);
  CHECK(table.admit(publish(1, {}, 9, 3), kFirst) == is_new);
  CHECK(table.admit(publish(2, kFirst), kFirst) == is_accepted);
  CHECK(table.admit(publish(1, {}, 10), kFirst) == is_new);
}

TEST_CASE("the repeat of a rejected publish is never confirmed, and those of its latest neighbours are") {
  SenderTable table(kFirst);
  for (std::uint64_t number = 1; number <= 2000; ++number) {
    table.admit(publish(number), kFirst);
    if (number % 2 == 0) table.on_rejected(publish(number));
  }
  ByteBuffer bytes;
  table.encode(bytes);
  CHECK(bytes.size() < 1000);
  REQUIRE(table.decode(bytes.view()));
  for (const std::uint64_t number : {2, 1998, 2000})
    CHECK(table.admit(publish(number, kFirst), kSecond) == is_doubtful);
  for (const std::uint64_t number : {1901, 1999}) CHECK(table.admit(publish(number, kFirst), kSecond) == is_accepted);
}

TEST_CASE("a repeat from before the start of the table may be a duplicate, and a first publish is new") {
  SenderTable table(kSecond);
  CHECK(table.admit(publish(1, kFirst), kSecond) == may_be_new);
  CHECK(table.admit(publish(2), kSecond) == is_new);
}

TEST_CASE("a publish that the queue accepted up to the last split epoch is enqueued again before it is confirmed") {
  SenderTable table = table_with(1);
  table.doubt_through(kFirst);
  Enqueue awaited = publish(1, kFirst);
  awaited.is_awaited = true;
  CHECK(table.admit(awaited, kSecond) == may_be_new);
  CHECK(table.admit(publish(2, kFirst), kSecond) == is_new);
  table.doubt_through(kFirst);
  CHECK(table.admit(publish(2, kSecond), kSecond) == is_accepted);
}

TEST_CASE("the table of senders is bounded, and does not take the repeat of a forgotten sender for new") {
  SenderTable table = table_with(1);
  for (std::uint32_t node = 3; node < 1000; ++node) table.admit(publish(1, {}, 9, node), kFirst);
  ByteBuffer bytes;
  table.encode(bytes);
  CHECK(bytes.size() < 2000);
  CHECK(table.admit(publish(1, kFirst), kSecond) == may_be_new);
}

}  // namespace warren::sender_table_test
