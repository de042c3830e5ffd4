#include "base/spliced_bytes.hpp"

#include <doctest/doctest.h>

#include <string_view>
#include <vector>

namespace warren::spliced_bytes_test {

TEST_CASE("spliced bytes keep their place in the sequence, and their own memory") {
  const SharedBytesRef shared = intern_bytes("shared");
  SplicedBytes bytes;
  bytes.splice(shared);
  bytes.splice(shared);
  bytes.buffer().append(", ");
  bytes.splice(shared);
  bytes.buffer().append(".");
  CHECK(bytes.joined() == "sharedshared, shared.");
  CHECK(bytes.size() == bytes.joined().size());
  std::vector<std::string_view> pieces;
  bytes.for_each_piece([&](std::string_view piece) { pieces.push_back(piece); });
  REQUIRE(pieces.size() == 5);
  CHECK((pieces[3].data() == shared->view().data()));
}

}  // namespace warren::spliced_bytes_test
