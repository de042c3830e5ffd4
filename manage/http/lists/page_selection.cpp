#include "manage/http/lists/page_selection.hpp"

#include <algorithm>

namespace warren::manage {

bool PageSelection::Order::operator()(KeyView a, KeyView b) const {
  if (is_reverse) std::swap(a, b);
  return is_by_name ? KeyView(a.second, a.first) < KeyView(b.second, b.first) : a < b;
}

bool PageSelection::applies(const QueryParameters& query) {
  const std::string sort = parameter(query, "sort");
  return query.contains("page") && (sort.empty() || sort == "name" || sort == "vhost");
}

Result<PageSelection, AdminError> PageSelection::read(const QueryParameters& query) {
  Result<Page, AdminError> page = Page::read(query);
  if (!page) return std::move(page.error());
  Result<NameFilter, AdminError> filter = NameFilter::read(query);
  if (!filter) return std::move(filter.error());
  PageSelection selection;
  selection.page_ = *page;
  selection.filter_ = *std::move(filter);
  selection.order_ = {parameter(query, "sort") == "name", parameter(query, "sort_reverse") == "true"};
  return selection;
}

void PageSelection::add(std::string_view vhost, std::string_view name) {
  ++total_;
  if (!filter_.matches(name)) return;
  ++matching_;
  if (!first_.empty() && first_.size() == page_.end()) {
    if (!order_({vhost, name}, first_.front())) return;
    std::ranges::pop_heap(first_, order_);
    first_.pop_back();
  }
  first_.emplace_back(vhost, name);
  std::ranges::push_heap(first_, order_);
}

Result<std::vector<PageSelection::Key>, AdminError> PageSelection::take_keys() {
  if (auto error = page_.check(matching_)) return *std::move(error);
  std::vector<Key> keys;
  for (; first_.size() > page_.begin(); first_.pop_back()) {
    std::ranges::pop_heap(first_, order_);
    keys.push_back(std::move(first_.back()));
  }
  std::ranges::reverse(keys);
  return keys;
}

}  // namespace warren::manage
