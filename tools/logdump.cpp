// warren-logdump: prints the contents of WALs and stores. Changes nothing.
#include <fmt/core.h>

#include <charconv>
#include <cstdio>
#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

#include "persist/disk/read_only_directory.hpp"
#include "tools/logdump/store_dump.hpp"
#include "tools/logdump/wal_dump.hpp"

using namespace warren;
namespace fs = std::filesystem;

namespace {

constexpr int kUsage = 64;
constexpr int kNoInput = 66;
constexpr std::string_view kHelp =
    "usage: warren-logdump [--quote BYTES] PATH...\nPrints a WAL segment, a directory of WALs, the store directory\nor "
    "an entire data directory, without modifying anything.\n  --quote BYTES  how many bytes of each message body to "
    "print; default: "
    "40\nExits with 1 if "
    "anything is corrupt; errors are printed where they were found. Files of a running node may look\ncorrupt while "
    "they are written.\n";

struct Options {
  std::size_t quote_max = 40;
  std::vector<std::string> paths;
};

std::optional<Options> read_options(int count, char** words) {
  Options options;
  for (int i = 1; i < count; ++i) {
    const std::string_view word = words[i];
    if (word == "--quote") {
      if (++i == count) return std::nullopt;
      const std::string_view number = words[i];
      const auto [end, error] = std::from_chars(number.begin(), number.end(), options.quote_max);
      if (error != std::errc() || end != number.end()) return std::nullopt;
    } else if (word.starts_with("-")) {
      return std::nullopt;
    } else {
      options.paths.emplace_back(word);
    }
  }
  if (options.paths.empty()) return std::nullopt;
  return options;
}

void print(std::string_view line) { fmt::print("{}\n", line); }

bool dump(const fs::path& path, std::size_t quote_max) {
  std::error_code error;
  print(path.string() + ":");
  if (!fs::is_directory(path, error)) {
    persist::ReadOnlyDirectory directory(path.has_parent_path() ? path.parent_path().string() : ".");
    return logdump::dump_wal_file(directory, path.filename().string(), quote_max, print);
  }
  if (fs::is_directory(path / "journal", error)) {
    const bool is_intact = dump(path / "store", quote_max);
    return dump(path / "journal", quote_max) && is_intact;
  }
  if (fs::weakly_canonical(path, error).filename() == "store") return logdump::dump_store(path, quote_max, print);
  persist::ReadOnlyDirectory directory(path.string());
  return logdump::dump_wal_directory(directory, quote_max, print);
}

}  // namespace

int main(int count, char** words) {
  if (count == 2 && std::string_view(words[1]) == "--help") {
    fmt::print("{}", kHelp);
    return 0;
  }
  const std::optional<Options> options = read_options(count, words);
  if (!options) {
    fmt::print(stderr, "{}", kHelp);
    return kUsage;
  }
  for (const std::string& path : options->paths) {
    std::error_code error;
    if (fs::exists(path, error)) continue;
    fmt::print(stderr, "warren-logdump: {} does not exist\n", path);
    return kNoInput;
  }
  bool is_intact = true;
  for (const std::string& path : options->paths) is_intact &= dump(path, options->quote_max);
  return is_intact ? 0 : 1;
}
