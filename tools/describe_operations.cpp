// Writes what is generated from the table of operations: the commands of warrenctl, and the references in docs/.
#include <fmt/core.h>

#include <fstream>
#include <string>
#include <string_view>

#include "manage/protocol/exit_codes.hpp"
#include "manage/reference/reference.hpp"

namespace {

bool write_text(const std::string& path, const std::string& text) {
  std::ofstream file(path);
  if (file << text << std::flush) return true;
  fmt::print(stderr, "describe-operations: cannot write {}\n", path);
  return false;
}

}  // namespace

int main(int count, char** words) {
  namespace manage = warren::manage;
  const std::string_view mode = count == 3 ? words[1] : "";
  if (mode == "--table") return write_text(words[2], manage::command_table_source()) ? manage::kOk : manage::kDataError;
  if (mode != "--docs") {
    fmt::print(stderr, "usage: describe-operations --table FILE.cpp | --docs SOURCE_ROOT\n");
    return manage::kUsage;
  }
  for (const manage::ReferencePage& page : manage::reference_pages())
    if (!write_text(fmt::format("{}/{}", words[2], page.path), page.text)) return manage::kDataError;
  return manage::kOk;
}
