// The query parameters of paginated lists.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/regex.hpp"
#include "manage/http/api_request.hpp"

namespace warren::manage {

// Returns a query parameter's value, or an empty string if it is absent.
std::string parameter(const QueryParameters& query, std::string_view name);

// The default and the maximum of the parameter `page_size`.
inline constexpr int kPageSizeDefault = 100;
inline constexpr int kPageSizeMax = 500;

// A requested page: its 1-based number and its size.
struct Page {
  std::size_t number = 1;
  std::size_t size = 0;

  // Reads the parameters `page` and `page_size`.
  static Result<Page, AdminError> read(const QueryParameters& query);

  // The page's index range within all matching objects.
  std::size_t begin() const { return (number - 1) * size; }
  std::size_t end() const { return number * size; }
  // Returns an error if the page is past the last one.
  std::optional<AdminError> check(std::size_t matching) const;
  // Returns the pagination fields of the response.
  JsonMap numbers(std::size_t total, std::size_t matching) const;
};

// A case-insensitive filter from the parameters `name` and `use_regex`: a substring or a regular expression.
class NameFilter {
 public:
  // Matches every name.
  NameFilter() = default;
  static Result<NameFilter, AdminError> read(const QueryParameters& query);

  bool matches(std::string_view name) const;

 private:
  std::string text_;  // the substring to find, in lower case
  std::shared_ptr<const Regex> pattern_;
};

// Returns the text with its ASCII letters in lower case; other bytes are unchanged.
std::string lower_case(std::string_view text);

}  // namespace warren::manage
