#include "persist/disk/backup.hpp"

#include <doctest/doctest.h>

#include <filesystem>
#include <fstream>
#include "tests/persist/disk/temporary_directory.hpp"

namespace warren::backup_test {

using namespace warren::persist;

struct BackupFixture {
  BackupFixture() {
    std::filesystem::create_directories(data + "/journal");
    std::ofstream(data + "/journal/0.0") << "abcd";
    auto writer = BackupWriter::create(data, backup, is_cancelled);
    REQUIRE((writer && writer->add("journal/0.0", 2) && !check_backup(backup) &&
             writer->finish(BackupKind::node, "a node")));
  }

  TemporaryDirectory temporary;
  std::atomic<bool> is_cancelled = false;
  const std::string data = temporary.path() + "/data", backup = temporary.path() + "/backup",
                    target = temporary.path() + "/target";
};

TEST_CASE_FIXTURE(BackupFixture, "a restored file has its valid bytes, and zeros behind them") {
  REQUIRE(restore_backup(backup, target).ok());
  std::string text;
  std::ifstream(target + "/journal/0.0") >> text;
  CHECK(text == std::string("ab\0\0", 4));
}

TEST_CASE_FIXTURE(BackupFixture, "neither a backup nor a restore overwrites data") {
  CHECK_FALSE(BackupWriter::create(data, backup, is_cancelled).ok());
  CHECK_FALSE(BackupWriter::create(data, data + "/store", is_cancelled).ok());
  CHECK_FALSE(restore_backup(backup, data).ok());
}

TEST_CASE_FIXTURE(BackupFixture, "a restore follows no link that it finds in the data directory") {
  const std::string outside = temporary.path() + "/outside";
  std::filesystem::create_directories(target);
  SUBCASE("in place of the marker or the draft") {
    for (const char* name : {"/restored", "/restoring"}) std::filesystem::create_symlink(outside, target + name);
    CHECK(restore_backup(backup, target).ok());
  }
  SUBCASE("in place of the lock") {
    std::filesystem::create_symlink(outside, target + "/lock");
    CHECK_FALSE(restore_backup(backup, target).ok());
  }
  CHECK_FALSE(std::filesystem::exists(outside));
}

TEST_CASE_FIXTURE(BackupFixture, "nothing of a damaged backup is restored") {
  SUBCASE("a changed file") { std::ofstream(backup + "/journal/0.0") << "abcd"; }
  SUBCASE("a cut manifest") { std::ofstream(backup + "/manifest") << "warren-backup 4\n"; }
  SUBCASE("a manifest without its lines") {
    const std::string text = read_file(backup + "/manifest");
    std::ofstream(backup + "/manifest") << "warren-backup 4" << text.substr(text.rfind("\nend"));
  }
  SUBCASE("a foreign file") { std::ofstream(backup + "/manifest") << "warren-backup 4\n../x 0 0\nend\n"; }
  CHECK(restore_backup(backup, target).error().kind == IoErrorKind::corrupt);
  CHECK_FALSE(std::filesystem::exists(target + "/journal"));
}

struct ClusterBackupFixture : BackupFixture {
  ClusterBackupFixture() {
    std::filesystem::remove_all(backup);
    auto writer = BackupWriter::create(data, backup, is_cancelled);
    REQUIRE(writer.ok());
    std::ofstream(*writer->create_store_directory() + "/bodies") << "abcd";
    REQUIRE((writer->add_store() && writer->finish(BackupKind::cluster, "two queues")));
  }
};

TEST_CASE_FIXTURE(ClusterBackupFixture, "the backup of a cluster restores only a store, and says what it has") {
  CHECK(check_backup(backup)->contents == "two queues");
  CHECK(restore_backup(backup, target)->kind == BackupKind::cluster);
  CHECK(read_file(target + "/store/bodies") == "abcd");
  for (const char* name : {"/restored", "/contents", "/manifest"}) CHECK_FALSE(std::filesystem::exists(target + name));
}

TEST_CASE_FIXTURE(ClusterBackupFixture, "the error for a damaged backup names the damage") {
  const std::string manifest = read_file(backup + "/manifest");
  std::string why;
  SUBCASE("a changed file") {
    std::ofstream(backup + "/store/bodies") << "abce";
    why = "the file store/bodies does not match its checksum";
  }
  SUBCASE("a truncated file") {
    std::ofstream(backup + "/store/bodies") << "ab";
    why = "the file store/bodies is 2 bytes long instead of 4";
  }
  SUBCASE("a missing file") {
    std::filesystem::remove(backup + "/contents");
    why = "the file contents is missing";
  }
  SUBCASE("a huge size in the manifest") {
    std::ofstream(backup + "/manifest") << std::string(manifest).replace(manifest.find("contents ") + 9, 0,
                                                                         "9999999999");
    why = "its manifest does not match its checksum";
  }
  SUBCASE("a huge manifest") {
    std::filesystem::resize_file(backup + "/manifest", 1 << 30);
    why = "its manifest is not a regular file, or is larger than the limit of 4194304 bytes";
  }
  SUBCASE("a truncated manifest") {
    std::filesystem::resize_file(backup + "/manifest", manifest.rfind("end"));
    why = "its manifest is incomplete";
  }
  CHECK(check_backup(backup).error().message == backup + " is not an intact backup: " + why);
  CHECK(restore_backup(backup, target).error().message == backup + " is not an intact backup: " + why);
  CHECK_FALSE(std::filesystem::exists(target + "/store"));
}

TEST_CASE_FIXTURE(BackupFixture, "a backup on the disk of the node fails before it raises the disk alarm") {
  auto writer = BackupWriter::create(data, target, is_cancelled);
  REQUIRE((writer && writer->check_progress()));
  writer->set_free_limit(std::filesystem::space(data).capacity);
  CHECK_FALSE(writer->check_progress().ok());
  CHECK_FALSE(writer->add("node").ok());
}

TEST_CASE_FIXTURE(BackupFixture, "a discarded backup leaves no directory of its own") {
  auto writer = BackupWriter::create(data, target, is_cancelled);
  REQUIRE((writer && writer->create_store_directory()));
  writer->discard();
  CHECK_FALSE(std::filesystem::exists(target));
}

TEST_CASE_FIXTURE(BackupFixture, "a backup of an older version is refused with instructions") {
  const std::string text = read_file(backup + "/manifest");
  std::ofstream(backup + "/manifest") << "warren-backup 1" << text.substr(text.find('\n'));
  CHECK(is_backup(backup));
  CHECK(restore_backup(backup, target).error().message.find("export_definitions") != std::string::npos);
  CHECK_FALSE(std::filesystem::exists(target + "/journal"));
}

}  // namespace warren::backup_test
