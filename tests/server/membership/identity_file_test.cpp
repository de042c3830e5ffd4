#include "server/membership/identity_file.hpp"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <stdexcept>
#include <string>

#include "persist/crc32c.hpp"
#include "tests/persist/disk/temporary_directory.hpp"

namespace warren::server {
namespace {

using persist::TemporaryDirectory;

StoredIdentity sample() {
  StoredIdentity stored;
  stored.identity.self = NodeId{3};
  stored.identity.name = "three@host";
  stored.identity.kind = broker::NodeKind::ram;
  stored.identity.generation = 77;
  stored.identity.cluster_port = 25673;
  stored.identity.bootstraps = false;
  stored.identity.known_nodes.push_back({.id = NodeId{1}, .name = "one@host", .host = "host", .cluster_port = 25672});
  return stored;
}

std::string content(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  return {std::istreambuf_iterator<char>(file), {}};
}

void put(const std::string& path, const std::string& bytes) {
  std::ofstream(path, std::ios::binary | std::ios::trunc) << bytes;
}

}  // namespace

TEST_CASE("a written identity is read again, and a directory without the file has none") {
  const TemporaryDirectory directory;
  const std::string data_dir = directory.file(".");
  CHECK_FALSE(read_identity(data_dir));
  REQUIRE(write_identity(data_dir, sample()).ok());
  const auto stored = read_identity(data_dir);
  REQUIRE(stored);
  CHECK(stored->identity.self == NodeId{3});
  CHECK(stored->identity.name == "three@host");
  CHECK(stored->identity.kind == broker::NodeKind::ram);
  CHECK(stored->identity.generation == 77);
  CHECK(stored->identity.cluster_port == 25673);
  CHECK_FALSE(stored->identity.bootstraps);
  REQUIRE(stored->identity.known_nodes.size() == 1);
  CHECK(stored->identity.known_nodes.front().name == "one@host");
  CHECK(stored->error.empty());
}

TEST_CASE(
    "after any bit flip in either file, the identity is read from the other one and the corrupt file is reported") {
  const TemporaryDirectory directory;
  const std::string data_dir = directory.file(".");
  REQUIRE(write_identity(data_dir, sample()).ok());
  for (const char* name : {"/node", "/node.spare"}) {
    const std::string path = data_dir + name, whole = content(path);
    for (std::size_t bit = 0; bit < whole.size() * 8; ++bit) {
      std::string damaged = whole;
      damaged[bit / 8] = static_cast<char>(damaged[bit / 8] ^ (1 << bit % 8));
      put(path, damaged);
      const auto stored = read_identity(data_dir);
      REQUIRE(stored);
      CHECK(stored->identity.name == "three@host");
      CHECK(stored->identity.known_nodes.size() == 1);
      CHECK(stored->error.find(path) != std::string::npos);
    }
    put(path, whole);
  }
}

TEST_CASE("if either file is truncated or missing, the other one is used") {
  const TemporaryDirectory directory;
  const std::string data_dir = directory.file(".");
  REQUIRE(write_identity(data_dir, sample()).ok());
  for (const char* name : {"/node", "/node.spare"}) {
    const std::string path = data_dir + name, whole = content(path);
    for (std::size_t size = 0; size < whole.size(); ++size) {
      put(path, whole.substr(0, size));
      CHECK(read_identity(data_dir).value().identity.self == NodeId{3});
    }
    std::filesystem::remove(path);
    CHECK(read_identity(data_dir).value().identity.self == NodeId{3});
    put(path, whole);
  }
}

TEST_CASE("an outdated second copy is reported") {
  const TemporaryDirectory directory;
  const std::string data_dir = directory.file(".");
  REQUIRE(write_identity(data_dir, sample()).ok());
  const std::string old = content(data_dir + "/node.spare");
  StoredIdentity next = sample();
  next.identity.generation = 78;
  REQUIRE(write_identity(data_dir, next).ok());
  put(data_dir + "/node.spare", old);
  const auto stored = read_identity(data_dir);
  REQUIRE(stored);
  CHECK(stored->identity.generation == 78);
  CHECK_FALSE(stored->error.empty());
}

TEST_CASE("an identity that cannot be written is an error") {
  const auto written = write_identity("/nonexistent", sample());
  REQUIRE_FALSE(written.ok());
  CHECK(written.error().starts_with("cannot create /nonexistent/node"));
}

TEST_CASE("a provisional identity can be abandoned and erased") {
  const TemporaryDirectory directory;
  const std::string data_dir = directory.file(".");
  StoredIdentity stored = sample();
  stored.identity.is_provisional = stored.erase_data = true;
  REQUIRE(write_identity(data_dir, stored).ok());
  CHECK(read_identity(data_dir).value().is_join_abandoned());
  erase_identity(data_dir);
  CHECK_FALSE(read_identity(data_dir));
}

TEST_CASE("a data directory of another format is refused with instructions") {
  const TemporaryDirectory directory;
  for (const auto& [format, advice] : {std::pair(1, "export_definitions"), std::pair(2, "export_definitions"),
                                       std::pair(3, "export_definitions"), std::pair(1000, "the newer version")}) {
    const std::string text = fmt::format("format {}\nname one@host\nnode 1\n", format);
    put(directory.file("node"), fmt::format("{}sum {:08x}\n", text, persist::crc32c(0, text)));
    CHECK_THROWS_WITH(read_identity(directory.path()), doctest::Contains(advice));
  }
}

TEST_CASE("two corrupt files cause an exception") {
  const TemporaryDirectory directory;
  const std::string data_dir = directory.file(".");
  put(data_dir + "/node", "nothing of use");
  put(data_dir + "/node.spare", "");
  CHECK_THROWS_AS(read_identity(data_dir), std::runtime_error);
}

}  // namespace warren::server
