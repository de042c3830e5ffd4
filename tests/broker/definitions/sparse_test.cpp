#include "broker/definitions/sparse.hpp"

#include <doctest/doctest.h>

#include <vector>

namespace warren::sparse_test {

using broker::Sparse;

TEST_CASE("a sparse value is its default until it is edited, and a copy is independent") {
  Sparse<std::vector<int>> first;
  CHECK(first->empty());
  first.edit().push_back(1);
  Sparse<std::vector<int>> second = first;
  second.edit().push_back(2);
  CHECK(*first == std::vector{1});
  CHECK(*second == std::vector{1, 2});
  second = {};
  CHECK(second->empty());
}

}  // namespace warren::sparse_test
