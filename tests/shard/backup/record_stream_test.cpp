#include "shard/backup/record_stream.hpp"

#include <doctest/doctest.h>

#include "shard/storage/store_codec.hpp"

namespace warren::record_stream_test {

using namespace warren::shard;
using persist::StoreTable;

const broker::ChunkKey kChunk{QueueId(7), 0, 1};

std::string stream_of(StoreTable table, std::string key, ByteBuffer value) {
  persist::StoreBatch batch;
  batch.puts.push_back({table, std::move(key), std::move(value)});
  ByteBuffer stream;
  append_records(stream, batch);
  return std::string(stream.view());
}

std::string chunk_record() {
  return stream_of(StoreTable::chunks, chunk_key(kChunk),
                   encode(broker::ChunkMeta{.key = kChunk, .last = 3, .messages = 3}));
}

std::string error_of(std::string_view stream) {
  persist::StoreBatch batch;
  const auto read = RecordStreamReader().read(stream, true, batch);
  CHECK(batch.empty());
  return read ? "" : read.error();
}

TEST_CASE("a stream of records may be split at any byte") {
  const std::string stream = chunk_record() + stream_of(StoreTable::queues, queue_meta_key(kChunk.queue),
                                                        encode(broker::QueueMeta{kChunk.queue}));
  for (std::size_t split = 0; split <= stream.size(); ++split) {
    RecordStreamReader reader;
    persist::StoreBatch batch;
    REQUIRE(reader.read(stream.substr(0, split), false, batch).ok());
    REQUIRE(reader.read(stream.substr(split), true, batch).ok());
    ByteBuffer again;
    append_records(again, batch);
    CHECK(again.view() == stream);
    CHECK(reader.counts().at(kChunk.queue) == 3);
  }
}

TEST_CASE("a stream that ends inside a record is refused") {
  const std::string stream = chunk_record();
  for (std::size_t bytes = 1; bytes < stream.size(); ++bytes)
    CHECK(error_of(stream.substr(0, bytes)) == "the last record is incomplete");
}

TEST_CASE("a huge length in a stream is refused before its bytes arrive") {
  CHECK(error_of("\x05\x11\xff\xff\xff\xff") == "a record is 4294967295 bytes long, but the limit is 1073741824");
}

TEST_CASE("a stream has only valid records of queues") {
  CHECK(error_of(stream_of(StoreTable::catalog, "user", {})) == "a record of table 2 is invalid");
  CHECK(error_of(stream_of(StoreTable::chunks, chunk_key(kChunk), {})) == "a record of table 4 is invalid");
  CHECK(error_of(stream_of(StoreTable::bodies, "", {})) == "a record of table 5 is invalid");
}

}  // namespace warren::record_stream_test
