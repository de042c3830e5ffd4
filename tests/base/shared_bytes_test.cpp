#include "base/shared_bytes.hpp"

#include <doctest/doctest.h>

#include <string>
#include <thread>

#include "base/pool.hpp"

namespace warren::shared_bytes_test {

TEST_CASE("equal contents exist once while they are in use, and the index keeps none alive") {
  const std::int64_t before = pool::live_bytes();
  const std::string contents(10'000, 'a');
  SharedBytesRef first = intern_bytes(contents);
  CHECK(intern_bytes(contents) == first);
  first.reset();
  CHECK(pool::live_bytes() == before);
  CHECK(intern_bytes(contents)->view() == contents);
}

TEST_CASE("contents that differ in any one byte are not shared") {
  const std::string contents(5000, 'b');
  for (std::size_t at = 0; at < contents.size(); at += 7) {
    const SharedBytesRef original = intern_bytes(contents);
    std::string changed = contents;
    changed[at] = 'c';
    REQUIRE(intern_bytes(changed)->view() == changed);
  }
}

TEST_CASE("threads that get the same contents at once share them") {
  const std::string contents(1 << 20, 'd');
  SharedBytesRef of_other;
  std::thread other([&] { of_other = intern_bytes(contents); });
  const SharedBytesRef own = intern_bytes(contents);
  other.join();
  CHECK(own == of_other);
}

}  // namespace warren::shared_bytes_test
