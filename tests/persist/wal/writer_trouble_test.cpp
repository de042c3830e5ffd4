#include <doctest/doctest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "persist/wal/reader.hpp"
#include "persist/wal/writer.hpp"
#include "tests/persist/memory_directory.hpp"
#include "tests/persist/wal/random_wal.hpp"

namespace warren::writer_trouble_test {

using namespace warren::persist;

namespace {

struct WriterRun {
  std::vector<std::string> written;
  std::vector<std::uint64_t> lsns;
  std::uint64_t durable = 0;
  int retries = 0;
};

// Appends batches of several sizes without releasing any, fsyncs now and then, and retries after errors.
WriterRun run_writer(MemoryDirectory& directory, WalWriter& writer) {
  WriterRun life;
  for (int i = 0; i < 30; ++i) {
    life.written.push_back(numbered_payload(i, i == 17 ? 20'000 : 50 + static_cast<std::size_t>(i % 5) * 600));
    life.lsns.push_back(append(writer, life.written.back()).location.lsn);
    if (i % 4 == 3) sync(writer);
    if (writer.error() && i % 3 == 0) {
      ++life.retries;
      (void)writer.retry();
    }
  }
  (void)directory;
  life.durable = writer.durable_lsn();
  return life;
}

// The batches read must be a prefix of those written and include all durable ones.
void check_recovered(MemoryDirectory& directory, const WriterRun& life) {
  const WalContent back = read_all(directory);
  REQUIRE(back.payloads.size() <= life.written.size());
  REQUIRE(std::equal(back.payloads.begin(), back.payloads.end(), life.written.begin()));
  std::size_t durable = 0;
  while (durable < life.lsns.size() && life.lsns[durable] <= life.durable) ++durable;
  REQUIRE(back.payloads.size() >= durable);
  for (std::size_t i = 0; i < back.locations.size(); ++i) REQUIRE(back.locations[i].lsn == life.lsns[i]);
  REQUIRE(back.report.damage.empty());
}

}  // namespace

TEST_CASE("whichever operation fails, no durable batch is lost and a retry writes the rest") {
  for (const std::uint64_t failures : {1, 2, 5, 1'000'000}) {
    bool failed = true;
    for (std::uint64_t n = 1; failed; ++n) {
      MemoryDirectory directory;
      WalWriter writer = open_writer(directory, small_settings());
      directory.operations = 0;
      directory.fail_from = n;
      directory.fail_count = failures;
      WriterRun life = run_writer(directory, writer);
      failed = directory.operations >= n;
      directory.fail_from = 0;

      MemoryDirectory killed = directory.copy();
      check_recovered(killed, life);
      MemoryDirectory dark = directory.copy();
      dark.lose_power();
      check_recovered(dark, life);

      if (writer.error()) REQUIRE(writer.retry().ok());
      CHECK_FALSE(writer.error().has_value());
      sync(writer);
      REQUIRE(writer.durable_lsn() == life.lsns.back());
      directory.lose_power();
      REQUIRE(read_all(directory).payloads == life.written);
      life.durable = writer.durable_lsn();
      check_recovered(directory, life);
      REQUIRE(directory.files.size() < 40);
    }
  }
}

TEST_CASE("without disk space batches stay in memory, and are written when there is space again") {
  MemoryDirectory directory;
  directory.fail_kind = IoErrorKind::no_space;
  WalWriter writer = open_writer(directory, small_settings());
  append(writer, "one");
  sync(writer);
  directory.fail_from = directory.operations + 1;
  directory.fail_count = 1'000'000;
  const AppendResult first = append(writer, numbered_payload(2, 7000));
  REQUIRE(writer.error().has_value());
  CHECK(writer.error()->kind == IoErrorKind::no_space);
  CHECK(writer.error()->message == "cannot create");
  CHECK_FALSE(writer.retry().ok());
  CHECK_FALSE(writer.retry().ok());
  const AppendResult second = append(writer, "three");
  CHECK(second.location.lsn == first.location.lsn + 48);
  CHECK(writer.durable_lsn() < first.location.lsn);
  CHECK(directory.files.size() == 1);
  directory.fail_from = 0;
  CHECK(writer.retry().ok());
  CHECK(writer.durable_lsn() < first.location.lsn);
  sync(writer);
  CHECK(writer.durable_lsn() == second.location.lsn);
  directory.lose_power();
  CHECK(read_all(directory).payloads == std::vector<std::string>{"one", numbered_payload(2, 7000), "three"});
}

TEST_CASE("after a failed fsync its bytes are written again instead of fsynced again") {
  MemoryDirectory directory;
  WalWriter writer = open_writer(directory, small_settings());
  append(writer, "one");
  SyncTask work = writer.begin_sync();
  append(writer, "two");
  directory.fail_from = directory.operations + 1;
  IoResult outcome = work.run();
  REQUIRE_FALSE(outcome.ok());
  writer.finish_sync(std::move(work), std::move(outcome));
  sync(writer);
  CHECK(writer.durable_lsn() == 0);
  CHECK(writer.error().has_value());
  CHECK(writer.retry().ok());
  CHECK(writer.durable_lsn() == 0);
  sync(writer);
  CHECK(writer.durable_lsn() == writer.next_lsn());
  directory.lose_power();
  CHECK(read_all(directory).payloads == std::vector<std::string>{"one", "two"});
}

TEST_CASE("an fsync that began before a retry does not make the rewritten batches durable") {
  MemoryDirectory directory;
  WalWriter writer = open_writer(directory, small_settings());
  append(writer, "one");
  SyncTask work = writer.begin_sync();
  directory.fail_from = directory.operations + 1;
  append(writer, "two");
  REQUIRE(writer.error().has_value());
  CHECK(writer.retry().ok());
  writer.finish_sync(std::move(work), Done{});
  CHECK(writer.durable_lsn() == 0);
  sync(writer);
  directory.lose_power();
  CHECK(read_all(directory).payloads == std::vector<std::string>{"one", "two"});
}

TEST_CASE("opening a writer fsyncs the batches that a killed process left unsynced") {
  MemoryDirectory directory;
  {
    WalWriter writer = open_writer(directory, small_settings());
    append(writer, "left");
  }
  WalWriter writer = open_writer(directory, small_settings());
  CHECK(writer.durable_lsn() == writer.next_lsn());
  directory.lose_power();
  CHECK(read_all(directory).payloads == std::vector<std::string>{"left"});
}

TEST_CASE("opening a writer fails if that fsync fails") {
  MemoryDirectory directory;
  {
    WalWriter writer = open_writer(directory, small_settings());
    append(writer, "left");
  }
  WalTail tail = read_all(directory).report.tail;
  directory.fail_from = directory.operations + 2;
  const auto writer = WalWriter::open(directory, small_settings(), std::move(tail));
  REQUIRE_FALSE(writer.ok());
  CHECK(writer.error().message == "cannot sync");
}

TEST_CASE("retries on a broken disk do not accumulate files") {
  MemoryDirectory directory;
  WalWriter writer = open_writer(directory, small_settings());
  append(writer, "one");
  sync(writer);
  for (int i = 0; i < 50; ++i) {
    append(writer, "two");
    directory.fail_from = directory.operations + 1;
    sync(writer);
    REQUIRE(writer.error().has_value());
    CHECK(writer.retry().ok());
  }
  CHECK(directory.files.size() <= 3);
  sync(writer);
  directory.lose_power();
  CHECK(read_all(directory).payloads.size() == 51);
}

TEST_CASE("start_writeback does nothing after an error") {
  MemoryDirectory directory;
  WalWriter writer = open_writer(directory, small_settings());
  append(writer, "lies there");
  directory.fail_from = directory.operations + 1;
  append(writer, "is kept");
  REQUIRE(writer.error().has_value());
  writer.start_writeback();
  CHECK(directory.written_back.empty());
}

TEST_CASE("a writer that delegates its files lets a segment grow until the next one is ready") {
  MemoryDirectory directory;
  WalSettings settings = small_settings();
  settings.first_segment_bytes = settings.segment_bytes;
  WalWriter writer = open_writer(directory, settings);
  writer.delegate_files(true);
  for (int i = 0; i < 5; ++i) append(writer, numbered_payload(i, 20'000));
  CHECK(directory.files.size() == 1);
  CHECK(read_all(directory).payloads.size() == 5);

  SUBCASE("and leaves the removal of the grown file to its caller") {
    const std::string grown = writer.live_files().front().name;
    writer.add_preallocated(writer.preallocation()->create(directory));
    CHECK(append(writer, "next").new_segment);
    sync(writer);
    writer.recycle_before(writer.segment());
    CHECK(directory.files.size() == 2);
    CHECK(writer.take_obsolete_files() == std::vector{grown});
  }
  SUBCASE("but not when the disk is full") {
    REQUIRE(writer.preallocation());
    writer.add_preallocated(IoError{IoErrorKind::no_space, "no space"});
    append(writer, "next");
    REQUIRE(writer.error());
    CHECK(writer.error()->kind == IoErrorKind::no_space);
    writer.add_preallocated(writer.preallocation()->create(directory));
    CHECK(writer.retry().ok());
    CHECK(read_all(directory).payloads.size() == 6);
  }
}

TEST_CASE("a writer that delegates its files needs none of the old bytes of a page") {
  MemoryDirectory directory;
  WalSettings settings = small_settings(3 * 4096);
  settings.first_segment_bytes = settings.segment_bytes;
  WalWriter writer = open_writer(directory, settings);
  writer.delegate_files(true);
  std::string& bytes = directory.files.begin()->second->bytes;
  std::ranges::fill(bytes, '#');
  for (int i = 0; i < 6; ++i) {
    append(writer, numbered_payload(i, 600));
    CHECK(bytes.find("########") % 4096 == 0);
  }
  CHECK(read_all(directory).payloads.size() == 6);
}

}  // namespace warren::writer_trouble_test
