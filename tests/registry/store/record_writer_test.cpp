#include "registry/store/record_writer.hpp"

#include <doctest/doctest.h>

namespace warren::registry::testing {

TEST_CASE("the writer numbers new records, and keeps the id of a changed one") {
  RecordWriter writer;
  Value first, second;
  writer.write(first);
  writer.write(second);
  writer.write(first);
  CHECK(second.id == 2);
  CHECK(writer.changes.writes.back().key == record_key(1));
}

TEST_CASE("a full store accepts only changes that do not grow it") {
  RecordWriter writer;
  writer.limits.bytes = 100;
  const Name name{"/", "G", "v"};
  writer.add_usage(name, {.bytes = 120});
  CHECK(writer.check_room(name, 11, 10));
  CHECK_FALSE(writer.check_room(name, 10, 10));
}

}  // namespace warren::registry::testing
