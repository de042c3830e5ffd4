#include "server/log/log_outputs.hpp"

#include <doctest/doctest.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <string>

#include "tests/server/log/log_directory.hpp"

namespace warren::log_outputs_test {

using server::LogConsole;
using server::LogFile;
using server::testing::LogDirectory;

TEST_CASE("a full log file is renamed, and the oldest one is deleted") {
  const LogDirectory directory;
  LogFile file(directory.name("logs/a.log"), 8, 2);
  for (const char* line : {"one..\n", "two..\n", "three\n", "four.\n"}) CHECK(file.write(line));
  CHECK(directory.text("logs/a.log") == "four.\n");
  CHECK(directory.text("logs/a.log.0") == "three\n");
  CHECK(directory.text("logs/a.log.1") == "two..\n");
  CHECK_FALSE(std::filesystem::exists(directory.name("logs/a.log.2")));
}

TEST_CASE("a log file continues an existing one, and a new one when that was moved away") {
  const LogDirectory directory;
  CHECK(LogFile(directory.name("a.log"), 0, 0).write("one\n"));
  LogFile file(directory.name("a.log"), 0, 0);
  CHECK(file.write("two\n"));
  std::filesystem::rename(directory.name("a.log"), directory.name("old"));
  CHECK(file.write("three\n"));
  CHECK(directory.text("old") == "one\ntwo\n");
  CHECK(directory.text("a.log") == "three\n");
}

TEST_CASE("a log file that cannot be opened names the reason") {
  const LogDirectory directory;
  LogFile file(directory.path, 0, 0);
  CHECK_FALSE(file.write("one\n"));
  CHECK(file.error().starts_with("cannot open " + directory.path));
}

TEST_CASE("a console whose reader has stopped loses lines, and does not block") {
  int ends[2];
  REQUIRE(::pipe(ends) == 0);
  LogConsole console(ends[1]);
  const std::string line(4096, 'x');
  int written = 0;
  while (console.write(line)) ++written;
  CHECK(written > 0);
  CHECK_FALSE(console.write(line));
  std::string input(65'536, ' ');
  CHECK(::read(ends[0], input.data(), input.size()) > 0);
  CHECK(console.write(line));
  ::close(ends[0]);
  ::close(ends[1]);
}

TEST_CASE("only the descriptor that JOURNAL_STREAM names leads to journald") {
  int ends[2];
  REQUIRE(::pipe(ends) == 0);
  struct stat status {};
  REQUIRE(::fstat(ends[1], &status) == 0);
  const std::string stream = std::to_string(status.st_dev) + ":" + std::to_string(status.st_ino);
  CHECK(server::is_journal_stream(ends[1], stream.c_str()));
  CHECK_FALSE(server::is_journal_stream(STDERR_FILENO, stream.c_str()));
  CHECK_FALSE(server::is_journal_stream(ends[1], nullptr));
  ::close(ends[0]);
  ::close(ends[1]);
}

TEST_CASE("a level has the priority of syslog with the same name") {
  CHECK(server::journal_priority(LogLevel::debug) == "<7>");
  CHECK(server::journal_priority(LogLevel::warning) == "<4>");
  CHECK(server::journal_priority(LogLevel::critical) == "<2>");
}

}  // namespace warren::log_outputs_test
