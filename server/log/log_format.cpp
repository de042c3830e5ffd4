#include "server/log/log_format.hpp"

#include <fmt/chrono.h>
#include <fmt/core.h>

#include <utility>

#include "base/text/json.hpp"

namespace warren::server {
namespace {

// A longer text keeps only its beginning and its end, where the reason usually is.
constexpr std::size_t kHeadBytes = 1500;
constexpr std::size_t kTailBytes = 300;

constexpr unsigned char kFirstPrintable = 0x20;
constexpr unsigned char kDelete = 0x7f;
constexpr std::string_view kNoPid = "<0.0.0>";

// U+0080 to U+009F in UTF-8: terminals read U+009B as the start of a control sequence.
bool is_control_pair(std::string_view text) {
  constexpr char kLead = '\xc2';
  constexpr unsigned char kLast = 0x9f;
  return text.size() > 1 && text[0] == kLead && static_cast<unsigned char>(text[1]) <= kLast;
}

void append_escaped(std::string& out, std::string_view text) {
  bool in_pair = false;
  for (; !text.empty(); text.remove_prefix(1)) {
    const auto byte = static_cast<unsigned char>(text.front());
    const bool second = std::exchange(in_pair, is_control_pair(text));
    if (byte < kFirstPrintable || byte == kDelete || in_pair || second)
      out += fmt::format("\\x{:02x}", byte);
    else
      out += text.front();
  }
}

std::string time_text(LogTime time) {
  using namespace std::chrono;
  const std::int64_t microseconds =
      duration_cast<std::chrono::microseconds>(time.time_since_epoch()).count() % 1'000'000;
  return fmt::format("{:%Y-%m-%d %H:%M:%S}.{:06}+00:00", fmt::gmtime(system_clock::to_time_t(time)), microseconds);
}

std::string_view pid_of(const LogLine& line) { return line.pid.empty() ? kNoPid : std::string_view(line.pid); }

}  // namespace

std::string printable(std::string_view text) {
  std::string out;
  if (text.size() <= kHeadBytes + kTailBytes) {
    append_escaped(out, text);
    return out;
  }
  append_escaped(out, text.substr(0, kHeadBytes));
  out += fmt::format(" ... ({} bytes omitted) ... ", text.size() - kHeadBytes - kTailBytes);
  append_escaped(out, text.substr(text.size() - kTailBytes));
  return out;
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
