#include "manage/replication/verify_result.hpp"

#include <doctest/doctest.h>

namespace warren::manage {

TEST_CASE("the result of a comparison is unchanged after encoding as rows") {
  VerifyResult compared{1234, 1200, 0xfedcba9876543210, {}};
  for (std::uint32_t node = 1; node <= 4; ++node)
    compared.mirrors.push_back({NodeId(node), static_cast<VerifyState>(node - 1), node * 10});
  for (const VerifyDifferenceKind fault :
       {VerifyDifferenceKind::missing, VerifyDifferenceKind::extra, VerifyDifferenceKind::content}) {
    compared.mirrors[1].difference = VerifyDifference{5, 3, fault};
    const auto rows = decode_rows(encode_rows(encode_verify_result(compared)));
    REQUIRE(rows.ok());
    const auto read = decode_verify_result(*rows);
    REQUIRE(read.has_value());
    CHECK(read->messages == 1234);
    CHECK(read->compared_by_content == 1200);
    CHECK(read->digest == 0xfedcba9876543210);
    REQUIRE(read->mirrors.size() == 4);
    for (std::size_t i = 0; i < 4; ++i) {
      CHECK(read->mirrors[i].node == compared.mirrors[i].node);
      CHECK(read->mirrors[i].state == compared.mirrors[i].state);
      CHECK(read->mirrors[i].compared_by_content == compared.mirrors[i].compared_by_content);
    }
    CHECK_FALSE(read->mirrors[0].difference.has_value());
    REQUIRE(read->mirrors[1].difference.has_value());
    CHECK(read->mirrors[1].difference->position == 5);
    CHECK(read->mirrors[1].difference->ordinal == 3);
    CHECK(read->mirrors[1].difference->kind == fault);
  }
}

TEST_CASE("other rows are rejected") {
  CHECK_FALSE(decode_verify_result({}).has_value());
  const Rows good = encode_verify_result(
      {1, 1, 7, {{NodeId(2), VerifyState::differs, 0, VerifyDifference{1, 1, VerifyDifferenceKind::missing}}}});
  CHECK(decode_verify_result(good).has_value());
  CHECK_FALSE(decode_verify_result({good[1]}).has_value());
  const std::vector<std::pair<std::string, JsonValue>> bad{
      {"node", 0}, {"node", std::int64_t{1} << 32}, {"state", "bogus"}, {"state", 1}, {"difference", "bogus"}};
  for (const auto& [name, value] : bad) {
    Rows rows = good;
    rows[1].cells[name] = value;
    CHECK_FALSE(decode_verify_result(rows).has_value());
  }
  for (const JsonValue& digest :
       {JsonValue(7), JsonValue(""), JsonValue("xyz"), JsonValue("12 "), JsonValue("fffffffffffffffff")}) {
    Rows rows = good;
    rows[0].cells["digest"] = digest;
    CHECK_FALSE(decode_verify_result(rows).has_value());
  }
}

}  // namespace warren::manage
