#include "server/log/log_writer.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <string>

#include "server/log.hpp"
#include "tests/server/log/log_folder.hpp"

namespace warren::log_writer_test {

using server::LogWriter;
using server::testing::LogFolder;

namespace {

server::LogSettings settings_of(const LogFolder& folder, const std::string& file) {
  server::LogSettings settings;
  settings.console = false;
  settings.file = folder.name(file);
  return settings;
}

}  // namespace

TEST_CASE("the log writer writes the lines that the levels of their categories and of the file permit") {
  const LogFolder folder;
  server::LogSettings settings = settings_of(folder, "a.log");
  settings.categories["connection"] = LogLevel::error;
  settings.file_format = server::LogFormat::json;
  {
    const LogWriter writer(settings, "n@h");
    server::log({"accepted", LogLevel::info, LogCategory::connection});
    server::log({"failed", LogLevel::error, LogCategory::connection});
    server::log({"detail", LogLevel::debug});
    server::log("started");
  }
  const std::string text = folder.text("a.log");
  CHECK(std::ranges::count(text, '\n') == 2);
  CHECK(text.find("failed") < text.find("started"));
  CHECK(text.find(R"("node":"n@h")") != std::string::npos);
}

TEST_CASE("new settings of the log apply to the lines after them") {
  const LogFolder folder;
  LogWriter writer(settings_of(folder, "a.log"), "n@h");
  server::log("one");
  server::flush_log();
  writer.configure(settings_of(folder, "b.log"));
  server::log("two");
  server::flush_log();
  CHECK(folder.text("a.log").ends_with("one\n"));
  CHECK(folder.text("b.log").ends_with("two\n"));
}

TEST_CASE("the number of lines left out is logged") {
  const LogFolder folder;
  {
    const LogWriter writer(settings_of(folder, "a.log"), "n@h");
    for (int i = 0; i < 3 * server::LogLimiter::kLinesAtOnce; ++i)
      server::log({"accepted", LogLevel::info, LogCategory::connection});
  }
  CHECK(folder.text("a.log").find("lines in category connection were dropped") != std::string::npos);
}

}  // namespace warren::log_writer_test
