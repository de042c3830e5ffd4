#include "manage/doctor/problem.hpp"

#include <doctest/doctest.h>

namespace warren::problem_test {

using namespace warren::manage;

TEST_CASE("no name in a command is interpreted by the shell or taken for an option") {
  CHECK(ctl_command({"purge_queue", "-p", "/"}, {"a b;$(c)"}) == "warrenctl purge_queue -p / 'a b;$(c)'");
  CHECK(ctl_command({"x"}, {"", "-'\\\n\xc3"}) == R"(warrenctl x -- '' $'-\x27\x5c\x0a\xc3')");
}

TEST_CASE("problems beyond the limit of a rule are counted over all shards") {
  ProblemList of_shard, all;
  for (int i = 0; i < 12; ++i) of_shard.add("rule", Severity::notice, [] { return Problem{"text", {}}; });
  Rows rows;
  of_shard.append_rows(rows), of_shard.append_rows(rows);
  all.add_rows(rows);
  const JsonMap report = all.report([](std::string_view) { return true; });
  CHECK(list_of(report, "problems").size() == ProblemList::kPerRuleMax);
  CHECK(integer_of(map_of(report, "omitted"), "rule") == 14);
  CHECK_FALSE(flag_of(report, "failed"));
}

}  // namespace warren::problem_test
