#include "server/log/log_writer.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <string>

#include "server/log.hpp"
#include "tests/server/log/log_directory.hpp"

namespace warren::log_writer_test {

using server::LogWriter;
using server::testing::LogDirectory;

namespace {

server::LogSettings settings_of(const LogDirectory& directory, const std::string& file) {
  server::LogSettings settings;
  settings.console = false;
  settings.file = directory.name(file);
  return settings;
}

}  // namespace

TEST_CASE("the log writer writes the lines that the levels of their categories and of the file permit") {
  const LogDirectory directory;
  server::LogSettings settings = settings_of(directory, "a.log");
  settings.categories["connection"] = LogLevel::error;
  settings.file_format = server::LogFormat::json;
  {
    const LogWriter writer(settings, "n@h");
    server::log({"accepted", LogLevel::info, LogCategory::connection});
    server::log({"failed", LogLevel::error, LogCategory::connection});
    server::log({"detail", LogLevel::debug});
    server::log("started");
  }
  const std::string text = directory.text("a.log");
  CHECK(std::ranges::count(text, '\n') == 2);
  CHECK(text.find("failed") < text.find("started"));
  CHECK(text.find(R"("node":"n@h")") != std::string::npos);
}

TEST_CASE("new settings of the log apply to the lines after them") {
  const LogDirectory directory;
  LogWriter writer(settings_of(directory, "a.log"), "n@h");
  server::log("one");
  server::flush_log();
  writer.configure(settings_of(directory, "b.log"));
  server::log("two");
  server::flush_log();
  CHECK(directory.text("a.log").ends_with("one\n"));
  CHECK(directory.text("b.log").ends_with("two\n"));
}

TEST_CASE("the number of lines left out is logged") {
  const LogDirectory directory;
  {
    const LogWriter writer(settings_of(directory, "a.log"), "n@h");
    for (int i = 0; i < 3 * server::LogLimiter::kLinesAtOnce; ++i)
      server::log({"accepted", LogLevel::info, LogCategory::connection});
  }
  CHECK(directory.text("a.log").find("lines in category connection were dropped") != std::string::npos);
}

}  // namespace warren::log_writer_test
