#include "persist/wal/writer.hpp"

#include <doctest/doctest.h>

#include <cstring>
#include <set>
#include <string>
#include <vector>

#include "tests/persist/memory_directory.hpp"
#include "tests/persist/wal/random_wal.hpp"

namespace warren::writer_test {

using namespace warren::persist;

TEST_CASE("batches are read back in order, across segments and restarts") {
  MemoryDirectory directory;
  std::vector<std::string> written;
  std::uint64_t position = 0;
  for (int life = 0; life < 4; ++life) {
    WalWriter writer = open_writer(directory, small_settings());
    CHECK(writer.durable_lsn() == position);
    for (int i = 0; i < 50; ++i) {
      written.push_back(numbered_payload(life * 50 + i, 10 + static_cast<std::size_t>(i) * 20));
      const AppendResult result = append(writer, written.back());
      CHECK(result.location.lsn > position);
      CHECK(result.location.segment == writer.segment());
      CHECK(result.new_segment == (writer.recovery_start(result.location.segment).lsn == position));
      position = result.location.lsn;
    }
    CHECK(writer.durable_lsn() < position);
    sync(writer);
    CHECK(writer.durable_lsn() == position);
    directory.lose_power();
  }
  const WalContent back = read_all(directory);
  CHECK(back.payloads == written);
  CHECK(back.report.damage.empty());
  CHECK(back.report.dropped_batches == 0);
  CHECK(back.report.batches == written.size());
  CHECK(back.report.tail.next_lsn == position);
}

TEST_CASE("a batch that is written in pieces is read as a whole or not at all, wherever the writing ends") {
  const std::string body(1000, 'b');
  const std::string whole = "head" + body + "between" + body + "end";
  constexpr std::uint64_t kPieces = 5;
  for (std::uint64_t written = 0; written <= kPieces; ++written) {
    MemoryDirectory directory;
    WalWriter writer = open_writer(directory, small_settings());
    append(writer, "synced");
    sync(writer);
    SplicedBytes batch(writer.new_buffer());
    batch.buffer().append("head");
    batch.splice(intern_bytes(body));
    batch.buffer().append("between");
    batch.splice(intern_bytes(body));
    batch.buffer().append("end");
    directory.fail_from = directory.operations + written + 1;
    writer.append(std::move(batch));
    CHECK(writer.error().has_value() == (written < kPieces));
    directory.fail_from = 0;

    MemoryDirectory after_crash = directory.copy();
    const WalContent back = read_all(after_crash);
    CHECK(back.report.damage.empty());
    CHECK(back.payloads.size() == (written < kPieces ? 1 : 2));

    if (writer.error()) REQUIRE(writer.retry().ok());
    sync(writer);
    directory.lose_power();
    CHECK(read_all(directory).payloads == std::vector<std::string>{"synced", whole});
  }
}

TEST_CASE("an empty payload is a valid batch") {
  MemoryDirectory directory;
  WalWriter writer = open_writer(directory, small_settings());
  append(writer, "");
  append(writer, "x");
  CHECK(read_all(directory).payloads == std::vector<std::string>{"", "x"});
}

TEST_CASE("a batch larger than a segment gets a file of its own, which is not reused") {
  MemoryDirectory directory;
  WalWriter writer = open_writer(directory, small_settings());
  append(writer, "before");
  const AppendResult large = append(writer, std::string(50'000, 'L'));
  CHECK(large.new_segment);
  const AppendResult after = append(writer, "after");
  CHECK(after.new_segment);
  CHECK(writer.live_files().size() == 3);
  CHECK(writer.live_bytes() == 8192 + 57'344 + 8192);
  sync(writer);
  CHECK(read_all(directory).payloads == std::vector<std::string>{"before", std::string(50'000, 'L'), "after"});
  writer.recycle_before(after.location.segment);
  CHECK(writer.recycled_segments() == 1);
  CHECK(directory.files.size() == 2);
  CHECK(read_all(directory, writer.recovery_start(writer.segment())).payloads == std::vector<std::string>{"after"});
}

TEST_CASE("released segments are overwritten, and their old batches are never read again") {
  MemoryDirectory directory;
  WalWriter writer = open_writer(directory, small_settings());
  std::vector<std::string> last;
  for (int i = 0; i < 500; ++i) {
    const AppendResult result = append(writer, numbered_payload(i, 900));
    if (result.new_segment) last.clear();
    last.push_back(numbered_payload(i, 900));
    sync(writer);
    writer.recycle_before(result.location.segment);
  }
  CHECK(directory.files.size() <= 3);
  CHECK(writer.live_files().size() == 1);
  const WalContent back = read_all(directory, writer.recovery_start(writer.segment()));
  CHECK(back.payloads == last);
  CHECK(back.report.tail.live.size() == 1);
  CHECK(back.report.tail.recycled_segments.size() == directory.files.size() - 1);
  CHECK(back.report.damage.empty());
}

TEST_CASE("LSNs continue when all segments of the checkpoint are missing") {
  MemoryDirectory directory;
  WalStart start;
  {
    WalWriter writer = open_writer(directory, small_settings());
    for (int i = 0; i < 20; ++i) append(writer, numbered_payload(i, 900));
    start = writer.recovery_start(writer.segment());
  }
  directory.files.clear();
  WalWriter writer = open_writer(directory, small_settings(), start);
  CHECK(writer.next_lsn() == start.lsn);
  CHECK(append(writer, "x").location.segment >= start.segment);
}

TEST_CASE("one file at a time can be preallocated outside of the writer") {
  MemoryDirectory directory;
  WalWriter writer = open_writer(directory, small_settings());
  auto order = writer.preallocation();
  REQUIRE(order.has_value());
  CHECK_FALSE(writer.preallocation().has_value());
  writer.add_preallocated(IoError{IoErrorKind::no_space, "full"});
  order = writer.preallocation();
  REQUIRE(order.has_value());
  writer.add_preallocated(order->create(directory));
  CHECK(writer.recycled_segments() == 1);
  CHECK_FALSE(writer.preallocation().has_value());
  const std::uint64_t before = directory.operations;
  append(writer, "x");
  CHECK(directory.operations == before + 2);  // two writes, nothing created
}

TEST_CASE("files of another size are not reused") {
  MemoryDirectory directory;
  {
    WalWriter writer = open_writer(directory, small_settings());
    append(writer, "x");
    sync(writer);
  }
  WalWriter writer = open_writer(directory, small_settings(16'384));
  append(writer, "y");
  sync(writer);
  writer.recycle_before(writer.segment());
  CHECK(writer.recycled_segments() == 0);
  CHECK(directory.files.size() == 1);
}

TEST_CASE("buffers of durable batches are reused") {
  MemoryDirectory directory;
  WalWriter writer = open_writer(directory, small_settings(65'536));
  std::set<const char*> places;
  for (int i = 0; i < 40; ++i) {
    ByteBuffer chunk = writer.new_buffer();
    std::memset(chunk.extend(1000), 'x', 1000);
    places.insert(chunk.data());
    writer.append(std::move(chunk));
    sync(writer);
  }
  CHECK(places.size() <= 2);
}

TEST_CASE("batches appended during an fsync are not durable after it") {
  MemoryDirectory directory;
  WalWriter writer = open_writer(directory, small_settings());
  const std::uint64_t first = append(writer, "one").location.lsn;
  SyncTask work = writer.begin_sync();
  IoResult outcome = work.run();
  append(writer, "two");
  writer.finish_sync(std::move(work), std::move(outcome));
  CHECK(writer.durable_lsn() == first);
  CHECK(writer.has_unsynced());
  directory.lose_power();
  CHECK(read_all(directory).payloads == std::vector<std::string>{"one"});
}

TEST_CASE("start_writeback does not make a batch durable") {
  MemoryDirectory directory;
  WalWriter writer = open_writer(directory, small_settings());
  writer.start_writeback();
  CHECK(directory.written_back.empty());
  append(writer, "first");
  append(writer, "second, which is longer");
  writer.start_writeback();
  REQUIRE(directory.written_back.size() == 1);
  CHECK(directory.written_back[0].substr(kBatchHeaderBytes).starts_with("second, which is longer"));
  CHECK(directory.written_back[0].size() == batch_bytes(23));
  CHECK(writer.durable_lsn() < writer.next_lsn());
  sync(writer);
  CHECK(writer.durable_lsn() == writer.next_lsn());
  writer.start_writeback();
  CHECK(directory.written_back.size() == 1);
}

TEST_CASE("a short first segment takes several batches, and is read like a long one") {
  MemoryDirectory directory;
  WalSettings settings = small_settings();
  settings.first_segment_bytes = std::exchange(settings.segment_bytes, 8 * settings.segment_bytes);
  WalWriter writer = open_writer(directory, settings);
  std::vector<std::string> written{"first"};
  const SegmentNumber first = append(writer, written.back()).location.segment;
  while (writer.segment() == first) append(writer, written.emplace_back(100, 'x'));
  CHECK(written.size() > 10);
  CHECK(writer.live_bytes() == settings.first_segment_bytes + settings.segment_bytes);
  sync(writer);
  CHECK(read_all(directory).payloads == written);
}

TEST_CASE("a batch in pieces is read as a whole or not at all, wherever its writing stops") {
  const SharedBytesRef body = intern_bytes(numbered_payload(1, 9001));
  for (const bool delegates_files : {false, true})
    for (std::uint64_t failing = 1; failing <= 5; ++failing) {
      CAPTURE(delegates_files);
      CAPTURE(failing);
      MemoryDirectory directory;
      WalSettings settings = small_settings(32'768);
      settings.first_segment_bytes = settings.segment_bytes;
      WalWriter writer = open_writer(directory, settings);
      writer.delegate_files(delegates_files);
      append(writer, "before");
      sync(writer);

      SplicedBytes batch = writer.new_buffer();
      for (int time = 0; time < 2; ++time) {
        batch.splice(body);
        batch.buffer().append("a record after the body");
      }
      const std::string payload = batch.joined().substr(kBatchHeaderBytes);
      directory.fail_from = directory.operations + failing;
      writer.append(std::move(batch));
      REQUIRE(writer.error().has_value());

      MemoryDirectory crashed = directory.copy();
      const WalContent after_crash = read_all(crashed);
      CHECK(after_crash.payloads == std::vector<std::string>{"before"});
      CHECK(after_crash.report.damage.empty());

      writer.add_preallocated(writer.preallocation().value().create(directory));
      REQUIRE(writer.retry().ok());
      sync(writer);
      directory.lose_power();
      CHECK(read_all(directory).payloads == std::vector<std::string>{"before", payload});
    }
}

}  // namespace warren::writer_test
