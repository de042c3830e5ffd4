#include "server/log/log_format.hpp"

#include <fmt/chrono.h>
#include <fmt/core.h>

#include <utility>

#include "base/text/json.hpp"
#include "base/text/utf8.hpp"

namespace warren::server {
namespace {

// A longer text keeps only its beginning and its end, where the reason usually is.
constexpr std::size_t kHeadBytes = 1500;
constexpr std::size_t kTailBytes = 300;

constexpr std::string_view kNoPid = "<0.0.0>";

std::string time_text(LogTime time) {
  using namespace std::chrono;
  const std::int64_t microseconds =
      duration_cast<std::chrono::microseconds>(time.time_since_epoch()).count() % 1'000'000;
  return fmt::format("{:%Y-%m-%d %H:%M:%S}.{:06}+00:00", fmt::gmtime(system_clock::to_time_t(time)), microseconds);
}

std::string_view pid_of(const LogLine& line) { return line.pid.empty() ? kNoPid : std::string_view(line.pid); }

}  // namespace

std::string printable(std::string_view text) {
  if (text.size() <= kHeadBytes + kTailBytes) return printable_text(text);
  return fmt::format("{} ... ({} bytes omitted) ... {}", printable_text(text.substr(0, kHeadBytes)),
                     text.size() - kHeadBytes - kTailBytes, printable_text(text.substr(text.size() - kTailBytes)));
}

std::string text_line(const LogLine& line, LogTime time) {
  return fmt::format("{} [{}] {} {}\n", time_text(time), name_of(line.level), pid_of(line), printable(line.text));
}

std::string json_line(const LogLine& line, LogTime time, std::string_view node) {
  std::string domain = "rabbitmq";
  if (line.category != LogCategory::general) domain.append(".").append(name_of(line.category));
  JsonMap map{{"time", time_text(time)},
              {"level", name_of(line.level)},
              {"msg", printable(line.text)},
              {"domain", domain},
              {"node", node},
              {"pid", pid_of(line)}};
  if (!line.connection.empty()) map["connection"] = printable(line.connection);
  return to_json(std::move(map)) + "\n";
}

}  // namespace warren::server
