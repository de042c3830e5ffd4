#include "registry/store/journal.hpp"

#include <doctest/doctest.h>

namespace warren::registry::testing {

TEST_CASE("the journal numbers new records, and keeps the id of a changed one") {
  Journal journal;
  Value first, second;
  journal.write(first);
  journal.write(second);
  journal.write(first);
  CHECK(second.id == 2);
  CHECK(journal.changes.writes.back().key == record_key(1));
}

TEST_CASE("a full store accepts only changes that do not grow it") {
  const Journal journal{{}, {.bytes = 100}, 120, {}};
  CHECK(journal.check_room(11, 10));
  CHECK_FALSE(journal.check_room(10, 10));
}

}  // namespace warren::registry::testing
