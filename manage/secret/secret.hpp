// The secret that the nodes of a cluster share, and its file (docs/guides/security.md).
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.hpp"
#include "base/secret.hpp"
#include "cluster/peer_protocol.hpp"

namespace warren::manage {

// The cluster secret, or two secrets during a rotation. A node prefers the first secret, and accepts both.
using ClusterSecrets = std::vector<Secret>;
// Returns the secrets that the node accepts now. Callers must not keep them, because they can change.
using CurrentSecrets = std::function<ClusterSecrets()>;

// Parses one secret per line. An error begins with `source`, which says where the text comes from.
Result<ClusterSecrets, std::string> parse_secrets(std::string_view source, std::string_view text);

// Reads the secret file, one secret per line. If the file does not exist, creates it with a random secret; nodes that
// start at the same time on one machine get the same secret. The error says what is wrong with the file.
Result<ClusterSecrets, std::string> read_or_create_secrets(const std::string& path);

// The secrets that a node has loaded from its file. Not thread-safe. Errors are messages for the operator.
class SecretFile {
 public:
  // `in_use`: the secrets from read_or_create_secrets(). `path` is empty if the secrets come from an environment
  // variable, and so cannot change.
  SecretFile(std::string path, ClusterSecrets in_use) : path_(std::move(path)), in_use_(std::move(in_use)) {}

  bool has_file() const { return !path_.empty(); }
  const ClusterSecrets& in_use() const { return in_use_; }
  // Returns the secrets that the file currently contains, without using them.
  Result<ClusterSecrets, std::string> read() const;
  // Switches to the file's current secrets, and returns whether they changed. An error changes nothing. A file that
  // keeps none of the secrets in use is an error, because the node would lose all its peers.
  Result<bool, std::string> reload();

 private:
  const std::string path_;
  ClusterSecrets in_use_;
};

// Returns eight hex digits by which operators compare the secrets of members. The digits also depend on `cluster`, the
// cluster's random id, so they alone do not let an attacker test guesses of the secret.
std::string fingerprint_of(const Secret& secret, std::uint64_t cluster);

// HMAC-SHA256 of the transcript, with the secret as key.
std::string sign_transcript(std::string_view secret, const cluster::HandshakeTranscript& transcript);
// Derives the TLS pre-shared key for this handshake's connection. The key differs from the handshake's proofs, which
// are sent unencrypted.
Secret derive_tls_key(const Secret& secret, const cluster::HandshakeTranscript& transcript);
// Whether two handshake proofs are equal. Compares in constant time.
bool equal_proofs(std::string_view one, std::string_view other);

}  // namespace warren::manage
