#include "tests/server/settings/configured.hpp"

namespace warren::log_rows_test {

using namespace warren::server;

TEST_CASE("each output of the log has a level and a format") {
  const LogSettings log =
      configured("log.console.level = error\nlog.console.formatter = json\nlog.file.level = notice").log;
  CHECK(log.console_level == LogLevel::error);
  CHECK(log.console_format == LogFormat::json);
  CHECK(log.file_level == LogLevel::notice);
  CHECK(log.file_format == LogFormat::text);
  CHECK_FALSE(is_valid("log.console.formatter = xml"));
}

TEST_CASE("categories have levels of their own") {
  CHECK(configured("log.queue.level = debug").log.categories.at("queue") == LogLevel::debug);
  CHECK_FALSE(is_valid("log.queue.level = loud"));
}

TEST_CASE("other outputs have no effect") {
  CHECK(configured("log.syslog = true\nlog.syslog.ip = 10.0.0.1\nlog.exchange.level = info").notices.size() == 3);
}

}  // namespace warren::log_rows_test
