#include "tools/ctl/print/erlang.hpp"

#include <doctest/doctest.h>

namespace warren::ctl {

TEST_CASE("values are printed as Erlang terms without control characters") {
  const auto value = read_json(R"([{"name":"a\"\n","apply-to":"","n":1,"on":true,"policy":null}])");
  CHECK(erlang_term(*value) == R"([[{name,<<"a\"\012">>},{'apply-to',<<>>},{n,1},{on,true},{policy,undefined}]])");
}

TEST_CASE("the terms in an error become JSON, and their texts stay as they are") {
  const std::string error = R"([{<<"k">>,[<<"a">>,<<"b">>]},{<<"}]">>,[{<<"n">>,1}]}] are wrong)";
  CHECK(without_error_term(error) == R"({"k": ["a","b"], "}]": {"n": 1}} are wrong)");
}

TEST_CASE("the status of a cluster has the Erlang term that Chef reads") {
  const auto status = read_json(R"({"cluster_name":"c","disk_nodes":["a@h"],"ram_nodes":["b@h-1"],
      "running_nodes":["a@h","b@h-1"],"partitions":{"a@h":["b@h-1"]},"alarms":[{"node":"a@h","resource":"disk"}]})");
  CHECK(erlang_cluster_status(status->as_object()) ==
        "[{nodes,[{disc,[a@h]},{ram,['b@h-1']}]},\n {running_nodes,[a@h,'b@h-1']},\n {cluster_name,<<\"c\">>},\n"
        " {partitions,[{a@h,['b@h-1']}]},\n {alarms,[{a@h,[disk]},{'b@h-1',[]}]}]");
}

}  // namespace warren::ctl
