#include "server/disk/directory_checks.hpp"

#include <doctest/doctest.h>

namespace warren::directory_checks_test {

using namespace warren::server;

TEST_CASE("a path is private if systemd's temporary directory is its innermost mount") {
  const std::string mounts =
      "1 0 8:1 / / ro - ext4 /dev/sda1 rw\n"
      "2 1 8:1 /var/tmp/systemd-private-1-warren.service-x/tmp /var/tmp rw - ext4 /dev/sda1 rw\n"
      "3 2 8:2 / /var/tmp/disk rw - ext4 /dev/sda2 rw\n"
      "4 1 0:9 / /tmp rw - tmpfs tmpfs rw\n";
  CHECK(is_in_private_tmp("/var/tmp", mounts));
  CHECK(is_in_private_tmp("/var/tmp/x", mounts));
  for (const char* path : {"/var/tmp/disk/x", "/var/tmp2", "/tmp/x", "/var/backups"})
    CHECK_FALSE(is_in_private_tmp(path, mounts));
}

}  // namespace warren::directory_checks_test
