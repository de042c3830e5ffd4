// The free pages of a file.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <utility>

namespace warren::persist {

// Tracks the free pages of a file as runs [first, first + pages).
class FreePages {
 public:
  // Allocates `pages` contiguous pages and returns the first. Takes the smallest free run that is large enough, or else
  // new pages at the end of the file.
  std::uint64_t take(std::uint64_t pages);
  // Allocates `pages` new pages at the end of the file, and returns the first.
  std::uint64_t take_at_end(std::uint64_t pages) { return std::exchange(end_, end_ + pages); }
  // Frees pages. Requires: they were allocated.
  void give(std::uint64_t first, std::uint64_t pages);
  // Makes the file end at this page; the new pages are free. Requires: end >= this->end().
  void grow(std::uint64_t end);

  std::uint64_t end() const { return end_; }
  std::uint64_t free() const { return free_; }
  void for_each_run(const std::function<void(std::uint64_t first, std::uint64_t pages)>& visit) const {
    for (const auto& [first, pages] : runs_) visit(first, pages);
  }

 private:
  // Maps the first page of each free run to its length. No two runs touch.
  using Runs = std::map<std::uint64_t, std::uint64_t>;
  void insert(std::uint64_t first, std::uint64_t pages);
  Runs::iterator erase(Runs::iterator run);

  Runs runs_;
  std::set<std::pair<std::uint64_t, std::uint64_t>> by_length_;  // the free runs, as (length, first page)
  std::uint64_t end_ = 0;
  std::uint64_t free_ = 0;
};

}  // namespace warren::persist
