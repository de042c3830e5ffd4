// The line on a terminal that shows what a long command waits for.
#pragma once

#include <chrono>
#include <condition_variable>
#include <functional>
#include <mutex>
#include <string>
#include <string_view>
#include <thread>

namespace warren::ctl {

// A terminal line that shows what a long command is waiting for. It is drawn by its own thread, because the tool blocks
// while it waits for a node.
class ProgressLine {
 public:
  using Write = std::function<void(std::string_view)>;

  // Nothing is drawn before `delay` has passed since the first show().
  ProgressLine(Write write, std::chrono::milliseconds delay) : write_(std::move(write)), delay_(delay) {}
  // Erases the line.
  ~ProgressLine();
  ProgressLine(const ProgressLine&) = delete;
  ProgressLine& operator=(const ProgressLine&) = delete;

  // Sets the text, which is followed by the elapsed seconds. Requires: it contains no control characters.
  void show(std::string_view text);
  // Erases the line until the next show(), so that other output can follow.
  void hide();

 private:
  void draw_until_end();

  const Write write_;
  const std::chrono::milliseconds delay_;
  std::mutex mutex_;  // guards the members down to has_ended_, and calls of write_
  std::condition_variable ended_;
  std::string text_;  // the text to show; empty while the line is hidden
  bool is_drawn_ = false;
  bool has_ended_ = false;
  std::thread thread_;
};

}  // namespace warren::ctl
