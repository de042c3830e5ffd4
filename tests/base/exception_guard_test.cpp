#include "base/exception_guard.hpp"

#include <doctest/doctest.h>

#include <stdexcept>

namespace warren::exception_guard_test {

TEST_CASE("a guard reports an exception with a short description that cannot forge log lines") {
  std::string reported;
  const auto report = [&](std::string_view description) { reported = description; };
  guard_exceptions([] {}, report);
  CHECK(reported.empty());
  guard_exceptions([] { throw std::length_error("too\nlarge: " + std::string(100'000, 'x')); }, report);
  CHECK(reported.starts_with("too?large: xxx"));
  CHECK(reported.size() < 1000);
}

}  // namespace warren::exception_guard_test
