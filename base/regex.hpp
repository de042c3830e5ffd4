// Regular expressions for names: PCRE2, as in RabbitMQ, with limits.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.hpp"

struct pcre2_real_code_8;

namespace warren {

// A compiled regular expression. Its limits count work and bytes, never time, so that all nodes get the same results.
// Work is measured in the units of WorkBudget, and counts against all budgets of the thread.
class Regex {
 public:
  static constexpr std::size_t kPatternBytesMax = 4096;
  static constexpr std::size_t kNameBytesMax = 1024;
  // The work limit of one search, summed over all start positions in the name: about 1 ms.
  static constexpr std::int64_t kSearchUnitsMax = 100'000;

  // Compiles a pattern, or returns an error message if it is invalid. Names are matched as bytes: (*UTF) and (*UCP) are
  // invalid, because the work that they cause cannot be counted.
  static Result<Regex, std::string> compile(std::string_view pattern);
  // Like compile(), but also rejects a pattern whose search time grows exponentially with the length of the name. Use
  // it for new definitions. Takes a few milliseconds at most.
  static Result<Regex, std::string> parse(std::string_view pattern);

  // Returns whether the pattern matches anywhere in the name. False for names longer than kNameBytesMax, and for a
  // search that needs more than `units_max` or exceeds another limit.
  bool matches(std::string_view name, std::int64_t units_max = kSearchUnitsMax) const;
  // Returns whether the pattern matches anywhere in the name, or nullopt if a limit has ended the search.
  std::optional<bool> try_match(std::string_view name, std::int64_t units_max = kSearchUnitsMax) const;
  // Whether a search with this pattern reaches its work limit even in a long name made of ordinary words.
  bool is_too_costly() const;

 private:
  struct Free {
    void operator()(pcre2_real_code_8* code) const;
  };
  using Code = std::unique_ptr<pcre2_real_code_8, Free>;

  Regex(Code code, std::string_view pattern);

  // Searches the name, and returns PCRE2's result code, which is negative if there is no match.
  int search(std::string_view name, std::int64_t units_max) const;
  bool is_exponential() const;

  Code code_;
  std::string pattern_;
  std::int64_t item_units_;      // work to try one item of the pattern
  std::int64_t skip_units_;      // upper bound of the work to skip the alternatives of a group
  std::int64_t property_count_;  // upper bound of the number of \p and \P escapes in the pattern
};

}  // namespace warren
