#include "cluster/netsplit/handling.hpp"

#include <doctest/doctest.h>

namespace warren::handling_test {

using namespace warren::cluster;

TEST_CASE("partition handling modes have their names in rabbitmq.conf, and other names are rejected") {
  for (const char* text : {"auto", "pause_minority", "pause_if_all_down"}) {
    NetsplitMode mode = NetsplitMode::automatic;
    CHECK(parse_netsplit_mode(text, mode));
    CHECK(netsplit_mode_text(mode) == text);
  }
  NetsplitMode mode = NetsplitMode::pause_minority;
  CHECK_FALSE(parse_netsplit_mode("autohea", mode));
  CHECK_FALSE(parse_netsplit_mode("", mode));
  CHECK(mode == NetsplitMode::pause_minority);
}

TEST_CASE("autoheal and ignore mean auto") {
  for (const char* text : {"autoheal", "ignore"}) {
    NetsplitMode mode = NetsplitMode::pause_minority;
    CHECK(parse_netsplit_mode(text, mode));
    CHECK(mode == NetsplitMode::automatic);
  }
}

}  // namespace warren::handling_test
