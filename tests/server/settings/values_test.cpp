#include "server/settings/values.hpp"

#include <doctest/doctest.h>

namespace warren::values_test {

using namespace warren::server;

namespace {

std::uint64_t bytes_of(std::string_view text) {
  std::uint64_t bytes = 0;
  CAPTURE(text);
  CHECK(parse_bytes(text, bytes));
  return bytes;
}

}  // namespace

TEST_CASE("sizes have decimal and binary units") {
  CHECK(bytes_of("0") == 0);
  CHECK(bytes_of("8589934592") == 8'589'934'592);
  for (const std::string_view kilobyte : {"2k", "2K", "2kB", "2KB", "2kb"}) CHECK(bytes_of(kilobyte) == 2000);
  for (const std::string_view kibibyte : {"2Ki", "2KiB", "2kiB", "2kib"}) CHECK(bytes_of(kibibyte) == 2048);
  CHECK(bytes_of("3MB") == 3'000'000);
  CHECK(bytes_of("3MiB") == 3 << 20);
  CHECK(bytes_of("50mb") == 50'000'000);
  CHECK(bytes_of("4G") == 4'000'000'000);
  CHECK(bytes_of("5GiB") == 5ull << 30);
  CHECK(bytes_of("1TB") == 1'000'000'000'000);
  CHECK(bytes_of("1PiB") == 1ull << 50);
}

TEST_CASE("sizes have no blanks, fractions, signs or unknown units, and fit into 63 bits") {
  std::uint64_t bytes = 7;
  for (const std::string_view text : {"", "GB", "4 GB", "1.5GB", "-1", "1EB", "1Bk", "1kBB", "1b",
                                      "9223372036854775808", "9223372036854775807k", "99999999999999999999"}) {
    CAPTURE(text);
    CHECK_FALSE(parse_bytes(text, bytes));
  }
  CHECK(bytes == 7);
}

TEST_CASE("numbers have limits") {
  int number = 0;
  CHECK(parse_number("5", 1, 5, number));
  CHECK(number == 5);
  for (const std::string_view text : {"0", "6", "", "5 ", "0x1", "1.0"}) CHECK_FALSE(parse_number(text, 1, 5, number));
  CHECK(number == 5);
}

TEST_CASE("a listener is a port, with or without an IP address") {
  ListenerSettings listener;
  CHECK(parse_listener("5672", listener));
  CHECK(listener == ListenerSettings{"::", 5672});
  CHECK(parse_listener("127.0.0.1:5673", listener));
  CHECK(listener == ListenerSettings{"127.0.0.1", 5673});
  CHECK(parse_listener("::1:5674", listener));
  CHECK(listener == ListenerSettings{"::1", 5674});
  CHECK(parse_listener("[::]:5675", listener));
  CHECK(listener == ListenerSettings{"::", 5675});
  for (const std::string_view text : {"", "0", "65536", "amqp", "localhost:5672", "127.0.0.1", ":5672", "1.2.3.4:"}) {
    CAPTURE(text);
    CHECK_FALSE(parse_listener(text, listener));
  }
  CHECK(listener == ListenerSettings{"::", 5675});
}

TEST_CASE("flags, texts and patterns are checked") {
  bool flag = false;
  CHECK(parse_flag("true", flag));
  CHECK(flag);
  CHECK_FALSE(parse_flag("yes", flag));
  std::string text = "old";
  CHECK_FALSE(parse_text("", text));
  CHECK_FALSE(parse_pattern("(", text));
  CHECK(text == "old");
  CHECK(parse_pattern("^a.*", text));
  CHECK(text == "^a.*");
}

TEST_CASE("log levels have the names of RabbitMQ") {
  LogLevel level = LogLevel::info;
  CHECK(parse_log_level("warning", level));
  CHECK(level == LogLevel::warning);
  CHECK(parse_log_level("emergency", level));
  CHECK(level == LogLevel::critical);
  CHECK(parse_log_level("<=notice", level));
  CHECK(level == LogLevel::notice);
  CHECK_FALSE(parse_log_level("loud", level));
}

}  // namespace warren::values_test
