// Shows the files of a directory as they were at an earlier instant, while their writer appends to them.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>

#include "persist/file.hpp"

namespace warren::persist {

// The number of bytes that each file had, by name.
using FileEnds = std::map<std::string, std::uint64_t, std::less<>>;

// Has only the files of `ends`, and each ends there. Every change returns an error. Requires: `directory` outlives
// this.
class CutDirectory final : public Directory {
 public:
  CutDirectory(Directory& directory, FileEnds ends) : directory_(directory), ends_(std::move(ends)) {}

  Result<std::unique_ptr<File>, IoError> open(std::string_view name) override;
  Result<std::unique_ptr<File>, IoError> create(std::string_view name, std::uint64_t bytes) override;
  IoResult rename(std::string_view from, std::string_view to) override;
  IoResult remove(std::string_view name) override;
  Result<std::vector<std::string>, IoError> list() override;

 private:
  Directory& directory_;
  const FileEnds ends_;
};

}  // namespace warren::persist
