#include "manage/reference/reference.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <fstream>
#include <sstream>

#include "manage/core/operation_table.hpp"
#include "manage/protocol/subjects.hpp"
#include "tests/source_directory.hpp"

namespace warren::manage {

TEST_CASE("the references of commands and routes match the table of operations") {
  for (const ReferencePage& page : reference_pages()) {
    std::ostringstream stored;
    stored << std::ifstream(warren::source_path(page.path)).rdbuf();
    const bool is_current = stored.str() == page.text;
    CHECK_MESSAGE(is_current, page.path, " is out of date: run 'build/release/tools/describe-operations --docs .'");
  }
}

TEST_CASE("every operation belongs to one subject, so that the references have it once") {
  std::vector<std::string_view> grouped;
  for (const HelpSubject& subject : help_subjects().first(help_subjects().size() - 1))
    for (const std::string_view name : subject.operations()) grouped.push_back(name);
  for (const Operation& operation : operations())
    CHECK_MESSAGE(std::ranges::count(grouped, operation.name) == 1, operation.name);
  CHECK(grouped.size() == operations().size());
}

}  // namespace warren::manage
