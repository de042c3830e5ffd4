#include "manage/secret/secret.hpp"

#include <doctest/doctest.h>
#include <sys/stat.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>
#include <thread>
#include <vector>

namespace warren::secret_test {

using namespace warren::manage;

namespace {

// Deleted after the test.
struct Directory {
  Directory() {
    std::string name = (std::filesystem::temp_directory_path() / "warren-secret-XXXXXX").string();
    REQUIRE(::mkdtemp(name.data()) != nullptr);
    path = name;
  }
  Directory(const Directory&) = delete;
  Directory& operator=(const Directory&) = delete;
  ~Directory() { std::filesystem::remove_all(path); }
  std::string secret() const { return path / "secret"; }
  void write(const std::string& text) const {
    std::ofstream(secret()) << text;
    std::filesystem::permissions(secret(), std::filesystem::perms::owner_read | std::filesystem::perms::owner_write);
  }
  std::filesystem::path path;
};

}  // namespace

TEST_CASE("a secret is created once, only its owner can read it, and no other file remains") {
  const Directory directory;
  const auto made = read_or_create_secrets(directory.secret());
  REQUIRE(made.ok());
  CHECK(made->front().reveal().size() == 32);
  struct stat about {};
  REQUIRE(::stat(directory.secret().c_str(), &about) == 0);
  CHECK((about.st_mode & 0777) == 0600);
  CHECK(read_or_create_secrets(directory.secret())->front() == made->front());
  CHECK(std::distance(std::filesystem::directory_iterator(directory.path), {}) == 1);
  const Directory other;
  CHECK(read_or_create_secrets(other.secret())->front() != made->front());
}

TEST_CASE("concurrent callers get the same secret") {
  const Directory directory;
  std::vector<std::string> found(8);
  {
    std::vector<std::thread> threads;
    for (std::string& mine : found)
      threads.emplace_back([&] {
        if (auto secret = read_or_create_secrets(directory.secret())) mine = secret->front().reveal();
      });
    for (std::thread& thread : threads) thread.join();
  }
  CHECK(found.front().size() == 32);
  CHECK(found == std::vector<std::string>(found.size(), found.front()));
  CHECK(std::distance(std::filesystem::directory_iterator(directory.path), {}) == 1);
}

TEST_CASE("a secret that an operator wrote is used without its line end") {
  const Directory directory;
  std::ofstream(directory.secret()) << "what we agreed on\n";
  std::filesystem::permissions(directory.secret(), std::filesystem::perms::owner_read);
  CHECK(read_or_create_secrets(directory.secret())->front() == "what we agreed on");
}

TEST_CASE("a file that other users can read is rejected, and so is an empty one") {
  const Directory directory;
  std::ofstream(directory.secret()) << "open\n";
  std::filesystem::permissions(directory.secret(),
                               std::filesystem::perms::owner_read | std::filesystem::perms::group_read);
  auto read = read_or_create_secrets(directory.secret());
  REQUIRE_FALSE(read.ok());
  CHECK(read.error() ==
        "other users can access the cluster secret file " + directory.secret() + ": run chmod 600 on it");
  std::filesystem::permissions(directory.secret(), std::filesystem::perms::owner_all);
  std::ofstream(directory.secret()) << "\n";
  CHECK(read_or_create_secrets(directory.secret()).error() ==
        "the cluster secret file " + directory.secret() + " is empty");
}

TEST_CASE("a file in a missing directory cannot be created") {
  const auto read = read_or_create_secrets("/nowhere/at/all");
  REQUIRE_FALSE(read.ok());
  CHECK(read.error() == "cannot create the cluster secret file /nowhere/at/all: No such file or directory");
}

TEST_CASE("a reload takes one or two lines of which one is in use") {
  const Directory directory;
  SecretFile file(directory.secret(), {"old"});
  directory.write("old\n");
  CHECK_FALSE(file.reload().value());
  directory.write("old \r\nnew\r\n\n");
  CHECK(file.reload().value());
  CHECK((file.in_use() == ClusterSecrets{"old", "new"}));
  directory.write("new\nold");
  CHECK(file.reload().value());
  directory.write("new");
  CHECK(file.reload().value());
  CHECK((file.in_use() == ClusterSecrets{"new"}));
}

TEST_CASE("a reload of a bad file says what is wrong, and changes nothing") {
  const Directory directory;
  SecretFile file(directory.secret(), {"old"});
  CHECK(file.reload().error().ends_with("No such file or directory"));
  CHECK_FALSE(std::filesystem::exists(directory.secret()));
  const std::pair<std::string, std::string> bad_files[] = {
      {"\n", "is empty"},
      {"\nold\n", "the first line"},
      {"old\nold\n", "are identical"},
      {"old\nnew\nnewer\n", "has 3 lines"},
      {"old\n" + std::string(5000, 'x'), "larger than 4096 bytes"},
      {"new\n", "contains none of the secrets that the node currently uses"}};
  for (const auto& [text, error] : bad_files) {
    directory.write(text);
    CHECK(file.reload().error().find(error) != std::string::npos);
  }
  CHECK((file.in_use() == ClusterSecrets{"old"}));
}

TEST_CASE("a fingerprint depends on the secret and on the cluster") {
  CHECK(fingerprint_of("secret", 1) == fingerprint_of("secret", 1));
  CHECK(fingerprint_of("secret", 1) != fingerprint_of("other", 1));
  CHECK(fingerprint_of("secret", 1) != fingerprint_of("secret", 2));
}

TEST_CASE("a proof depends on the secret and on the transcript") {
  const cluster::HandshakeTranscript transcript{
      false, {cluster::ConnectionPurpose::lane, "a", "1"}, {cluster::ConnectionPurpose::lane, "b", "2"}};
  cluster::HandshakeTranscript other = transcript;
  other.by_acceptor = true;
  const std::string proof = sign_transcript("secret", transcript);
  CHECK(proof.size() == cluster::kProofBytes);
  CHECK(equal_proofs(proof, sign_transcript("secret", transcript)));
  CHECK_FALSE(equal_proofs(proof, sign_transcript("secre", transcript)));
  CHECK_FALSE(equal_proofs(proof, sign_transcript("secret", other)));
  CHECK_FALSE(equal_proofs(proof, ""));
}

}  // namespace warren::secret_test
