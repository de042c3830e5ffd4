#include "registry/model.hpp"

#include <doctest/doctest.h>

#include <cmath>

#include "tests/registry/rig.hpp"

namespace warren::registry::testing {

TEST_CASE("a value has the MD5 of its bytes, and the type text by default") {
  const Value value = make_value(named("app"), "abc", "");
  CHECK(value.md5 == "900150983cd24fb0d6963f7d28e17f72");
  CHECK(value.type == "text");
  CHECK_FALSE(check(value));
  CHECK(check(make_value(named("app"), "", "")));
  CHECK(check(make_value(named("app"), "\xff", "")));
  CHECK(check(make_value(named("app"), "a", "x\r\ny")));
}

TEST_CASE("names of services and values follow the rules of Nacos") {
  CHECK_FALSE(check_service_name(named("providers:a.B/c:1.0")));
  for (const std::string& name :
       {std::string(), std::string("a b"), std::string("@a"), std::string("a@@b"), std::string(513, 'a')})
    CHECK(check_service_name(named(name)));
  CHECK_FALSE(check_value_name(named("app-1.yaml")));
  CHECK(check_value_name(named("a/b")));
}

TEST_CASE("an instance needs a weight in its range, short metadata and consistent times of beats") {
  CHECK_FALSE(check(instance_at(1)));
  for (const double weight : {-1.0, 10'001.0, std::nan("")}) CHECK(check(Instance{at_port(1), Real::of(weight)}));
  CHECK(check(Instance{.address = at_port(1), .metadata = {{"k", std::string(kMetadataBytesMax, 'v')}}}));
  CHECK(beat_times({{"preserved.ip.delete.timeout", "6000"}})->removal_ms == 6000);
  CHECK_FALSE(beat_times({{"preserved.ip.delete.timeout", "4000"}}));
  CHECK_FALSE(beat_times({{"preserved.heart.beat.interval", "1s"}}));
}

}  // namespace warren::registry::testing
