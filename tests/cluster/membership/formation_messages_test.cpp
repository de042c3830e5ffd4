#include "cluster/membership/formation_messages.hpp"

#include <doctest/doctest.h>

namespace warren::formation_messages_test {

using namespace warren::cluster;

namespace {

FormationMessage encode_and_decode(const FormationMessage& message) {
  const std::string bytes = encode(message);
  FormationMessage back;
  REQUIRE(decode(bytes, back));
  CHECK(encode(back) == bytes);
  for (std::size_t size = 0; size < bytes.size(); ++size) {
    FormationMessage part;
    (void)decode(std::string_view(bytes).substr(0, size), part);
  }
  return back;
}

}  // namespace

TEST_CASE("formation messages are decoded as they were encoded") {
  const auto question = std::get<FormationRequest>(encode_and_decode(FormationRequest{"a@h", 77, 3}));
  CHECK(question.generation == 77);
  CHECK(question.node_id == 3);
  const auto answer = std::get<FormationResponse>(
      encode_and_decode(FormationResponse{"b@h", 5, true, 12, "a@h, b@h", MemberState::lost_data, 4, "b@h", true}));
  CHECK(answer.is_forming);
  CHECK(answer.first_seed == "b@h");
  CHECK(answer.is_unused_founder);
  CHECK(answer.membership == MemberState::lost_data);
  CHECK(answer.lost_incarnation == 4);
  const auto rejoin = std::get<RejoinRequest>(encode_and_decode(RejoinRequest{"c@h", 4}));
  CHECK(rejoin.name == "c@h");
  CHECK(rejoin.lost_incarnation == 4);
  CHECK(std::get<RejoinResponse>(encode_and_decode(RejoinResponse{"no", {}})).error == "no");
}

TEST_CASE("malformed formation messages are rejected") {
  FormationMessage back;
  CHECK_FALSE(decode("", back));
  CHECK_FALSE(decode("\x03", back));
  CHECK_FALSE(decode("\x7f", back));
  CHECK_FALSE(decode("\x40zzz", back));
}

}  // namespace warren::formation_messages_test
