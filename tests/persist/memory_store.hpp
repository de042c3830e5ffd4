// An ordered store in memory, for tests of code that uses a store. It has the guarantees of the store on disk, except
// durability and thread safety.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "base/check.hpp"
#include "persist/store.hpp"

namespace warren::persist {

class MemoryStore final : public Store {
 public:
  IoResult commit(const StoreBatch& batch) override {
    for (const auto& erase : batch.erases) check_key(erase.table, erase.key);
    for (const auto& put : batch.puts) check_key(put.table, put.key);
    if (commit_error_) return *commit_error_;
    for (const auto& erase : batch.erases) {
      values_.erase({erase.table, erase.key});
      damaged_.erase({erase.table, erase.key});
    }
    for (const auto& put : batch.puts) {
      values_[{put.table, put.key}] = put.value.joined();
      damaged_.erase({put.table, put.key});
    }
    ++commits_;
    return Done{};
  }

  Result<bool, IoError> get(StoreTable table, std::string_view key, ByteBuffer& value) override {
    check_key(table, key);
    const auto found = values_.find({table, std::string(key)});
    value.clear();
    if (found == values_.end()) return false;
    if (damaged_.contains(found->first)) return IoError{IoErrorKind::corrupt, "the value is not what was written"};
    value.append(found->second);
    return true;
  }

  Result<std::uint64_t, IoError> scan(StoreTable table, std::string_view from, const Visit& visit) override {
    std::uint64_t skipped = 0;
    for (auto at = values_.lower_bound({table, std::string(from)}); at != values_.end(); ++at) {
      if (at->first.first != table) break;
      if (damaged_.contains(at->first)) {
        ++skipped;
      } else if (!visit(at->first.second, at->second)) {
        break;
      }
    }
    return skipped;
  }

  IoResult scan_keys(StoreTable table, std::string_view from, const VisitKey& visit) override {
    for (auto at = values_.lower_bound({table, std::string(from)}); at != values_.end(); ++at)
      if (at->first.first != table || !visit(at->first.second)) break;
    return Done{};
  }

  // Makes every commit fail with this error, without any effect; none: commits succeed again.
  void fail_commits(std::optional<IoError> error) { commit_error_ = std::move(error); }
  // The value, if it exists, is corrupt until it is written again.
  void damage(StoreTable table, std::string key) { damaged_.insert({table, std::move(key)}); }
  std::uint64_t commits() const { return commits_; }
  std::size_t size() const { return values_.size(); }

 private:
  using Key = std::pair<StoreTable, std::string>;

  static void check_key(StoreTable table, std::string_view key) {
    const auto number = static_cast<std::uint8_t>(table);
    WARREN_CHECK(number >= kTableFirst && number <= kTableLast, "a batch names a table of the store");
    WARREN_CHECK(!key.empty() && key.size() <= kKeyBytesMax, "keys of the store are 1 to 200 bytes long");
  }

  std::map<Key, std::string> values_;
  std::set<Key> damaged_;
  std::optional<IoError> commit_error_;
  std::uint64_t commits_ = 0;
};

}  // namespace warren::persist
