// The parameters of lists that are divided into pages.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/regex.hpp"
#include "manage/http/api_request.hpp"

namespace warren::manage {

// Empty if the query has no such parameter.
std::string parameter(const QueryParameters& query, std::string_view name);

// The objects on a page if the parameter `page_size` is absent, and its highest value.
inline constexpr int kPageSizeDefault = 100;
inline constexpr int kPageSizeMax = 500;

// A page by its number, from 1, and its size.
struct Page {
  std::size_t number = 1;
  std::size_t size = 0;

  // Reads the parameters `page` and `page_size`.
  static Result<Page, AdminError> read(const QueryParameters& query);

  // The objects of the page among all that match.
  std::size_t begin() const { return (number - 1) * size; }
  std::size_t end() const { return number * size; }
  // Returns an error if the page lies behind the last one.
  std::optional<AdminError> check(std::size_t matching) const;
  // The numbers that describe the page in a response.
  JsonMap numbers(std::size_t total, std::size_t matching) const;
};

// The parameters `name` and `use_regex`: names contain a text, or match a regular expression, without regard to case.
class NameFilter {
 public:
  // Matches every name.
  NameFilter() = default;
  static Result<NameFilter, AdminError> read(const QueryParameters& query);

  bool matches(std::string_view name) const;

 private:
  std::string text_;  // in lower case
  std::shared_ptr<const Regex> pattern_;
};

// Changes only ASCII letters.
std::string lower_case(std::string_view text);

}  // namespace warren::manage
