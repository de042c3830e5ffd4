#include "tools/ctl/completion.hpp"

#include <doctest/doctest.h>

#include <cstdio>
#include <cstdlib>
#include <fstream>

namespace warren::ctl {
namespace {

// Completes a line in bash, which replaces `end`. The tool is a script that prints one candidate.
std::string complete(std::string_view line, std::string_view end, std::string_view candidate) {
  std::string directory = "/tmp/completion_test.XXXXXX";
  REQUIRE(::mkdtemp(directory.data()) != nullptr);
  std::ofstream(directory + "/warrenctl") << "#!/bin/sh\necho '" << candidate << "'\n";
  std::ofstream(directory + "/script") << completion_script("bash") << "COMP_LINE='" << line
                                       << "'; COMP_POINT=${#COMP_LINE}\n_warrenctl " << directory << "/warrenctl '"
                                       << end << "'\nprintf '%s|' \"${COMPREPLY[@]}\"\n";
  std::FILE* shell =
      ::popen(("chmod +x " + directory + "/warrenctl; bash " + directory + "/script; rm -r " + directory).c_str(), "r");
  REQUIRE(shell != nullptr);
  std::string out;
  for (int c = std::fgetc(shell); c != EOF; c = std::fgetc(shell)) out += static_cast<char>(c);
  CHECK(::pclose(shell) == 0);
  return out;
}

}  // namespace

TEST_CASE("commands are found by their prefix") {
  CHECK(commands_with_prefix("warrenctl", "list_q") == "list_queues\n");
  CHECK(commands_with_prefix("warrenctl", "nothing").empty());
}

TEST_CASE("bash completes a word also after its @, and evaluates no name") {
  CHECK(complete("warrenctl list_que", "list_que", "list_queues") == "list_queues|");
  CHECK(complete("warrenctl -n a@h", "@h", "a@host") == "@host|");
  CHECK(complete("warrenctl purge_queue od", "od", "odd $(touch /tmp/never) name") ==
        "odd\\ \\$\\(touch\\ /tmp/never\\)\\ name|");
}

TEST_CASE("within quotes bash inserts a name as it is, but escapes what the shell would evaluate") {
  CHECK(complete("warrenctl purge_queue \"my q", "my q", "my queue") == "my queue|");
  CHECK(complete("warrenctl purge_queue \"od", "od", "odd $(touch /tmp/never) name") ==
        R"(odd "\$"(touch /tmp/never) name|)");
}

TEST_CASE("bash completes after a quote that begins inside a word") {
  CHECK(complete("warrenctl purge_queue app.\"", "", "app.$(touch /tmp/never)") == "|");
  CHECK(complete("warrenctl purge_queue app.\"", "", "app.my queue") == "my queue|");
}

TEST_CASE("bash keeps the part of a word before its colon or equals sign") {
  CHECK(complete("warrenctl purge_queue a\\ b:", "", "a b:cd") == "cd|");
  CHECK(complete("warrenctl --node=a", "a", "--node=a@host") == "a@host|");
}

TEST_CASE("bash, zsh and fish have a script") {
  for (const char* shell : {"bash", "zsh", "fish"})
    CHECK(completion_script(shell).find("autocomplete --line") != std::string_view::npos);
  CHECK(completion_script("tcsh").empty());
}

}  // namespace warren::ctl
