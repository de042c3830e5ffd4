// Reads and writes whole stores in tests.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "base/check.hpp"
#include "base/rng.hpp"
#include "persist/store.hpp"

namespace warren::persist {

using StoreContent = std::map<std::pair<StoreTable, std::string>, std::string>;

inline std::string random_bytes(std::size_t bytes, std::uint64_t seed) {
  Rng rng(seed);
  std::string made(bytes, '\0');
  for (char& byte : made) byte = static_cast<char>(rng.next());
  return made;
}

inline StoreBatch::Put make_put(StoreTable table, std::string key, std::string_view value) {
  ByteBuffer bytes;
  bytes.append(value);
  return {table, std::move(key), std::move(bytes)};
}

inline StoreBatch batch_of(const StoreContent& content) {
  StoreBatch batch;
  for (const auto& [name, value] : content) batch.puts.push_back(make_put(name.first, name.second, value));
  return batch;
}

inline void apply_batch(const StoreBatch& batch, StoreContent& content) {
  for (const auto& erase : batch.erases) content.erase({erase.table, erase.key});
  for (const auto& put : batch.puts) content[{put.table, put.key}] = put.value.joined();
}

// Every error but corruption ends the program.
inline StoreContent content_of(Store& store) {
  StoreContent content;
  for (std::uint8_t number = kTableFirst; number <= kTableLast; ++number) {
    const auto table = static_cast<StoreTable>(number);
    const auto scanned = store.scan(table, {}, [&](std::string_view key, std::string_view value) {
      content.emplace(std::pair(table, key), value);
      return true;
    });
    WARREN_CHECK(scanned.ok(), "the store can be read");
  }
  return content;
}

// "(none)" for a missing key, "(corrupt)" for a damaged value.
inline std::string read_value(Store& store, StoreTable table, std::string_view key) {
  ByteBuffer value;
  const auto found = store.get(table, key, value);
  if (!found) return found.error().kind == IoErrorKind::corrupt ? "(corrupt)" : found.error().message;
  return *found ? std::string(value.view()) : "(none)";
}

}  // namespace warren::persist
