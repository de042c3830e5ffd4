// Shows the files of a directory as they were at an earlier instant, while their writer appends to them.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>

#include "persist/file.hpp"

namespace warren::persist {

// Maps each file name to the size that the file had at an earlier instant.
using FileEnds = std::map<std::string, std::uint64_t, std::less<>>;

// A read-only view that contains only the files in `ends`, each truncated to the size given there. Every modification
// returns an error. Requires: `directory` outlives this object.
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
