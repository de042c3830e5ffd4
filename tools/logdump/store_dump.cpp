#include "tools/logdump/store_dump.hpp"

#include <fmt/core.h>

#include <array>
#include <string>
#include <vector>

#include "persist/disk/read_only_directory.hpp"
#include "persist/store/file_store.hpp"

namespace warren::logdump {
namespace {

using persist::StoreTable;

constexpr std::array kTableNames{"", "meta", "catalog", "queues", "chunks", "bodies"};
static_assert(kTableNames.size() == persist::kTableLast + 1);

bool dump_value(persist::Store& store, StoreTable table, std::string_view key, std::size_t quote_max,
                const Print& print) {
  ByteBuffer value;
  const auto found = store.get(table, key, value);
  if (found && print_value(table, key, value.view(), quote_max, print)) return true;
  print(fmt::format("{}: key {}, {}", kTableNames[static_cast<std::size_t>(table)], quoted(key, persist::kKeyBytesMax),
                    found ? "undecodable" : "CORRUPT"));
  return false;
}

}  // namespace

bool dump_store(const std::string& path, std::size_t quote_max, const Print& print) {
  persist::ReadOnlyDirectory directory(path);
  const auto store = persist::FileStore::open(directory, path, {.read_only = true});
  if (!store) {
    print(store.error().message);
    return false;
  }
  for (const std::string& message : (*store)->messages()) print(message);
  bool is_intact = (*store)->messages().empty();
  for (std::uint8_t number = persist::kTableFirst; number <= persist::kTableLast; ++number) {
    const auto table = static_cast<StoreTable>(number);
    std::vector<std::string> keys;
    (void)(*store)->scan_keys(table, {}, [&](std::string_view key) {
      keys.emplace_back(key);
      return true;
    });
    for (const std::string& key : keys) is_intact &= dump_value(**store, table, key, quote_max, print);
  }
  return is_intact;
}

}  // namespace warren::logdump
