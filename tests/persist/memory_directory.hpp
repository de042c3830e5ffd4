// A directory in memory, for tests of code that writes files.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "persist/file.hpp"

namespace warren::persist {

// Knows which bytes would survive a power failure. Can make operations fail; a failing write is done by half.
class MemoryDirectory : public Directory {
 public:
  struct FileContent {
    std::string bytes;
    std::string synced;
  };

  std::map<std::string, std::shared_ptr<FileContent>> files;
  std::uint64_t operations = 0;
  std::uint64_t fail_from = 0;  // numbers of operations, from 1; 0: none
  std::uint64_t fail_count = 1;
  IoErrorKind fail_kind = IoErrorKind::failed;
  std::vector<std::string> written_back;  // bytes passed to start_writeback()

  std::string& bytes(const std::string& name) { return files.at(name)->bytes; }
  void lose_power() {
    for (auto& [name, content] : files) content->bytes = content->synced;
  }
  // Another directory with the same files.
  MemoryDirectory copy() const {
    MemoryDirectory directory;
    for (const auto& [name, content] : files) directory.files[name] = std::make_shared<FileContent>(*content);
    return directory;
  }

  Result<std::unique_ptr<File>, IoError> open(std::string_view name) override {
    if (IoResult outcome = count_operation("open"); !outcome) return std::move(outcome.error());
    const auto found = files.find(std::string(name));
    if (found == files.end()) return IoError{IoErrorKind::failed, "no such file"};
    return std::unique_ptr<File>(std::make_unique<OpenFile>(*this, found->second));
  }
  Result<std::unique_ptr<File>, IoError> create(std::string_view name, std::uint64_t bytes) override {
    if (IoResult outcome = count_operation("create"); !outcome) return std::move(outcome.error());
    if (files.contains(std::string(name))) return IoError{IoErrorKind::failed, "the file exists"};
    const std::string zeros(bytes, '\0');
    const auto& content = files[std::string(name)] = std::make_shared<FileContent>(FileContent{zeros, zeros});
    return std::unique_ptr<File>(std::make_unique<OpenFile>(*this, content));
  }
  IoResult rename(std::string_view from, std::string_view to) override {
    if (IoResult outcome = count_operation("rename"); !outcome) return outcome;
    auto node = files.extract(std::string(from));
    if (node.empty()) return IoError{IoErrorKind::failed, "no such file"};
    files[std::string(to)] = node.mapped();
    return Done{};
  }
  IoResult remove(std::string_view name) override {
    if (IoResult outcome = count_operation("remove"); !outcome) return outcome;
    files.erase(std::string(name));
    return Done{};
  }
  Result<std::vector<std::string>, IoError> list() override {
    if (IoResult outcome = count_operation("list"); !outcome) return std::move(outcome.error());
    std::vector<std::string> names;
    for (const auto& [name, content] : files) names.push_back(name);
    return names;
  }

 private:
  class OpenFile : public File {
   public:
    OpenFile(MemoryDirectory& directory, std::shared_ptr<FileContent> content)
        : directory_(&directory), content_(std::move(content)) {}

    IoResult write(std::uint64_t offset, std::string_view bytes) override {
      IoResult outcome = directory_->count_operation("write");
      if (!outcome) bytes = bytes.substr(0, bytes.size() / 2);
      if (content_->bytes.size() < offset + bytes.size()) content_->bytes.resize(offset + bytes.size());
      content_->bytes.replace(offset, bytes.size(), bytes);
      return outcome;
    }
    IoResult sync() override {
      if (IoResult outcome = directory_->count_operation("sync"); !outcome) return outcome;
      content_->synced = content_->bytes;
      return Done{};
    }
    void start_writeback(std::uint64_t offset, std::uint64_t bytes) override {
      directory_->written_back.push_back(content_->bytes.substr(offset, bytes));
    }
    Result<std::uint64_t, IoError> read(std::uint64_t offset, char* to, std::uint64_t bytes) override {
      if (IoResult outcome = directory_->count_operation("read"); !outcome) return std::move(outcome.error());
      if (offset >= content_->bytes.size()) return std::uint64_t{0};
      return std::uint64_t{content_->bytes.copy(to, bytes, offset)};
    }
    std::uint64_t size() const override { return content_->bytes.size(); }

   private:
    MemoryDirectory* directory_;
    std::shared_ptr<FileContent> content_;
  };

  IoResult count_operation(const char* what) {
    ++operations;
    if (fail_from == 0 || operations < fail_from || operations >= fail_from + fail_count) return Done{};
    return IoError{fail_kind, std::string("cannot ") + what};
  }
};

}  // namespace warren::persist
