#include "manage/core/catalog_slices.hpp"

#include <doctest/doctest.h>

#include <vector>

namespace warren::manage {

TEST_CASE("every object is in exactly one slice, and the slices have similar sizes") {
  const std::vector<int> objects(1000);
  std::vector<int> seen(objects.size());
  CatalogSlices slices(objects.size(), 100);
  int steps = 0;
  do {
    int size = 0;
    for (std::size_t i = 0; i < objects.size(); ++i)
      if (slices.contains(objects[i])) ++seen[i], ++size;
    CHECK(size < 200);
    ++steps;
  } while (slices.advance());
  CHECK(steps == 11);
  CHECK(seen == std::vector<int>(objects.size(), 1));
}

TEST_CASE("few objects are one slice") {
  CatalogSlices slices(5, 100);
  CHECK(slices.contains(slices));
  CHECK_FALSE(slices.advance());
}

}  // namespace warren::manage
