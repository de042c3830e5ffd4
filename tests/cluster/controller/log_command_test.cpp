#include "cluster/controller/log_command.hpp"

#include <doctest/doctest.h>

namespace warren::log_command_test {

using namespace warren::cluster;

TEST_CASE("a log command is decoded as it was encoded") {
  const LogCommand sent{NodeId(3), 99, 7, true, "guest", std::string("com\0mand", 8)};
  LogCommand back;
  REQUIRE(decode(encode(sent), back));
  CHECK(back.proposer == NodeId(3));
  CHECK(back.incarnation == 99);
  CHECK(back.seq == 7);
  CHECK(back.transient);
  CHECK(back.user == "guest");
  CHECK(back.command == sent.command);
}

TEST_CASE("a log command without a proposer or number is rejected, as are malformed bytes") {
  LogCommand back;
  CHECK_FALSE(decode("", back));
  CHECK_FALSE(decode("x", back));
  CHECK_FALSE(decode(encode(LogCommand{NodeId(1), 1, 0, false, {}, "c"}), back));
  const std::string bytes = encode(LogCommand{NodeId(1), 1, 1, false, {}, "c"});
  for (std::size_t size = 0; size < bytes.size(); ++size) (void)decode(std::string_view(bytes).substr(0, size), back);
}

}  // namespace warren::log_command_test
