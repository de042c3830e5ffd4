#include "manage/http/lists/page.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <charconv>
#include <utility>

#include "manage/core/errors.hpp"

namespace warren::manage {
namespace {

constexpr std::size_t kPatternBytesMax = 1024;

std::optional<int> integer_from(std::string_view text) {
  int number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return number;
}

AdminError invalid_page(std::string reason) {
  return {std::move(reason), kDataError, "invalid_pagination_parameters", {}};
}

char lower(char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; }

std::size_t page_count(std::size_t matching, std::size_t size) { return (matching + size - 1) / size; }

}  // namespace

std::string parameter(const QueryParameters& query, std::string_view name) {
  const auto found = query.find(name);
  return found == query.end() ? std::string() : found->second;
}

std::string lower_case(std::string_view text) {
  std::string lowered(text);
  std::ranges::transform(lowered, lowered.begin(), lower);
  return lowered;
}

Result<Page, AdminError> Page::read(const QueryParameters& query) {
  const std::string size_text = parameter(query, "page_size");
  const std::optional<int> number = integer_from(parameter(query, "page"));
  const std::optional<int> size = size_text.empty() ? kPageSizeDefault : integer_from(size_text);
  if (!number || !size) return invalid_argument("Pagination parameters are invalid");
  if (*number < 1 || *size < 1 || *size > kPageSizeMax)
    return invalid_page(fmt::format("Invalid pagination parameters: page number {}, page size {}", *number, *size));
  return Page{static_cast<std::size_t>(*number), static_cast<std::size_t>(*size)};
}

std::optional<AdminError> Page::check(std::size_t matching) const {
  if (number <= std::max<std::size_t>(1, page_count(matching, size))) return std::nullopt;
  return AdminError{fmt::format("Page out of range, page: {} page size: {}, len: {}", number, size, matching),
                    kDataError,
                    "page_out_of_range",
                    {}};
}

JsonMap Page::numbers(std::size_t total, std::size_t matching) const {
  return {{"filtered_count", matching},
          {"page", number},
          {"page_count", page_count(matching, size)},
          {"page_size", size},
          {"total_count", total}};
}

Result<NameFilter, AdminError> NameFilter::read(const QueryParameters& query) {
  NameFilter filter;
  std::string wanted = parameter(query, "name");
  if (wanted.empty()) return filter;
  if (parameter(query, "use_regex") != "true") {
    filter.text_ = lower_case(wanted);
    return filter;
  }
  if (wanted.size() > kPatternBytesMax)
    return invalid_page(fmt::format("the regular expression is too long: the maximum is {} bytes", kPatternBytesMax));
  Result<Regex, std::string> pattern = Regex::compile("(?i)" + wanted);
  if (!pattern) return invalid_argument(std::move(pattern.error()));
  filter.pattern_ = std::make_shared<const Regex>(std::move(*pattern));
  return filter;
}

bool NameFilter::matches(std::string_view name) const {
  if (pattern_) return pattern_->matches(name);
  return !std::ranges::search(name, text_, {}, lower).empty() || text_.empty();
}

}  // namespace warren::manage
