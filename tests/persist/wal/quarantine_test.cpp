#include "persist/wal/quarantine.hpp"

#include <doctest/doctest.h>

#include <string>

#include "tests/persist/memory_directory.hpp"

namespace warren::quarantine_test {

using namespace warren::persist;

TEST_CASE("damaged bytes are copied durably") {
  MemoryDirectory directory;
  REQUIRE(directory.create("3.0", 3 << 20).ok());
  std::string& bytes = directory.bytes("3.0");
  for (std::size_t i = 0; i < bytes.size(); ++i) bytes[i] = static_cast<char>(i * 7 + i / 1000);
  const WalCorruption damage{5000, 5000 + (2 << 20), "3.0", 100, {}};
  CHECK(quarantine(directory, 3, damage) ==
        "wal: shard 3: 2097152 corrupt bytes at LSN 5000 (file 3.0, offset 100); copied to damaged-3-5000");
  directory.lose_power();
  CHECK(directory.bytes("damaged-3-5000").size() == 2 << 20);
  directory.lose_power();
  MemoryDirectory again;
  REQUIRE(again.create("3.0", 64).ok());
  again.bytes("3.0") = std::string(32, 'a') + std::string(32, 'b');
  (void)quarantine(again, 3, {8, 24, "3.0", 24, {}});
  again.lose_power();
  CHECK(again.bytes("damaged-3-8") == "aaaaaaaabbbbbbbb");
}

TEST_CASE("a failed copy leaves no file and reports the error") {
  for (std::uint64_t n = 2; n <= 6; ++n) {
    MemoryDirectory directory;
    REQUIRE(directory.create("3.0", 100).ok());
    directory.operations = 0;
    directory.fail_from = n;
    const std::string text = quarantine(directory, 3, {8, 24, "3.0", 8, {}});
    const char* const what[] = {"open", "create", "read", "write", "sync"};
    CHECK(text == std::string("wal: shard 3: 16 corrupt bytes at LSN 8 (file 3.0, offset 8); not copied: cannot ") +
                      what[n - 2]);
    CHECK(directory.files.size() == 1);
  }
}

}  // namespace warren::quarantine_test
