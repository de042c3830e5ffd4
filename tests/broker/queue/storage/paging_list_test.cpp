#include "broker/queue/storage/paging_list.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <vector>

#include "base/rng.hpp"

namespace warren::paging_list_test {

using namespace warren::broker;

TEST_CASE("the list returns one of the largest queues, and the sum of all") {
  PagingList list;
  std::vector<PagingList::Entry> entries(50);
  Rng rng(1);
  for (int step = 0; step < 5'000; ++step) {
    list.set(entries[rng.below(entries.size())], rng.one_in(3) ? 0 : rng.below(1 << rng.below(30)));
    std::size_t sum = 0, most = 0;
    for (const PagingList::Entry& entry : entries) {
      sum += entry.size;
      most = std::max(most, entry.size);
    }
    REQUIRE(list.total() == sum);
    const PagingList::Entry* largest = list.largest();
    REQUIRE((largest == nullptr) == (most == 0));
    if (largest != nullptr) REQUIRE(largest->size * 2 > most);
  }
}

TEST_CASE("a skipped queue is left out until its memory is set again") {
  PagingList list;
  PagingList::Entry one, other;
  list.set(one, 1000);
  list.set(other, 10);
  list.skip(*list.largest());
  CHECK(list.largest() == &other);
  CHECK(list.total() == 1010);
  list.set(one, 1000);
  CHECK(list.largest() == &one);
}

}  // namespace warren::paging_list_test
