// The secret that the nodes of a cluster share.
#pragma once

#include <string>
#include <string_view>

#include "base/result.hpp"
#include "base/secret.hpp"
#include "cluster/peer_protocol.hpp"

namespace warren::server {

struct ClusterSecret {
  Secret text;
};

// Returns the text of the file without its line end. Creates the file with a random text if it does not exist; nodes
// that start at the same time on one machine get the same secret. The error is a text that says what is wrong with the
// file.
Result<ClusterSecret, std::string> read_or_create_secret(const std::string& path);

// HMAC-SHA256 of the transcript, with the secret as key.
std::string sign_transcript(std::string_view secret, const cluster::HandshakeTranscript& transcript);
// Compares in constant time.
bool equal_proofs(std::string_view one, std::string_view other);

// Returns cryptographically secure random bytes.
std::string random_bytes(std::size_t bytes);

}  // namespace warren::server
