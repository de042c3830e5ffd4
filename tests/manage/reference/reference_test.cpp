#include "manage/reference/reference.hpp"

#include <doctest/doctest.h>

#include <fstream>
#include <sstream>
#include "tests/source_folder.hpp"

namespace warren::manage {

TEST_CASE("the references of commands and routes match the table of operations") {
  for (const ReferencePage& page : reference_pages()) {
    std::ostringstream stored;
    stored << std::ifstream(warren::source_path(page.path)).rdbuf();
    const bool is_current = stored.str() == page.text;
    CHECK_MESSAGE(is_current, page.path, " is out of date: run 'build/release/tools/describe-operations --docs .'");
  }
}

}  // namespace warren::manage
