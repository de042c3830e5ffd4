// Fuzzes the opening of a store. After changed and missing bytes the store opens, returns only values that were
// written, and accepts commits. Input: one byte per file that selects how much of its end is missing, then groups of a
// file (one byte), an offset in its first 64 KiB (two bytes) and the new byte there.
#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/check.hpp"
#include "tests/persist/store/store_content.hpp"
#include "tests/persist/store/store_directory.hpp"

using namespace warren;
using namespace warren::persist;

namespace {

constexpr int kRounds = 12;

std::string value_of(std::uint64_t key, std::uint64_t round) {
  return random_bytes((key * 1'000 + round * 300) % 9'000, key * kRounds + round);
}

StoreFiles written_store() {
  StoreDirectory directory;
  const auto store = directory.open_store();
  for (std::uint64_t round = 0; round < kRounds; ++round) {
    StoreContent content;
    for (std::uint64_t key = round % 3; key < 10; key += 2) {
      content[{StoreTable::bodies, std::to_string(key)}] = value_of(key, round);
      content[{StoreTable::chunks, std::to_string(key)}] = value_of(key, round).substr(0, 50);
    }
    WARREN_CHECK(store->commit(batch_of(content)).ok(), "the disk does not fail");
  }
  return directory.files();
}

void damage(StoreFiles& files, std::string_view how) {
  for (auto& [name, bytes] : files) {
    if (how.empty()) return;
    const auto missing = static_cast<unsigned char>(how[0]) * bytes.size() / 255;
    bytes.resize(bytes.size() - missing);
    how.remove_prefix(1);
  }
  for (; how.size() >= 4; how.remove_prefix(4)) {
    const auto number = static_cast<std::ptrdiff_t>(static_cast<unsigned char>(how[0]) % files.size());
    std::string& bytes = std::next(files.begin(), number)->second;
    if (const std::size_t offset = load_big<std::uint16_t>(how.data() + 1); offset < bytes.size())
      bytes[offset] = how[3];
  }
}

void check_values_were_written(Store& store) {
  for (const auto& [name, value] : content_of(store)) {
    bool written = false;
    for (std::uint64_t round = 0; round < kRounds; ++round) {
      const std::string whole = value_of(std::stoull(name.second), round);
      written |= value == (name.first == StoreTable::bodies ? whole : whole.substr(0, 50));
    }
    WARREN_CHECK(written, "every value was written under this key");
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  static const StoreFiles whole = written_store();
  StoreFiles files = whole;
  damage(files, {reinterpret_cast<const char*>(data), size});
  StoreDirectory directory(files);
  const StoreContent content{{{StoreTable::bodies, "1"}, value_of(1, 1)}, {{StoreTable::chunks, "1"}, "new"}};
  {
    const auto store = directory.open_store();
    check_values_were_written(*store);
    WARREN_CHECK(store->commit(batch_of(content)).ok(), "the disk does not fail");
  }
  const auto store = directory.open_store();
  WARREN_CHECK(store->messages().empty(), "the store was repaired");
  for (const auto& [name, value] : content)
    WARREN_CHECK(read_value(*store, name.first, name.second) == value, "new values can be read");
  return 0;
}
