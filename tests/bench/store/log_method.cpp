#include <fcntl.h>
#include <unistd.h>

#include <deque>
#include <filesystem>
#include <vector>

#include "base/check.hpp"
#include "tests/bench/store/storage_method.hpp"

namespace warren::bench {

namespace {

constexpr std::uint64_t kSegmentBytes = 32 << 20;
constexpr std::uint64_t kMessagesPerSync = 1'000;
constexpr std::uint64_t kReadBytes = 64 << 10;

class LogStorage final : public StorageMethod {
 public:
  LogStorage(std::string directory, std::uint64_t message_bytes, bool recycled)
      : directory_(std::move(directory)),
        message_bytes_(message_bytes),
        messages_per_segment_(kSegmentBytes / message_bytes / kMessagesPerSync * kMessagesPerSync),
        recycles_(recycled) {}
  ~LogStorage() override {
    for (const auto& segment : segments_) ::close(segment.file);
    for (const int file : free_files_) ::close(file);
  }

  const char* name() const override { return recycles_ ? "a log, recycled" : "a log, growing"; }

  void write(std::uint64_t first, std::uint64_t count, std::string_view message) override {
    std::string batch;
    for (std::uint64_t i = 0; i < kMessagesPerSync; ++i) batch += message;
    for (std::uint64_t at = first; at < first + count; at += kMessagesPerSync) {
      if (segments_.empty() || at == segments_.back().first + messages_per_segment_) start_segment(at);
      const int file = segments_.back().file;
      const auto offset = static_cast<off_t>((at - segments_.back().first) * message_bytes_);
      const auto written = ::pwrite(file, batch.data(), batch.size(), offset);
      WARREN_CHECK(written == static_cast<ssize_t>(batch.size()) && ::fdatasync(file) == 0, "the log is written");
    }
  }
  std::uint64_t read(std::uint64_t first, std::uint64_t count) override {
    std::uint64_t bytes = 0;
    std::vector<char> buffer(kReadBytes);
    for (const auto& segment : segments_) {
      if (segment.first < first || segment.first >= first + count) continue;
      const std::uint64_t end = std::min(messages_per_segment_, first + count - segment.first) * message_bytes_;
      for (std::uint64_t at = 0; at < end; at += kReadBytes) {
        const auto length = std::min(kReadBytes, end - at);
        const auto got = ::pread(segment.file, buffer.data(), length, static_cast<off_t>(at));
        WARREN_CHECK(got == static_cast<ssize_t>(length), "the log is read");
        bytes += length;
      }
    }
    return bytes;
  }
  void erase(std::uint64_t first, std::uint64_t count) override {
    while (!segments_.empty() && segments_.front().first < first + count) {
      if (recycles_) {
        free_files_.push_back(segments_.front().file);
      } else {
        ::close(segments_.front().file);
        ::unlink(path_of(segments_.front().file_number).c_str());
      }
      segments_.pop_front();
    }
  }
  std::uint64_t disk_bytes() const override {
    std::uint64_t bytes = 0;
    for (const auto& entry : std::filesystem::directory_iterator(directory_)) bytes += entry.file_size();
    return bytes;
  }

 private:
  struct Segment {
    std::uint64_t first;  // message
    std::uint64_t file_number;
    int file;
  };

  std::string path_of(std::uint64_t number) const { return directory_ + "/log-" + std::to_string(number); }

  void start_segment(std::uint64_t first) {
    if (!free_files_.empty()) {
      segments_.push_back({first, 0, free_files_.front()});
      free_files_.pop_front();
      return;
    }
    const int file = ::open(path_of(++last_file_number_).c_str(), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    WARREN_CHECK(file >= 0, "a segment can be made");
    segments_.push_back({first, last_file_number_, file});
  }

  std::string directory_;
  std::uint64_t message_bytes_;
  std::uint64_t messages_per_segment_;
  bool recycles_;
  std::uint64_t last_file_number_ = 0;
  std::deque<Segment> segments_;
  std::deque<int> free_files_;
};

}  // namespace

std::unique_ptr<StorageMethod> make_log_storage(const std::string& directory, std::uint64_t message_bytes,
                                                bool recycled) {
  return std::make_unique<LogStorage>(directory, message_bytes, recycled);
}

}  // namespace warren::bench
