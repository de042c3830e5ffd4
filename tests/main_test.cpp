#define DOCTEST_CONFIG_IMPLEMENT
#include <doctest/doctest.h>

#include <csignal>

#include "tests/source_directory.hpp"

std::string warren::source_path(std::string_view relative) {
  return std::string(WARREN_SOURCE_DIR "/").append(relative);
}

int main(int argc, char** argv) {
  // As in server/main.
  std::signal(SIGPIPE, SIG_IGN);
  return doctest::Context(argc, argv).run();
}
