#include "tools/ctl/print/progress_line.hpp"

#include <fmt/core.h>

#include <utility>

namespace warren::ctl {

ProgressLine::~ProgressLine() {
  hide();
  {
    const std::lock_guard lock(mutex_);
    has_ended_ = true;
  }
  ended_.notify_all();
  if (thread_.joinable()) thread_.join();
}

void ProgressLine::show(std::string_view text) {
  const std::lock_guard lock(mutex_);
  text_ = text;
  if (!thread_.joinable()) thread_ = std::thread([this] { draw_until_end(); });
}

void ProgressLine::hide() {
  const std::lock_guard lock(mutex_);
  text_.clear();
  if (std::exchange(is_drawn_, false)) write_("\r\x1b[K");
}

void ProgressLine::draw_until_end() {
  constexpr std::chrono::milliseconds kDrawEach{250};
  const auto began = std::chrono::steady_clock::now();
  std::unique_lock lock(mutex_);
  for (auto pause = delay_; !ended_.wait_for(lock, pause, [this] { return has_ended_; }); pause = kDrawEach) {
    if (text_.empty()) continue;
    const auto elapsed = std::chrono::duration_cast<std::chrono::seconds>(std::chrono::steady_clock::now() - began);
    // ECMA-48: erase the line, and do not wrap the new one.
    write_(fmt::format("\r\x1b[K\x1b[?7l{} ({} s)\x1b[?7h", text_, elapsed.count()));
    is_drawn_ = true;
  }
}

}  // namespace warren::ctl
