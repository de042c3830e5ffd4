#include "persist/disk/rabbitmq_data.hpp"

#include <doctest/doctest.h>

#include <filesystem>

#include "tests/persist/disk/temporary_directory.hpp"

namespace warren::rabbitmq_data_test {

using namespace warren::persist;

TEST_CASE("data of RabbitMQ is found in a node's directory, and from its parent and grandparent") {
  const TemporaryDirectory top;
  const std::string node = top.path() + "/mnesia/rabbit@h";
  std::filesystem::create_directories(node + "/store");
  CHECK(refuse_rabbitmq_data(top.path()).ok());
  std::filesystem::create_directories(node + "/msg_stores");
  for (const std::string& directory : {node, top.path() + "/mnesia", top.path()}) {
    const IoResult refused = refuse_rabbitmq_data(directory);
    REQUIRE_FALSE(refused.ok());
    CHECK(refused.error().message.starts_with(node + " contains RabbitMQ data"));
  }
  CHECK(refuse_rabbitmq_data(top.path() + "/new").ok());
}

}  // namespace warren::rabbitmq_data_test
