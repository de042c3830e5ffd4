// A directory that can only be read, so that nothing changes by accident.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "persist/file.hpp"

namespace warren::persist {

// Opens files for reading. Everything else returns an error.
class ReadOnlyDirectory final : public Directory {
 public:
  explicit ReadOnlyDirectory(std::string path) : path_(std::move(path)) {}

  Result<std::unique_ptr<File>, IoError> open(std::string_view name) override;
  Result<std::unique_ptr<File>, IoError> create(std::string_view name, std::uint64_t bytes) override;
  IoResult rename(std::string_view from, std::string_view to) override;
  IoResult remove(std::string_view name) override;
  Result<std::vector<std::string>, IoError> list() override;

 private:
  std::string path_;
};

}  // namespace warren::persist
