#include "server/admin/process_commands.hpp"

#include <variant>

#include "server/amqp_listeners.hpp"
#include "server/log/log_writer.hpp"
#include "server/shard_thread.hpp"
#include "tests/server/log/log_directory.hpp"

namespace warren::server::testing {
namespace {

std::string text_of_log(const std::string& path, const manage::ReadLog& wanted) {
  const auto read = read_log(path, wanted);
  REQUIRE(read.ok());
  return std::string(text_of(*read, "message"));
}

}  // namespace

TEST_CASE("the last lines of a log are read, without an incomplete one") {
  const LogDirectory directory;
  const std::string path = directory.name("log");
  std::ofstream(path) << "one\ntwo\nthree\nunfin";
  CHECK(text_of_log(path, {2}) == "two\nthree");
  CHECK(text_of_log(path, {3}) == "one\ntwo\nthree");
  CHECK(text_of_log(path, {100}) == "one\ntwo\nthree");
  CHECK(integer_of(*read_log(path, {1}), "offset") == 14);
  CHECK_FALSE(read_log(directory.name("missing"), {1}).ok());
}

TEST_CASE("the log in memory keeps whole lines within its limit, and their positions") {
  RecentLog log;
  const std::string line = std::string(99, 'x') + '\n';
  for (int i = 0; i < 2000; ++i) log.add(line);
  CHECK(log.text.size() <= RecentLog::kBytesMax);
  CHECK(log.text.starts_with(line));
  log.add("last\n");
  log.skip_to(2000 * line.size());
  CHECK(log.text == "last\n");
}

TEST_CASE("a log is continued at a position, and at the beginning of a shorter file") {
  const LogDirectory directory;
  const std::string path = directory.name("log");
  std::ofstream(path) << "one\ntwo\n";
  CHECK(text_of_log(path, {1, 4}) == "two");
  CHECK(text_of_log(path, {1, 8}).empty());
  CHECK(text_of_log(path, {1, 4000}) == "one\ntwo");
}

TEST_CASE("log levels change until the process ends, and unknown ones are rejected") {
  const LogDirectory directory;
  Settings settings;
  settings.listen_address = "127.0.0.1";
  settings.amqp_port = 0;
  settings.log.console = false;
  settings.log.file = directory.name("log");
  settings.log.categories["queue"] = LogLevel::error;
  LogWriter log(settings.log, "a@h");
  boost::asio::io_context context;
  const std::vector<std::unique_ptr<ShardThread>> threads;
  AmqpListeners listeners(context, settings, threads);
  ProcessCommands commands(settings, log, listeners, threads);
  CHECK(std::holds_alternative<Done>(commands.run(manage::SetLogLevel{"connection", "debug"})));
  CHECK(log.settings().categories.at("connection") == LogLevel::debug);
  CHECK(log.settings().level == LogLevel::info);
  CHECK(std::holds_alternative<Done>(commands.run(manage::SetLogLevel{"", "warning"})));
  CHECK(log.settings().level == LogLevel::warning);
  CHECK(log.settings().categories.empty());
  CHECK(std::holds_alternative<manage::AdminError>(commands.run(manage::SetLogLevel{"", "loud"})));
  CHECK(std::holds_alternative<Done>(commands.run(manage::RotateLogs{})));
  const auto info = commands.run(manage::GetProcessInfo{manage::ProcessInfo::settings});
  CHECK(to_json(std::get<manage::JsonReply>(info).value).find(R"("log.default.level","value":"warning")") !=
        std::string::npos);
}

}  // namespace warren::server::testing
