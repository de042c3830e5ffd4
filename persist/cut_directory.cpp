#include "persist/cut_directory.hpp"

#include <fmt/core.h>

#include <algorithm>

namespace warren::persist {
namespace {

IoError cut_is_read_only() { return {IoErrorKind::failed, "the files are opened for reading only"}; }

class CutFile final : public File {
 public:
  CutFile(std::unique_ptr<File> file, std::uint64_t end) : file_(std::move(file)), end_(std::min(end, file_->size())) {}

  IoResult write(std::uint64_t, std::string_view) override { return cut_is_read_only(); }
  IoResult sync() override { return cut_is_read_only(); }
  Result<std::uint64_t, IoError> read(std::uint64_t offset, char* to, std::uint64_t bytes) override {
    if (offset >= end_) return std::uint64_t{0};
    return file_->read(offset, to, std::min(bytes, end_ - offset));
  }
  std::uint64_t size() const override { return end_; }

 private:
  const std::unique_ptr<File> file_;
  const std::uint64_t end_;
};

}  // namespace

Result<std::unique_ptr<File>, IoError> CutDirectory::open(std::string_view name) {
  const auto end = ends_.find(name);
  if (end == ends_.end()) return IoError{IoErrorKind::failed, fmt::format("cannot open {}: no such file", name)};
  auto file = directory_.open(name);
  if (!file) return std::move(file.error());
  return std::unique_ptr<File>(std::make_unique<CutFile>(std::move(*file), end->second));
}

Result<std::unique_ptr<File>, IoError> CutDirectory::create(std::string_view, std::uint64_t) {
  return cut_is_read_only();
}

IoResult CutDirectory::rename(std::string_view, std::string_view) { return cut_is_read_only(); }

IoResult CutDirectory::remove(std::string_view) { return cut_is_read_only(); }

Result<std::vector<std::string>, IoError> CutDirectory::list() {
  std::vector<std::string> names;
  for (const auto& [name, end] : ends_) names.push_back(name);
  return names;
}

}  // namespace warren::persist
