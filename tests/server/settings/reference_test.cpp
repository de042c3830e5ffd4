// Generates docs/reference/settings.md from the table of settings, and compares it with the file.
#include <doctest/doctest.h>
#include <fmt/core.h>

#include <cstdlib>
#include <fstream>
#include <sstream>
#include <string>

#include "server/settings/options.hpp"
#include "server/settings/setting_row.hpp"
#include "tests/source_directory.hpp"

namespace warren::settings_reference_test {

using namespace warren::server;

namespace {

const std::string kPage = warren::source_path("docs/reference/settings.md");
constexpr std::string_view kRegenerate =
    "UPDATE_REFERENCE=1 build/release/tests/server-tests -tc='*reference of settings*'";

constexpr std::string_view kIntroduction = R"(# Settings

Generated from the table in `server/settings/rows`; do not edit. To regenerate:
`{}`

`warren --config FILE` reads lines of the form `name = value`, as in `rabbitmq.conf`, and then `conf.d/*.conf` in the same
directory. Command-line options override both. `warren --check-config FILE` reports every line that is invalid or has no effect.
[The guide](../guides/configuration.md) describes variables, `include` and Erlang terms.
In a setting name, an uppercase part is a placeholder for any single part, and `*` stands for any number of parts.
`warren --help-settings` prints the options and settings on this page.

## Options

```text
{}```
)";

// Escapes what Markdown would interpret in the cell of a table.
std::string cell(std::string_view text) {
  std::string escaped;
  for (const char c : text) {
    if (c == '|' || c == '*' || c == '<') escaped += '\\';
    escaped += c;
  }
  return escaped;
}

std::string reference() {
  std::string applied, other_names, ignored, rejected, shared;
  for (const SettingGroup& group : setting_groups()) {
    if (!group.documented) {
      shared += fmt::format("- `{}`\n", group.prefix);
      continue;
    }
    for (const SettingRow& row : group.rows) {
      const std::string name = fmt::format("`{}{}`", group.prefix, row.name);
      if (row.use != SettingRow::Use::applied)
        (row.use == SettingRow::Use::ignored ? ignored : rejected) +=
            fmt::format("| {} | {} |\n", name, cell(row.description));
      else if (row.description.empty())
        other_names += fmt::format("| {} | {} |\n", name, cell(row.kind));
      else
        applied += fmt::format("| {} | {} | {} |\n", name, cell(row.kind), cell(row.description));
    }
  }
  return fmt::format(kIntroduction, kRegenerate, options_help()) +
         "\n## Settings\n\n| name | value | meaning |\n| --- | --- | --- |\n" + applied +
         "\nThe keys of the corresponding TLS settings above are also accepted under these prefixes:\n\n" + shared +
         "\n## Also accepted\n\nAlternative names for the settings above, less common settings, and settings for which "
         "Warren supports only some "
         "values.\n\n"
         "| name | value |\n| --- | --- |\n" +
         other_names +
         "\n## Without effect\n\nThe node starts, and logs why the setting has no effect.\n\n| name | reason |\n| --- "
         "| --- |\n" +
         ignored +
         "\n## Rejected\n\nThe node does not start if one of these is set.\n\n| name | reason |\n| --- | --- |\n" +
         rejected;
}

}  // namespace

TEST_CASE("the reference of settings says what the table says") {
  const std::string expected = reference();
  if (std::getenv("UPDATE_REFERENCE") != nullptr) std::ofstream(kPage) << expected;
  std::ostringstream page;
  page << std::ifstream(kPage).rdbuf();
  const bool is_current = page.str() == expected;
  CHECK_MESSAGE(is_current, fmt::format("docs/reference/settings.md is stale; run: {}", kRegenerate));
}

}  // namespace warren::settings_reference_test
