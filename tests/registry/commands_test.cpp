#include "registry/commands.hpp"

#include <doctest/doctest.h>

#include "tests/registry/rig.hpp"

namespace warren::registry::testing {

TEST_CASE("a batch with an unknown command or an empty registration cannot be decoded") {
  const auto is_decodable = [](std::string command) {
    Batch batch;
    std::vector<Command> commands;
    return decode(write_record(Batch{1, 2, {}, {std::move(command)}}), batch, commands);
  };
  CHECK(is_decodable(write_message(Command(registration(1)))));
  CHECK_FALSE(is_decodable(write_message(Command(Register{}))));
  CHECK_FALSE(is_decodable("\x7f"));
}

TEST_CASE("values, settings and persistent instances are definitions, and ephemeral instances are not") {
  CHECK(is_definition(value_of("a")));
  CHECK(is_definition(SetService{}));
  CHECK(is_definition(registration(1, Lifetime::persistent)));
  CHECK_FALSE(is_definition(registration(1, Lifetime::beats)));
  CHECK_FALSE(is_definition(EndConnection{}));
}

}  // namespace warren::registry::testing
