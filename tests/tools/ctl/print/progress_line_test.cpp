#include "tools/ctl/print/progress_line.hpp"

#include <doctest/doctest.h>

#include <future>

namespace warren::ctl {

TEST_CASE("a command that ends before the delay draws no progress") {
  std::string written;
  {
    ProgressLine line([&](std::string_view text) { written += text; }, std::chrono::hours(1));
    line.show("Copying");
  }
  CHECK(written.empty());
}

TEST_CASE("progress is drawn after the delay, and erased before other output") {
  std::string written;
  std::promise<void> drawn;
  std::future<void> first_draw = drawn.get_future();
  const auto write = [&](std::string_view text) {
    if (written.empty()) drawn.set_value();
    written += text;
  };
  ProgressLine line(write, std::chrono::milliseconds(0));
  line.show("Copying");
  first_draw.wait();
  line.hide();
  CHECK(written.find("Copying (") != std::string::npos);
  CHECK(written.ends_with("\r\x1b[K"));
}

}  // namespace warren::ctl
