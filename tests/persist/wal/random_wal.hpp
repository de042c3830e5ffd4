// Functions of the WAL tests that write and read a WAL.
#pragma once

#include <doctest/doctest.h>

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "persist/wal/reader.hpp"
#include "persist/wal/writer.hpp"

namespace warren::persist {

inline WalSettings small_settings(std::uint64_t segment_bytes = 8192) {
  WalSettings settings;
  settings.shard = 3;
  settings.segment_bytes = segment_bytes;
  settings.salt_seed = 77;
  return settings;
}

// The result of read_wal().
struct WalContent {
  std::vector<std::string> payloads;
  std::vector<BatchLocation> locations;
  WalReport report;
};

inline WalContent read_all(Directory& directory, WalStart start = {}, std::uint32_t shard = 3) {
  WalContent back;
  auto report = read_wal(directory, shard, start, [&](BatchLocation place, std::string_view payload) {
    back.locations.push_back(place);
    back.payloads.emplace_back(payload);
  });
  REQUIRE(report.ok());
  back.report = std::move(*report);
  return back;
}

inline WalWriter open_writer(Directory& directory, const WalSettings& settings, WalStart start = {}) {
  auto writer = WalWriter::open(directory, settings, read_all(directory, start, settings.shard).report.tail);
  REQUIRE(writer.ok());
  return std::move(*writer);
}

inline AppendResult append(WalWriter& writer, std::string_view payload) {
  ByteBuffer chunk = writer.new_buffer();
  chunk.append(payload);
  return writer.append(std::move(chunk));
}

inline void sync(WalWriter& writer) {
  SyncTask work = writer.begin_sync();
  IoResult outcome = work.run();
  writer.finish_sync(std::move(work), std::move(outcome));
}

inline std::string numbered_payload(int number, std::size_t bytes = 100) {
  std::string payload = "chunk " + std::to_string(number) + " ";
  payload.resize(bytes, static_cast<char>('a' + number % 26));
  return payload;
}

}  // namespace warren::persist
