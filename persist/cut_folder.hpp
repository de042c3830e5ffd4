// Shows the files of a folder as they were at an earlier instant, while their writer appends to them.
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

// Has only the files of `ends`, and each ends there. Every change returns an error. Requires: `folder` outlives this.
class CutFolder final : public Folder {
 public:
  CutFolder(Folder& folder, FileEnds ends) : folder_(folder), ends_(std::move(ends)) {}

  Result<std::unique_ptr<File>, IoError> open(std::string_view name) override;
  Result<std::unique_ptr<File>, IoError> create(std::string_view name, std::uint64_t bytes) override;
  IoResult rename(std::string_view from, std::string_view to) override;
  IoResult remove(std::string_view name) override;
  Result<std::vector<std::string>, IoError> list() override;

 private:
  Folder& folder_;
  const FileEnds ends_;
};

}  // namespace warren::persist
