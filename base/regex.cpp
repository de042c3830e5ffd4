#include "base/regex.hpp"

#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <set>
#include <utility>

#include "base/check.hpp"
#include "base/work_budget.hpp"

namespace warren {
namespace {

// PCRE2 restarts this count at each position of the name, so they do not bound a search.
constexpr std::uint32_t kStepsMax = 100'000;
constexpr std::uint32_t kDepthMax = 20'000;
constexpr std::uint32_t kHeapKiBMax = 8 << 10;
// If the work grows exponentially, as with ^(a+)+$, this many equal bytes exceed kTrialUnits. With ^.*-.*-.*-x they do
// not.
constexpr std::size_t kTrialBytes = 32;
constexpr std::int64_t kTrialUnits = 5 * Regex::kSearchUnitsMax;
constexpr std::uint64_t kCompileUnitsPerByte = 10;
constexpr std::int64_t kSearchStartUnits = 15;
// Members of most character classes.
constexpr std::string_view kCommonBytes = "aA0.-_ ";
constexpr std::string_view kOrdinaryName = "prod.order-management.service_12.payment-authorized-events.retry";

// PCRE2 rejects a null pointer, which an empty view may have.
PCRE2_SPTR code_units(std::string_view text) { return reinterpret_cast<PCRE2_SPTR>(text.empty() ? "" : text.data()); }

std::string error_text(int error) {
  std::array<PCRE2_UCHAR, 256> text{};
  pcre2_get_error_message(error, text.data(), text.size());
  return reinterpret_cast<const char*>(text.data());
}

// Does not depend on how the library was built.
pcre2_compile_context* make_syntax() {
  pcre2_compile_context* syntax = pcre2_compile_context_create(nullptr);
  WARREN_CHECK(syntax != nullptr, "the machine has memory for a regular expression");
  pcre2_set_newline(syntax, PCRE2_NEWLINE_LF);
  pcre2_set_bsr(syntax, PCRE2_BSR_UNICODE);
  return syntax;
}

std::int64_t count_properties(std::string_view pattern) {
  std::int64_t count = 0;
  for (std::size_t at = 1; at < pattern.size(); ++at)
    count += pattern[at - 1] == '\\' && (pattern[at] == 'p' || pattern[at] == 'P') ? 1 : 0;
  return count;
}

struct SearchWork {
  const std::string& pattern;
  std::int64_t item_units;
  std::int64_t skip_units;
  std::int64_t property_count;
  std::int64_t units_max;
  std::int64_t units = kSearchStartUnits;
};

// PCRE2 calls this before each item of the pattern. An item of several characters may be a repetition or a back
// reference, which reads the rest of the name without another call. A class tests its properties one by one. At the
// start of a group and at the end of an alternative, PCRE2 may pass over all alternatives without a call.
int count_item(pcre2_callout_block* at, void* data) {
  SearchWork& work = *static_cast<SearchWork*>(data);
  const char item = work.pattern[at->pattern_position];
  const auto rest_bytes = static_cast<std::int64_t>(at->subject_length - at->current_position);
  work.units += work.item_units;
  if (at->next_item_length > 1) work.units += rest_bytes / 8 * static_cast<std::int64_t>(1 + at->next_item_length / 32);
  if (item == '(' || item == '|') work.units += work.skip_units;
  if (item == '[') work.units += rest_bytes * work.property_count / 2;
  return work.units > work.units_max ? PCRE2_ERROR_CALLOUT : 0;
}

template <class Object>
std::unique_ptr<Object, void (*)(Object*)> owned(Object* object, void (*free)(Object*)) {
  WARREN_CHECK(object != nullptr, "the machine has memory for a regular expression");
  return {object, free};
}

}  // namespace

void Regex::Free::operator()(pcre2_real_code_8* code) const { pcre2_code_free(code); }

// Each point to which a search may return keeps a copy of all groups, and large copies need fresh memory.
Regex::Regex(Code code, std::string_view pattern)
    : code_(std::move(code)),
      pattern_(pattern),
      skip_units_(std::ranges::count(pattern, '|') / 8),
      property_count_(count_properties(pattern)) {
  std::uint32_t groups = 0;
  pcre2_pattern_info(code_.get(), PCRE2_INFO_CAPTURECOUNT, &groups);
  item_units_ = 2 + groups / 16 + groups * groups / 4096;
  // After a callout of the pattern's own, count_item() cannot see which item is next.
  if (pattern.find("(?C") != std::string_view::npos)
    item_units_ += skip_units_ + property_count_ * static_cast<std::int64_t>(kNameBytesMax) / 2;
}

Result<Regex, std::string> Regex::compile(std::string_view pattern) {
  if (pattern.size() > kPatternBytesMax) return std::string("regular expression is too large");
  static pcre2_compile_context* const syntax = make_syntax();
  WorkBudget::spend_from_all(kCompileUnitsPerByte * pattern.size());
  int error = 0;
  std::size_t offset = 0;
  constexpr std::uint32_t kOptions = PCRE2_AUTO_CALLOUT | PCRE2_NEVER_UTF | PCRE2_NEVER_UCP;
  Code code(pcre2_compile(code_units(pattern), pattern.size(), kOptions, &error, &offset, syntax));
  if (!code) return error_text(error);
  return Regex(std::move(code), pattern);
}

Result<Regex, std::string> Regex::parse(std::string_view pattern) {
  Result<Regex, std::string> regex = compile(pattern);
  if (regex && regex->is_exponential()) return std::string("nested quantifiers would cause excessive backtracking");
  return regex;
}

bool Regex::matches(std::string_view name, std::int64_t units_max) const {
  return name.size() <= kNameBytesMax && search(name, units_max) >= 0;
}

std::optional<bool> Regex::try_match(std::string_view name, std::int64_t units_max) const {
  const int result = name.size() <= kNameBytesMax ? search(name, units_max) : PCRE2_ERROR_NOMATCH;
  return result >= 0 || result == PCRE2_ERROR_NOMATCH ? std::optional(result >= 0) : std::nullopt;
}

bool Regex::is_too_costly() const {
  // PCRE2 needs no steps for a name that lacks a required byte. In front, these bytes rarely complete a match.
  const std::set<char> literals(pattern_.begin(), pattern_.end());
  return !try_match(std::string(literals.begin(), literals.end()) + std::string(kOrdinaryName));
}

int Regex::search(std::string_view name, std::int64_t units_max) const {
  const auto match = owned(pcre2_match_data_create(1, nullptr), pcre2_match_data_free);
  const auto limits = owned(pcre2_match_context_create(nullptr), pcre2_match_context_free);
  pcre2_set_match_limit(limits.get(), kStepsMax);
  pcre2_set_depth_limit(limits.get(), kDepthMax);
  pcre2_set_heap_limit(limits.get(), kHeapKiBMax);
  SearchWork work{pattern_, item_units_, skip_units_, property_count_, units_max};
  pcre2_set_callout(limits.get(), count_item, &work);
  const int result = pcre2_match(code_.get(), code_units(name), name.size(), 0, 0, match.get(), limits.get());
  WorkBudget::spend_from_all(static_cast<std::uint64_t>(work.units));
  return result;
}

// Finds patterns such as ^(a+)+$ with names of one repeated byte. It only helps their authors: the limit of each search
// protects the node.
bool Regex::is_exponential() const {
  const std::set<char> literals(pattern_.begin(), pattern_.end());
  std::set<char> repeated = literals;
  repeated.insert(kCommonBytes.begin(), kCommonBytes.end());
  // PCRE2 needs no steps for a name that lacks a required byte. The last one prevents most matches.
  const std::string end = '!' + std::string(literals.begin(), literals.end()) + '!';
  WorkBudget trials;
  trials.refill(kTrialUnits);
  for (auto byte = repeated.begin(); byte != repeated.end() && !trials.spent(); ++byte) {
    const int result = search(std::string(kTrialBytes, *byte) + end, kTrialUnits);
    if (result < 0 && result != PCRE2_ERROR_NOMATCH) return true;
  }
  return false;
}

}  // namespace warren
