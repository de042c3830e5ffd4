#include "registry/nacos/documents.hpp"

#include <doctest/doctest.h>

#include "tests/registry/rig.hpp"

namespace warren::registry::nacos {

using namespace testing;

namespace {

// Has the ports 1 to 4. The second is unhealthy, the third disabled, and the fourth in the cluster "b".
InstanceList sample_list() {
  std::vector instances{instance_at(1), instance_at(2), instance_at(3), instance_at(4)};
  instances[1].is_unhealthy = instances[2].is_disabled = true;
  instances[3].address.cluster = "b";
  InstanceList list{named("shop")};
  for (const Instance& instance : instances) list.instances.push_back(std::make_shared<const Instance>(instance));
  return list;
}

// The listed ports; those of unhealthy instances are negative.
Ports listed_ports(const InstanceList& list, const ListFormat& format) {
  const Text text = service_info(list, format);
  const JsonMap info = *read_object(text.head + std::string(text.middle()) + text.tail);
  Ports ports;
  for (const JsonValue& host : list_of(info, "hosts"))
    ports.push_back(host.at("port").to_number<int>() * (host.at("healthy") == true ? 1 : -1));
  return ports;
}

}  // namespace

TEST_CASE("a list has the enabled instances that pass the client's filter") {
  const InstanceList list = sample_list();
  CHECK(listed_ports(list, {}) == Ports{1, -2, 4});
  CHECK(listed_ports(list, {.is_healthy_only = true}) == Ports{1, 4});
  CHECK(listed_ports(list, {.clusters = "x,b"}) == Ports{4});
  CHECK(service_info(list, {}).shared == service_info(list, {.has_grouped_name = true}).shared);
}

TEST_CASE("at or below the protect threshold all instances are listed as healthy") {
  for (const auto& [threshold, expected] : {std::pair(0.49, Ports{1, -2}), std::pair(0.5, Ports{1, 2})}) {
    InstanceList list = sample_list();
    list.settings = ServiceSettings{.service = {}, .protect_threshold = Real::of(threshold)};
    CHECK(listed_ports(list, {.clusters = "DEFAULT"}) == expected);
  }
}

TEST_CASE("both spellings of the default namespace are the vhost /, and a grouped name wins") {
  CHECK(service_name("public", "H", "G@@shop") == named("shop"));
  CHECK(make_name("", "", "a") == Name{"/", "DEFAULT_GROUP", "a"});
  Spellings spellings;
  spellings.add("public");
  CHECK(spellings.of(named("a")) == std::vector<std::string_view>{"public"});
  CHECK(spellings.of(named("a", "other")) == std::vector<std::string_view>{"other"});
}

TEST_CASE("JSON with too many values is refused before it is parsed") {
  std::string many;
  for (int i = 0; i < 100'000; ++i) many += "0,";
  CHECK_FALSE(read_object(R"({"a":[)" + many + "0]}").ok());
  CHECK(read_object(R"({"a":"\")" + many + "\"}").ok());
}

TEST_CASE("an instance in JSON has defaults for all but its address") {
  CHECK(*read_instance({{"ip", "10.0.0.1"}, {"port", 1}, {"metadata", nullptr}}) == instance_at(1));
  CHECK(*read_instance({{"ip", "10.0.0.1"}, {"port", "1"}, {"weight", "1.0"}}) == instance_at(1));
  CHECK_FALSE(read_instance({{"ip", "10.0.0.1"}, {"port", 65'536}}).ok());
}

}  // namespace warren::registry::nacos
