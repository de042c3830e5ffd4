#include "base/regex.hpp"

#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>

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

struct SearchWork {
  std::int64_t item_units;
  std::int64_t units_max;
  std::int64_t units = kSearchStartUnits;
};

// PCRE2 calls this before each item of the pattern. An item of several characters may be a repetition or a back
// reference, which reads the rest of the name without another call.
int count_item(pcre2_callout_block* at, void* data) {
  SearchWork& work = *static_cast<SearchWork*>(data);
  work.units += work.item_units;
  if (at->next_item_length > 1)
    work.units +=
        static_cast<std::int64_t>((at->subject_length - at->current_position) / 8 * (1 + at->next_item_length / 32));
  return work.units > work.units_max ? PCRE2_ERROR_CALLOUT : 0;
}

template <class Object>
std::unique_ptr<Object, void (*)(Object*)> owned(Object* object, void (*free)(Object*)) {
  WARREN_CHECK(object != nullptr, "the machine has memory for a regular expression");
  return {object, free};
}

}  // namespace

void Regex::Free::operator()(pcre2_real_code_8* code) const { pcre2_code_free(code); }

// Each point to which a search may return has a copy of all groups.
Regex::Regex(Code code) : code_(std::move(code)) {
  std::uint32_t groups = 0;
  pcre2_pattern_info(code_.get(), PCRE2_INFO_CAPTURECOUNT, &groups);
  item_units_ = 2 + groups / 16;
}

Result<Regex, std::string> Regex::compile(std::string_view pattern) {
  if (pattern.size() > kPatternBytesMax) return std::string("regular expression is too large");
  static pcre2_compile_context* const syntax = make_syntax();
  WorkBudget::spend_from_all(kCompileUnitsPerByte * pattern.size());
  int error = 0;
  std::size_t offset = 0;
  Code code(pcre2_compile(code_units(pattern), pattern.size(), PCRE2_AUTO_CALLOUT, &error, &offset, syntax));
  if (!code) return error_text(error);
  return Regex(std::move(code));
}

Result<Regex, std::string> Regex::parse(std::string_view pattern) {
  Result<Regex, std::string> regex = compile(pattern);
  if (regex && regex->is_exponential(pattern))
    return std::string("nested quantifiers match the same text in too many ways");
  return regex;
}

bool Regex::matches(std::string_view name, std::int64_t units_max) const {
  return name.size() <= kNameBytesMax && search(name, units_max) >= 0;
}

int Regex::search(std::string_view name, std::int64_t units_max) const {
  const auto match = owned(pcre2_match_data_create(1, nullptr), pcre2_match_data_free);
  const auto limits = owned(pcre2_match_context_create(nullptr), pcre2_match_context_free);
  pcre2_set_match_limit(limits.get(), kStepsMax);
  pcre2_set_depth_limit(limits.get(), kDepthMax);
  pcre2_set_heap_limit(limits.get(), kHeapKiBMax);
  SearchWork work{item_units_, units_max};
  pcre2_set_callout(limits.get(), count_item, &work);
  const int result = pcre2_match(code_.get(), code_units(name), name.size(), 0, 0, match.get(), limits.get());
  WorkBudget::spend_from_all(static_cast<std::uint64_t>(work.units));
  return result;
}

// Finds patterns such as ^(a+)+$ with names of one repeated byte. It only helps their authors: the limit of each search
// protects the node.
bool Regex::is_exponential(std::string_view pattern) const {
  const std::set<char> literals(pattern.begin(), pattern.end());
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
