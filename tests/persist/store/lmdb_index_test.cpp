// The two LMDB environments of a store under errors, crashes and limits.
#include "persist/store/lmdb_index.hpp"

#include <doctest/doctest.h>
#include <sys/resource.h>
#include <unistd.h>

#include <csignal>
#include <fstream>
#include <optional>

#include "tests/persist/store/store_content.hpp"
#include "tests/persist/store/store_directory.hpp"

namespace warren::lmdb_index_test {

using namespace warren::persist;

namespace {

// Lowers a limit of the process while it exists.
class ScopedLimit {
 public:
  ScopedLimit(int resource, rlim_t value) : resource_(resource) {
    ::getrlimit(resource, &before_);
    const ::rlimit lower{value, before_.rlim_max};
    REQUIRE(::setrlimit(resource, &lower) == 0);
  }
  ~ScopedLimit() { ::setrlimit(resource_, &before_); }

 private:
  int resource_;
  ::rlimit before_{};
};

StoreContent numbered_records(StoreTable table, int count, std::size_t value_bytes) {
  StoreContent content;
  for (int i = 0; i < count; ++i) content[{table, std::to_string(i)}] = std::string(value_bytes, 'v');
  return content;
}

// Sums a figure of /proc/self/smaps over the maps of the directory's files.
std::uint64_t mapped_bytes(const StoreDirectory& directory, std::string_view figure) {
  std::ifstream maps("/proc/self/smaps");
  std::uint64_t bytes = 0;
  bool is_wanted = false;
  for (std::string line; std::getline(maps, line);) {
    is_wanted |= line.find(directory.path()) != line.npos;
    if (std::exchange(is_wanted, is_wanted && !line.starts_with(figure)) && line.starts_with(figure))
      bytes += std::stoull(line.substr(figure.size())) << 10;
  }
  return bytes;
}

StoreBatch random_batch(Rng& rng) {
  StoreBatch batch;
  for (std::uint64_t i = rng.below(4) + 1; i-- > 0;) {
    const StoreTable table = rng.one_in(2) ? StoreTable::bodies : StoreTable::catalog;
    const std::string key = std::to_string(rng.below(12));
    if (rng.one_in(3))
      batch.erases.push_back({table, key});
    else
      batch.puts.push_back(make_put(table, key, random_bytes(rng.below(rng.one_in(3) ? 9'000 : 300), rng.next())));
  }
  return batch;
}

// Commits until a crash, and repeats a failed commit as a node does. `maybe` has the contents with the interrupted
// batch.
void commit_until_crash(StoreDirectory& directory, Rng& rng, StoreContent& content, StoreContent& maybe) {
  const bool has_errors = rng.one_in(2);
  const bool loses_power = rng.one_in(2);
  std::uint64_t operations_left = rng.below(60);
  std::optional<std::pair<StoreFiles, StoreFiles>> crashed;  // the current and the fsynced bytes
  directory.fails = [&](auto, auto) {
    if (operations_left-- == 0) {
      const StoreFiles files = loses_power ? directory.files_after_power_failure() : directory.files();
      crashed.emplace(files, loses_power ? files : directory.synced_files());
    }
    return has_errors && rng.one_in(15);
  };
  {
    const auto store = directory.open_store();
    const StoreContent found = content_of(*store);
    REQUIRE((found == content || found == maybe));
    // A start without errors makes the contents that it found durable.
    if (!crashed && !has_errors) maybe = content = found;
    for (StoreContent current = found; !crashed;) {
      const StoreBatch batch = random_batch(rng);
      StoreContent next = current;
      apply_batch(batch, next);
      // An empty change settles the store first, so that only two contents are possible.
      const StoreBatch settle{.puts = {}, .erases = {{StoreTable::meta, "none"}}};
      while (content != maybe && !crashed)
        if (store->commit(settle).ok() && !crashed) maybe = content = current;
      if (crashed) break;
      maybe = next;
      while (!store->commit(batch).ok() && !crashed) REQUIRE(content_of(*store) == current);
      if (!crashed) content = current = next;
    }
  }
  directory.fails = [](auto, auto) { return false; };
  directory.replace(crashed->first, crashed->second);
}

}  // namespace

TEST_CASE("after errors, crashes and power failures the store has exactly the successful commits" *
          doctest::test_suite("long")) {
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    CAPTURE(seed);
    Rng rng(seed);
    StoreDirectory directory;
    StoreContent content;
    StoreContent maybe;
    for (int crash = 0; crash < 8; ++crash) commit_until_crash(directory, rng, content, maybe);
  }
}

TEST_CASE("a crash during the first commit of a new store is not reported as damage") {
  std::vector<StoreFiles> crashes;
  StoreDirectory directory;
  directory.fails = [&](auto, auto) {
    crashes.push_back(directory.files());
    return false;
  };
  REQUIRE(directory.open_store()->commit(batch_of({{{StoreTable::meta, "a"}, "b"}})).ok());
  REQUIRE(crashes.size() > 4);
  for (const StoreFiles& files : crashes) {
    StoreDirectory restarted(files);
    const auto store = restarted.open_store();
    const auto damaged = store->scan(StoreTable::meta, "", [](auto, auto) { return true; });
    CHECK(*damaged == 0);
    for (const auto& [name, bytes] : restarted.files()) CHECK_FALSE(name.starts_with("damaged"));
  }
}

TEST_CASE("a commit fsyncs each file once, and a start of an intact store writes nothing") {
  StoreDirectory directory;
  const StoreBatch batch = batch_of({{{StoreTable::meta, "a"}, "b"}, {{StoreTable::bodies, "a"}, "b"}});
  auto store = directory.open_store();
  REQUIRE(store->commit(batch).ok());
  std::string calls;
  directory.fails = [&](auto operation, auto name) {
    return calls.append(operation).append(" ").append(name) += ", ", false;
  };
  REQUIRE(store->commit(batch).ok());
  CHECK(std::exchange(calls, {}) == "write bodies, sync bodies, sync index-0.mdb, sync index-1.mdb, ");
  store.reset();
  directory.open_store();
  CHECK(calls == "sync index-0.mdb, sync index-1.mdb, ");
}

TEST_CASE("a commit that only one file has counts, and no other one does until both have it") {
  StoreDirectory directory;
  const auto store = directory.open_store();
  const auto commit = [&](const char* value) { return store->commit(batch_of({{{StoreTable::meta, "a"}, value}})); };
  REQUIRE(commit("first").ok());
  directory.fails = [](auto operation, auto name) { return operation == "sync" && name != "index-0.mdb"; };
  CHECK(commit("second").ok());
  CHECK_FALSE(commit("third").ok());
  CHECK(read_value(*store, StoreTable::meta, "a") == "second");
  directory.fails = [](auto, auto) { return false; };
  CHECK(commit("fourth").error().message == "cannot sync");
  CHECK(commit("fourth").ok());
  CHECK(read_value(*StoreDirectory({{"index-1.mdb", directory.files().at("index-1.mdb")}}).open_store(),
                   StoreTable::meta, "a") == "fourth");
}

TEST_CASE("bodies can be erased on a full disk, also after a restart") {
  const auto handler = std::signal(SIGXFSZ, SIG_IGN);
  for (const int records : {100, 1'000, 5'000}) {
    StoreDirectory directory;
    const StoreContent bodies = numbered_records(StoreTable::bodies, records, 100);
    REQUIRE(directory.open_store()->commit(batch_of(bodies)).ok());
    REQUIRE(directory.open_store()->commit(batch_of({{{StoreTable::meta, "a"}, "b"}})).ok());
    directory.is_full = true;
    const auto store = directory.open_store();
    {
      const ScopedLimit limit(RLIMIT_FSIZE, directory.files().at("index-0.mdb").size());
      const IoResult too_large = store->commit(batch_of(numbered_records(StoreTable::catalog, 1'000, 1'000)));
      REQUIRE(too_large.error().kind == IoErrorKind::no_space);
      StoreBatch batch;
      for (const auto& [name, value] : bodies) {
        batch.erases.push_back({name.first, name.second});
        if (batch.erases.size() == 100) REQUIRE(store->commit(std::exchange(batch, {})).ok());
      }
    }
    CHECK(content_of(*StoreDirectory(directory.files()).open_store()).size() == 1);
  }
  std::signal(SIGXFSZ, handler);
}

TEST_CASE("a file that is damaged while the store is open loses nothing, and is replaced") {
  for (const std::string_view name : kIndexNames)
    for (const char* target : {"the key", "the value"}) {
      StoreDirectory directory;
      const auto store = directory.open_store();
      const StoreContent content{{{StoreTable::catalog, "the key"}, "the value"}};
      REQUIRE(store->commit(batch_of(content)).ok());
      REQUIRE((*directory.open(name))->write(directory.files().at(std::string(name)).find(target), "x").ok());
      CHECK(read_value(*store, StoreTable::catalog, "the key") == "the value");
      const StoreBatch again = batch_of(content);
      REQUIRE((store->commit(again).ok() || store->commit(again).ok()));
      CHECK(content_of(*StoreDirectory(directory.files()).open_store()) == content);
    }
}

TEST_CASE("a large index grows its map, and does not stay in resident memory") {
  StoreDirectory directory;
  const StoreContent content = numbered_records(StoreTable::chunks, 20'000, 400);
  REQUIRE(directory.open_store()->commit(batch_of(content)).ok());
  const auto store = directory.open_store();
  CHECK(content_of(*store) == content);
  CHECK(mapped_bytes(directory, "Size:") > 16 << 20);
  CHECK(mapped_bytes(directory, "Size:") < 64 << 20);
  CHECK(mapped_bytes(directory, "Rss:") < 1 << 20);
}

TEST_CASE("a lack of address space is an error that names the limit") {
  CHECK(check_address_space(1 << 20).ok());
  CHECK(check_address_space(std::uint64_t{1} << 60).error().message.find("ulimit -v") != std::string::npos);
}

TEST_CASE("a store of an older or a newer version is refused, and stays as it is") {
  StoreDirectory older(StoreFiles{{"index-0", "a log"}});
  CHECK(FileStore::open(older, older.path(), {}).error().kind == IoErrorKind::foreign);

  StoreDirectory written;
  REQUIRE(written.open_store()->commit(batch_of({{{StoreTable::meta, "a"}, "b"}})).ok());
  IndexSummary summary{.sequence = 1};
  summary.add(seal_record("\1a", "b"));
  std::string value = encode_summary(summary);
  const std::string sealed = seal_record(kSummaryKey, value);
  ++value[0];
  StoreFiles files = written.files();
  std::string& bytes = files.at("index-1.mdb");
  bytes.replace(bytes.find(sealed), sealed.size(), seal_record(kSummaryKey, value));
  StoreDirectory newer(files);
  CHECK(FileStore::open(newer, newer.path(), {}).error().kind == IoErrorKind::foreign);
  CHECK(newer.files() == files);
}

}  // namespace warren::lmdb_index_test
