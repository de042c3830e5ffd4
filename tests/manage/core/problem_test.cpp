#include "manage/core/problem.hpp"

#include <doctest/doctest.h>

namespace warren::problem_test {

using namespace warren::manage;

TEST_CASE("no name in a command is interpreted by the shell or taken for an option") {
  CHECK(ctl_command({"purge_queue", "-p", "/"}, {"a b;$(c)"}) == "warrenctl purge_queue -p / 'a b;$(c)'");
  CHECK(ctl_command({"x"}, {"", "-'\\\n\xc3"}) == R"(warrenctl x -- '' $'-\x27\x5c\x0a\xc3')");
}

TEST_CASE("problems beyond the limit of a rule are counted over all shards") {
  ProblemList all;
  Rows rows;
  for (const char* shard : {"a", "b"}) {
    ProblemList of_shard;
    for (int i = 0; i < 12; ++i)
      of_shard.add("rule", Severity::notice, [&] { return Problem{shard + std::to_string(i), {}}; });
    of_shard.append_rows(rows);
  }
  all.add_rows(rows);
  const JsonMap report = all.report([](std::string_view) { return true; });
  CHECK(list_of(report, "problems").size() == ProblemList::kPerRuleMax);
  CHECK(integer_of(map_of(report, "omitted"), "rule") == 14);
  CHECK_FALSE(flag_of(report, "failed"));
}

TEST_CASE("the notices of a rule are printed as one, and a problem that two nodes report appears once") {
  ProblemList of_node, all;
  for (const std::string name : {"a", "b"})
    of_node.add("rule", Severity::notice, [&] {
      return Problem{name + " is wrong.", {{"Wait."}, {"Fix.", {"fix " + name}}}};
    });
  Rows rows;
  of_node.append_rows(rows), of_node.append_rows(rows);
  all.add_rows(rows);
  const JsonMap report = all.report([](std::string_view) { return true; });
  CHECK(list_of(report, "problems").size() == 2);
  CHECK(text_of(report, "message") ==
        "[notice] rule:\n  a is wrong.\n  b is wrong.\n  - Wait.\n  - Fix.\n      fix a\n      fix b\n\n"
        "Apply one suggested fix, then run doctor again.");
}

TEST_CASE("a list for one object finds its problem beyond the limit of the rule") {
  ProblemList problems(ProblemObject{ProblemObject::Type::node, "n11"});
  problems.add("other", Severity::critical, [] { return Problem{"Wrong.", {}}; });
  for (int i = 0; i < 12; ++i)
    NodeProblems("n" + std::to_string(i), problems).add("rule", Severity::notice, [&] {
      return Problem{std::to_string(i), {}};
    });
  const JsonMap report = problems.report([](std::string_view) { return true; });
  REQUIRE(list_of(report, "problems").size() == 1);
  CHECK(list_of(report, "problems").front().at("text") == "11");
  CHECK_FALSE(flag_of(report, "failed"));
}

TEST_CASE("a service is restarted by the name of its own unit") {
  const Platform platform = service_platform("0::/user.slice/user-1000.slice/user@1000.service/app.slice/mq.service\n");
  JsonMap remedy{{"text", "Restart."}, {"commands", JsonList{JsonValue("systemctl restart warren")}}};
  fit_remedy(platform, "r@h", remedy);
  CHECK(list_of(remedy, "commands").front() == "systemctl --user restart mq");
}

TEST_CASE("remedies have the commands of the platform") {
  const auto message_on = [](const Platform& platform) {
    ProblemList problems;
    problems.add("rule", Severity::notice, [] {
      return Problem{"Wrong.",
                     {{"Restart.", {"systemctl restart warren"}, {}, "r@mq-1.nodes"},
                      {"Purge.", {"warrenctl purge_queue q"}},
                      {"Raise.", {"warrenctl raise"}, {}, {}, "Change the release."}}};
    });
    problems.fit_remedies(platform, "r@mq-0.nodes");
    return std::string(text_of(problems.report([](std::string_view) { return true; }), "message"));
  };
  CHECK(message_on({}).find("systemctl restart warren") != std::string::npos);
  CHECK(message_on({}).find("warrenctl -n r@mq-0.nodes purge_queue q") != std::string::npos);
  CHECK(message_on({Platform::Kind::process}).find("systemctl") == std::string::npos);
  // The unit of the other node is unknown.
  CHECK(message_on({.unit = "warren@a"}).find("systemctl") == std::string::npos);
  CHECK(message_on({Platform::Kind::container}).find("docker restart CONTAINER") != std::string::npos);
  CHECK(message_on({Platform::Kind::pod, "shop"}).starts_with(R"([notice] rule: Wrong.
  - Restart.
      kubectl -n shop delete pod mq-1
  - Purge.
      kubectl -n shop exec mq-0 -- warrenctl purge_queue q
  - Change the release.

)"));
}

}  // namespace warren::problem_test
