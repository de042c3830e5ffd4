#include "tools/ctl/migrate/progress.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <tuple>
#include <vector>

#include "base/text/utf8.hpp"
#include "tools/ctl/migrate/definitions.hpp"

namespace warren::ctl {

std::string MigrationProgress::draw(const JsonList& rows, std::int64_t now_ms) {
  const auto count = [](const JsonMap* row, std::string_view name) { return integer_of(*row, name).value_or(0); };
  std::vector<const JsonMap*> shown;
  std::int64_t moved = 0;
  std::int64_t left = 0;
  std::size_t empty = 0;
  for (const JsonValue& value : rows) {
    const JsonMap* row = shown.emplace_back(&fields_of(value));
    moved += count(row, "moved");
    left += count(row, "left");
    empty += text_of(*row, "state") == "empty" ? 1 : 0;
  }
  std::ranges::stable_sort(shown, std::greater(), [&](const JsonMap* row) {
    return std::tuple(count(row, "left"), !text_of(*row, "reason").empty(), count(row, "moved"));
  });
  shown.resize(std::min(shown.size(), kQueuesShownMax));
  std::string text;
  for (const JsonMap* row : shown) {
    const std::string_view vhost = text_of(*row, "vhost");
    const std::string name =
        fmt::format("{}{}{}", vhost == "/" ? "" : vhost, vhost == "/" ? "" : ": ", text_of(*row, "queue"));
    const std::string_view remark = text_of(*row, "state") == "starting" ? "counting" : text_of(*row, "reason");
    text += line(name, count(row, "moved"), count(row, "left"), remark, now_ms);
  }
  const std::string remark = left == 0 && empty != rows.size() ? fmt::format("{} not done", rows.size() - empty) : "";
  return text + line(fmt::format("all {} queues", rows.size()), moved, left, remark, now_ms);
}

std::string MigrationProgress::line(const std::string& name, std::int64_t moved, std::int64_t left,
                                    std::string_view remark, std::int64_t now_ms) {
  constexpr std::int64_t kBarWidth = 20;
  constexpr double kNewWeight = 0.2;
  Rate& rate = rates_[name];
  if (rate.left != 0 && now_ms > rate.at_ms) {
    const double per_s = static_cast<double>(rate.left - left) * 1000 / static_cast<double>(now_ms - rate.at_ms);
    rate.per_s = rate.per_s <= 0 ? per_s : rate.per_s + kNewWeight * (per_s - rate.per_s);
  }
  rate.left = left;
  rate.at_ms = now_ms;
  // A long remark gets a line of its own.
  std::string end = (std::ssize(remark) > kBarWidth ? "\n    " : "") + printable_text(remark);
  if (end.empty() && left == 0) end = "done";
  if (end.empty() && rate.per_s >= 1) {
    const auto seconds = static_cast<std::int64_t>(static_cast<double>(left) / rate.per_s) + 1;
    end = fmt::format("{}:{:02} remaining", seconds / 60, seconds % 60);
  }
  const std::int64_t percent =
      left == 0 && remark.empty() ? 100 : 100 * moved / (moved + std::max<std::int64_t>(left, 1));
  return fmt::format("{:<24.48} [{:.<{}}] {:3}% {:>9} moved {:>9} left  {}\n", printable_text(name),
                     std::string(static_cast<std::size_t>(percent * kBarWidth / 100), '#'), kBarWidth, percent, moved,
                     left, end);
}

}  // namespace warren::ctl
