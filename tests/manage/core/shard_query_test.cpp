#include "manage/core/shard_query.hpp"

#include <doctest/doctest.h>

#include "base/rng.hpp"
#include "manage/protocol/limits.hpp"

namespace warren::manage {

TEST_CASE("a query is unchanged after encoding and decoding") {
  for (const QueryKind subject :
       {QueryKind::queues, QueryKind::connections, QueryKind::channels, QueryKind::consumers}) {
    const auto read = decode_query(encode_query({subject, "v", {"name", "messages"}}));
    REQUIRE(read.has_value());
    CHECK(read->kind == subject);
    CHECK(read->vhost == "v");
    CHECK(read->columns == std::vector<std::string>{"name", "messages"});
  }
}

TEST_CASE("transfers are encoded with their query, and their number is limited") {
  ShardQuery question{QueryKind::transfers, {}, {}, {{QueueId(7), NodeId(2)}, {QueueId(9), NodeId(3)}}};
  const auto read = decode_query(encode_query(question));
  REQUIRE(read.has_value());
  CHECK(read->kind == QueryKind::transfers);
  REQUIRE(read->transfers.size() == 2);
  CHECK(read->transfers[1].queue == QueueId(9));
  CHECK(read->transfers[1].to == NodeId(3));
  for (const QueueTransfer incomplete : {QueueTransfer{QueueId(), NodeId(2)}, QueueTransfer{QueueId(7), NodeId()}}) {
    question.transfers = {incomplete};
    CHECK_FALSE(decode_query(encode_query(question)).has_value());
  }
  question.transfers.assign(limits::kTransfersMax + 1, {QueueId(1), NodeId(2)});
  CHECK_FALSE(decode_query(encode_query(question)).has_value());
}

TEST_CASE("a comparison is encoded with its queue and its time limit, which has a maximum") {
  ShardQuery question{QueryKind::verification, {}, {}, {}, QueueId(7), 10'000};
  const auto read = decode_query(encode_query(question));
  REQUIRE(read.has_value());
  CHECK(read->kind == QueryKind::verification);
  CHECK(read->queue == QueueId(7));
  CHECK(read->timeout_ms == 10'000);
  question.timeout_ms = limits::kVerifyTimeoutMax_ms + 1;
  CHECK_FALSE(decode_query(encode_query(question)).has_value());
  question = {QueryKind::verification, {}, {}, {}, QueueId(), 1};
  CHECK_FALSE(decode_query(encode_query(question)).has_value());
}

TEST_CASE("a query may name its queues") {
  ShardQuery question{QueryKind::queues, {}, {"name"}};
  question.only = {QueueId(7), QueueId(9)};
  CHECK(decode_query(encode_query(question))->only == question.only);
  question.only.assign(limits::kQueriedQueuesMax + 1, QueueId(1));
  CHECK_FALSE(decode_query(encode_query(question)).has_value());
}

TEST_CASE("rows are unchanged after encoding and decoding") {
  const Rows rows{{"/ a", JsonMap{{"name", "a"}, {"messages", 3}}}, {"/ b", JsonMap{{"name", "b"}}}};
  auto read = decode_rows(encode_rows(rows));
  REQUIRE(read.ok());
  REQUIRE(read->size() == 2);
  CHECK((*read)[0].sort_key == "/ a");
  CHECK((*read)[0].cells == rows[0].cells);
  CHECK(decode_rows(encode_rows({}))->empty());
}

TEST_CASE("malformed queries and rows are rejected") {
  CHECK_FALSE(decode_query("{}").has_value());
  CHECK_FALSE(decode_query(std::string_view("\1\0\0\0\1\x20", 6)).has_value());
  CHECK_FALSE(decode_query(encode_query({QueryKind::queues, "", std::vector<std::string>(100, "x")})).has_value());
  CHECK_FALSE(decode_query(encode_query({QueryKind::queues, std::string(limits::kRequestBytesMax, 'x'), {}})));
  for (const char* bad : {"", "{}", "[1]", "[[]]", R"([["a"]])", R"([["a",1]])", R"([[1,{}]])", R"([["a",{},1]])"})
    CHECK_FALSE(decode_rows(bad).ok());
}

TEST_CASE("corrupt texts are rejected or read, and never crash") {
  Rng rng(3);
  const std::string question = encode_query({QueryKind::queues, "v", {"name"}});
  const std::string rows = encode_rows({{"/ a", JsonMap{{"name", "a"}}}});
  for (int round = 0; round < 10'000; ++round) {
    std::string broken = rng.one_in(2) ? question : rows;
    broken[rng.below(broken.size())] = static_cast<char>(rng.below(256));
    broken.resize(rng.below(broken.size() + 1));
    (void)decode_query(broken);
    (void)decode_rows(broken);
  }
}

}  // namespace warren::manage
