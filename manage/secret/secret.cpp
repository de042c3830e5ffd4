#include "manage/secret/secret.hpp"

#include <fcntl.h>
#include <fmt/core.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>
#include <cstring>
#include <utility>

#include "base/bytes.hpp"
#include "base/check.hpp"
#include "base/text/user_text.hpp"
#include "manage/secret/random.hpp"

namespace warren::manage {
namespace {

using ErrorText = std::string;

constexpr std::size_t kSecretBytes = 24;  // random bytes; their text is a third longer
constexpr std::size_t kFileBytesMax = 4096;
constexpr mode_t kOwnerOnly = S_IRUSR | S_IWUSR;
constexpr mode_t kGroupAndOthers = S_IRWXG | S_IRWXO;

std::string random_secret() {
  const std::string bytes = random_bytes(kSecretBytes);
  std::array<unsigned char, kSecretBytes * 2> text{};
  const int length = EVP_EncodeBlock(text.data(), reinterpret_cast<const unsigned char*>(bytes.data()),
                                     static_cast<int>(bytes.size()));
  return {reinterpret_cast<const char*>(text.data()), static_cast<std::size_t>(length)};
}

// Closes its file descriptor.
class File {
 public:
  explicit File(int descriptor) : descriptor_(descriptor) {}
  File(const File&) = delete;
  File& operator=(const File&) = delete;
  ~File() {
    if (descriptor_ >= 0) ::close(descriptor_);
  }
  int get() const { return descriptor_; }
  bool is_open() const { return descriptor_ >= 0; }

 private:
  int descriptor_;
};

ErrorText file_error(const char* what, const std::string& path) {
  return fmt::format("cannot {} the cluster secret file {}: {}", what, path, std::strerror(errno));
}

std::string_view without_trailing_space(std::string_view text) {
  return text.substr(0, text.find_last_not_of("\n\r ") + 1);
}

Result<ClusterSecrets, ErrorText> read_secrets(const std::string& path, int descriptor) {
  struct stat about {};
  if (::fstat(descriptor, &about) != 0) return file_error("stat", path);
  if ((about.st_mode & kGroupAndOthers) != 0)
    return fmt::format("other users can access the cluster secret file {}: run chmod 600 on it", path);
  std::array<char, kFileBytesMax + 1> text{};
  const ssize_t bytes = ::read(descriptor, text.data(), text.size());
  if (bytes < 0) return file_error("read", path);
  if (static_cast<std::size_t>(bytes) > kFileBytesMax)
    return fmt::format("the cluster secret file {} is larger than {} bytes", path, kFileBytesMax);
  const FileContent secrets = to_user_text(std::string(text.data(), static_cast<std::size_t>(bytes)), path);
  if (!secrets) return "the cluster secret file " + secrets.error().text;
  return parse_secrets("the cluster secret file " + path, *secrets);
}

std::string hmac_sha256(std::string_view key, std::string_view text) {
  std::string code(cluster::kProofBytes, '\0');
  unsigned int bytes = 0;
  const auto* made =
      HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()), reinterpret_cast<const unsigned char*>(text.data()),
           text.size(), reinterpret_cast<unsigned char*>(code.data()), &bytes);
  WARREN_CHECK(made != nullptr && bytes == code.size(), "HMAC-SHA256 is available");
  return code;
}

// Creates the file, unless another process has done so meanwhile. The link makes it visible only when complete.
Result<Done, ErrorText> create_secret(const std::string& path) {
  // Processes in different containers may have the same pid.
  const std::string draft = fmt::format("{}.{:016x}", path, random_value<std::uint64_t>());
  const std::string line = random_secret() + "\n";
  {
    const File file(::open(draft.c_str(), O_CREAT | O_EXCL | O_WRONLY | O_CLOEXEC, kOwnerOnly));
    if (!file.is_open()) return file_error("create", path);
    const bool written = ::write(file.get(), line.data(), line.size()) == static_cast<ssize_t>(line.size());
    if (!written || ::fsync(file.get()) != 0) {
      const ErrorText error = file_error("write", path);
      ::unlink(draft.c_str());
      return error;
    }
  }
  const bool linked = ::link(draft.c_str(), path.c_str()) == 0 || errno == EEXIST;
  const ErrorText error = linked ? ErrorText() : file_error("create", path);
  ::unlink(draft.c_str());
  if (!linked) return error;
  return Done{};
}

}  // namespace

Result<ClusterSecrets, std::string> parse_secrets(std::string_view source, std::string_view text) {
  text = without_trailing_space(text);
  if (text.empty()) return fmt::format("{} is empty", source);
  if (const auto lines = static_cast<std::size_t>(std::ranges::count(text, '\n')) + 1; lines > cluster::kSecretsMax)
    return fmt::format("{} has {} lines: it must contain one secret, or two during a rotation", source, lines);
  const std::size_t line_end = text.find('\n');
  const std::string_view first = without_trailing_space(text.substr(0, line_end));
  if (first.empty()) return fmt::format("the first line of {} is empty", source);
  ClusterSecrets secrets{std::string(first)};
  if (line_end == std::string_view::npos) return secrets;
  const std::string_view second = text.substr(line_end + 1);
  if (second == first) return fmt::format("the two lines of {} are identical", source);
  secrets.emplace_back(std::string(second));
  return secrets;
}

Result<ClusterSecrets, std::string> read_or_create_secrets(const std::string& path) {
  for (bool made = false;; made = true) {
    const File file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
    if (file.is_open()) return read_secrets(path, file.get());
    if (errno != ENOENT || made) return file_error("open", path);
    if (auto done = create_secret(path); !done) return done.error();
  }
}

Result<ClusterSecrets, std::string> SecretFile::read() const {
  if (!has_file()) return in_use_;
  // The start may have read the secret from a pipe, which has no writer any more.
  const File file(::open(path_.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
  if (!file.is_open()) return file_error("open", path_);
  return read_secrets(path_, file.get());
}

Result<bool, std::string> SecretFile::reload() {
  Result<ClusterSecrets, std::string> secrets = read();
  if (!secrets) return secrets.error();
  if (std::ranges::find_first_of(*secrets, in_use_) == secrets->end())
    return fmt::format(
        "the cluster secret file {} contains none of the secrets that the node currently uses: add the new secret as a "
        "second line first (docs/guides/security.md), or restart the node",
        path_);
  const bool differs = *secrets != in_use_;
  in_use_ = *std::move(secrets);
  return differs;
}

std::string fingerprint_of(const Secret& secret, std::uint64_t cluster) {
  const std::string code = hmac_sha256(secret.reveal(), fmt::format("fingerprint {}", cluster));
  return fmt::format("{:08x}", load_big<std::uint32_t>(code.data()));
}

std::string sign_transcript(std::string_view secret, const cluster::HandshakeTranscript& transcript) {
  return hmac_sha256(secret, encode(transcript));
}

Secret derive_tls_key(const Secret& secret, const cluster::HandshakeTranscript& transcript) {
  return hmac_sha256(secret.reveal(), "tls key " + encode(transcript));
}

bool equal_proofs(std::string_view one, std::string_view other) {
  return one.size() == other.size() && CRYPTO_memcmp(one.data(), other.data(), one.size()) == 0;
}

}  // namespace warren::manage
