// Ways to store many messages on a disk, behind one interface.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

namespace warren::bench {

// Messages are numbered from 0 and identical. Any error ends the program.
class StorageMethod {
 public:
  virtual ~StorageMethod() = default;

  virtual const char* name() const = 0;
  // Writes durably, in several fsyncs or commits.
  virtual void write(std::uint64_t first, std::uint64_t count, std::string_view message) = 0;
  // Reads in order. Returns the bytes of the messages.
  virtual std::uint64_t read(std::uint64_t first, std::uint64_t count) = 0;
  // Deletes the oldest messages.
  virtual void erase(std::uint64_t first, std::uint64_t count) = 0;
  virtual std::uint64_t disk_bytes() const = 0;
};

// Many messages in each value of the store, several values in each commit.
std::unique_ptr<StorageMethod> make_chunk_storage(const std::string& directory, std::uint64_t chunk_bytes,
                                                  std::uint64_t message_bytes);
// One value of the store per message, a thousand in each commit.
std::unique_ptr<StorageMethod> make_record_storage(const std::string& directory);
// Segments of a plain log, fsynced every thousand messages. `recycled`: segments that are no longer needed are
// overwritten instead of creating new ones.
std::unique_ptr<StorageMethod> make_log_storage(const std::string& directory, std::uint64_t message_bytes,
                                                bool recycled);

}  // namespace warren::bench
