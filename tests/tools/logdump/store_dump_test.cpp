#include "tools/logdump/store_dump.hpp"

#include <doctest/doctest.h>

#include "broker/catalog/codec/definition_records.hpp"
#include "shard/storage/run_store_job.hpp"
#include "tests/persist/store/store_content.hpp"
#include "tests/persist/store/store_directory.hpp"
#include "tests/tools/logdump/lines.hpp"

namespace warren::store_dump_test {

using namespace warren::logdump;
using persist::StoreDirectory;
using persist::StoreFiles;
using testing::PrintedLines;

namespace {

// Returns a store with a value in each table.
StoreFiles small_store() {
  StoreDirectory directory;
  {
    const auto store = directory.open_store();
    shard::StoreJob job;
    const broker::MessageRef message = testing::sample_message(std::string(3000, 'b'));
    job.bodies.push_back({BodyId(5), message});
    job.writes.push_back(
        {{QueueId(7), 0, 3},
         {{message, 3, kNever, false, true, BodyId(5)}, {testing::sample_message(), 4, 1'700'000'000'250, true}}});
    job.chunk_metas.push_back({{QueueId(7), 0, 3}, 4, 2, 3005, true, {2}, {BodyId(5)}});
    job.queue_metas.push_back({QueueId(7), 9, {4}});
    broker::VhostDefinition vhost{VhostId(1), "/"};
    job.definitions.push_back({broker::vhost_key(vhost.id), broker::encode(vhost), false});
    job.checkpoints.push_back({0, 12, 3456});
    REQUIRE(shard::run_store_job(job, *store).ok());
  }
  return directory.files();
}

std::string dump(const StoreFiles& files, bool sound) {
  const StoreDirectory directory(files);
  PrintedLines lines;
  CHECK(dump_store(directory.path(), 10, lines.print) == sound);
  CHECK(directory.files() == files);
  return lines.text;
}

const std::string kSmall =
    "meta: checkpoint of shard 0: segment 12, LSN 3456\ncatalog: vhost 1 \"/\"\nqueues: "
    "queue 7, next position 9, delivered up to 4 of level 0\nchunks: queue 7 level 0 position 3 to 4, 2 messages, "
    "bodies of 3005 bytes, 1 positions removed, with deadlines, body 0x5\n";
const std::string kChunk =
    "bodies: queue 7 level 0 position 3, 48 bytes\n"
    "  position 3: exchange \"ex\", routing key \"a.key\", body of 3000 bytes: 0x5, persistent, priority 2\n"
    "  position 4, redelivered: exchange \"ex\", routing key \"a.key\", body of 5 bytes \"hello\", persistent, "
    "priority 2, expires 2023-11-14 22:13:20.250\n";

}  // namespace

TEST_CASE("a store is printed table by table") {
  CHECK(dump(small_store(), true) == kSmall + kChunk + "bodies: body 0x5, 3000 bytes \"bbbbbbbbbb\"...\n");
}

TEST_CASE("a corrupt value is reported, and all other values are printed") {
  StoreFiles files = small_store();
  std::string& bytes = files.at("bodies");
  bytes[bytes.find(std::string(3000, 'b')) + 100] = 'x';
  CHECK(dump(files, false) ==
        kSmall + kChunk + "bodies: key \"\\xff\\x00\\x00\\x00\\x00\\x00\\x00\\x00\\x05\", CORRUPT\n");
}

TEST_CASE("a directory without a store has nothing to print") { CHECK(dump({}, true).empty()); }

}  // namespace warren::store_dump_test
