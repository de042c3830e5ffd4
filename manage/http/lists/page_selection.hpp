// Selects one page of a list that is sorted by names, so that rows are built only for that page.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "manage/http/lists/page.hpp"

namespace warren::manage {

// Collects object names, keeping only those that sort before the end of the requested page.
class PageSelection {
 public:
  using Key = std::pair<std::string, std::string>;  // the vhost, and the name

  // Whether the query asks for a page in an order that depends only on names.
  static bool applies(const QueryParameters& query);
  // Creates a selection from the query parameters. The error describes an invalid parameter. Requires: applies(query).
  static Result<PageSelection, AdminError> read(const QueryParameters& query);

  // Offers an object for the page. Call it once for each object that the caller may see, in any order.
  void add(std::string_view vhost, std::string_view name);
  // Returns the page's objects in order, or an error if the page is past the last one.
  Result<std::vector<Key>, AdminError> take_keys();
  JsonMap numbers() const { return page_.numbers(total_, matching_); }

 private:
  using KeyView = std::pair<std::string_view, std::string_view>;
  struct Order {
    bool is_by_name = false;  // if false, sorts by vhost first
    bool is_reverse = false;

    bool operator()(KeyView a, KeyView b) const;
  };

  Page page_;
  NameFilter filter_;
  Order order_;
  std::vector<Key> first_;  // the smallest keys so far, as a max-heap
  std::size_t total_ = 0;
  std::size_t matching_ = 0;
};

}  // namespace warren::manage
