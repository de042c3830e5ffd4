#include "manage/protocol/subjects.hpp"

#include <doctest/doctest.h>

#include <algorithm>

#include "tools/ctl/commands.hpp"
#include "tools/ctl/help/candidates.hpp"
#include "tools/ctl/plugins.hpp"
#include "tools/ctl/usage.hpp"

namespace warren::ctl {

TEST_CASE("every command has an example in its help, and the example parses") {
  for (const manage::Operation& operation : commands_of(kPluginTool)) {
    const std::string name(operation.name);
    CAPTURE(name);
    const std::string_view example = manage::example_of(name);
    const std::vector<std::string> words = shell_words(example);
    REQUIRE(command_of(words) == operation.name);
    CHECK(read_invocation(kPluginTool, operation, words, [] { return std::optional<std::string>(); }).ok());
    CHECK(usage(kPluginTool, operation).find(example) != std::string::npos);
  }
}

TEST_CASE("the subjects have each command once, and none has the name of a command") {
  for (const std::string_view program : {std::string_view("warrenctl"), std::string_view(kPluginTool)}) {
    std::vector<std::string_view> grouped;
    for (const manage::HelpSubject& subject : subjects_of(program)) {
      CHECK(find_command(program, subject.name) == nullptr);
      for (const std::string_view command : subject.commands()) grouped.push_back(command);
    }
    CHECK(grouped.size() == commands_of(program).size());
    for (const manage::Operation& operation : commands_of(program))
      CHECK(std::ranges::count(grouped, operation.name) == 1);
  }
}

}  // namespace warren::ctl
