#include "manage/secret/handshake.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "base/features.hpp"
#include "manage/secret/random.hpp"

namespace warren::manage {

using cluster::ConnectionPurpose;
using cluster::PeerError;
using cluster::PeerFrame;

namespace {

// The nonce begins with one of these marks, unless the peer runs version 0.6.0. That version signs the whole nonce but
// no new field, so this is the place where nobody on the network can remove the offer (as in RFC 8446, 4.1.3).
constexpr std::string_view kWantsEncryption = "WRN-TLS1";
constexpr std::string_view kCanEncrypt = "WRN-TLS0";

std::string new_nonce(const Credentials& self) {
  const std::string_view mark = self.wants_encryption ? kWantsEncryption : kCanEncrypt;
  return std::string(mark) + random_bytes(cluster::kNonceBytes - mark.size());
}

bool wants_encryption(const cluster::Hello& hello) { return hello.nonce.starts_with(kWantsEncryption); }
bool can_encrypt(const cluster::Hello& hello) {
  return wants_encryption(hello) || hello.nonce.starts_with(kCanEncrypt);
}

}  // namespace

PeerHandshake::PeerHandshake(Credentials self, ConnectionPurpose purpose, std::string expected, ShardIndex lane)
    : self_(std::move(self)), connecting_(true), expected_(std::move(expected)) {
  transcript_.connector = {purpose, self_.name, new_nonce(self_), lane};
}

PeerHandshake::PeerHandshake(Credentials self) : self_(std::move(self)), connecting_(false) {
  transcript_.acceptor = {ConnectionPurpose::none, self_.name, new_nonce(self_)};
}

std::string PeerHandshake::first_bytes() {
  std::string bytes = cluster::preamble();
  append_frame(bytes, PeerFrame::hello, encode(transcript_.connector));
  preamble_sent_ = true;
  return bytes;
}

PeerHandshake::Step PeerHandshake::failed_step(PeerError error) const {
  Step step;
  if (!preamble_sent_) step.send = cluster::preamble();
  append_frame(step.send, PeerFrame::rejection, error.text);
  step.error = std::move(error);
  return step;
}

PeerHandshake::Step PeerHandshake::on_preamble(std::string_view preamble) {
  if (cluster::is_tls_record(preamble)) return failed_step(cluster::rejection_of(PeerError::Kind::tls_required));
  const std::uint16_t version = cluster::version_of(preamble);
  if (version == 0) return failed_step({"this port is only for nodes of a Warren cluster"});
  if (version == cluster::kPeerProtocolVersion) return {};
  return failed_step({fmt::format(
      "cluster protocol versions differ: this node uses {}, the peer uses {}; these versions cannot run in "
      "the same cluster (docs/guides/upgrading.md)",
      cluster::kPeerProtocolVersion, version)});
}

PeerHandshake::Step PeerHandshake::on_frame(PeerFrame kind, std::string_view payload) {
  if (kind == PeerFrame::rejection) return on_rejection(payload);
  if (kind == PeerFrame::hello && awaited_ == AwaitedFrame::hello) return on_hello(payload);
  if (kind == PeerFrame::proof && awaited_ == AwaitedFrame::proof) return on_proof(payload);
  if (kind == PeerFrame::proof && awaited_ == AwaitedFrame::confirmation) return on_confirmation();
  return failed_step({"the peer violated the cluster protocol"});
}

// The kind follows from what this side has observed: the peer has answered its proof with something else. Only
// `tls_required` is taken from the text, because it selects nothing but the advice.
PeerHandshake::Step PeerHandshake::on_rejection(std::string_view payload) const {
  const PeerError said = cluster::decode_rejection(payload);
  PeerError error{said.text + std::string(cluster::kUnverified)};
  if (connecting_ && awaited_ == AwaitedFrame::proof)
    error.kind = PeerError::Kind::secrets_differ;
  else if (connecting_ && said.kind == PeerError::Kind::tls_required)
    error.kind = said.kind;
  return {.error = std::move(error), .is_error_of_peer = true};
}

PeerHandshake::Step PeerHandshake::on_hello(std::string_view payload) {
  cluster::Hello hello;
  if (!decode(payload, hello)) return failed_step({"the peer's handshake message is invalid"});
  awaited_ = AwaitedFrame::proof;
  Step step;
  if (connecting_) {
    if (hello.purpose != transcript_.connector.purpose)
      return failed_step({"the peer's handshake is for a different type of connection"});
    if (!expected_.empty() && hello.name != expected_)
      return failed_step({fmt::format("this address belongs to node {}, not {}{}", cluster::printable(hello.name),
                                      expected_, cluster::kUnverified)});
    transcript_.acceptor = std::move(hello);
    std::string proofs;
    for (const Secret& secret : self_.secrets()) proofs += proof_of(false, secret);
    append_frame(step.send, PeerFrame::proof, proofs);
    return step;
  }
  transcript_.acceptor.purpose = hello.purpose;
  transcript_.connector = std::move(hello);
  step.send = cluster::preamble();
  preamble_sent_ = true;
  append_frame(step.send, PeerFrame::hello, encode(transcript_.acceptor));
  return step;
}

PeerHandshake::Step PeerHandshake::on_proof(std::string_view payload) {
  secret_ = find_proven_secret(payload);
  if (secret_.empty()) return failed_step(cluster::rejection_of(PeerError::Kind::secrets_differ));
  if (must_refuse_old_peer())
    return failed_step({fmt::format(
        "this cluster has committed feature level {} and encrypts its connections, which Warren 0.6.0 cannot do; "
        "upgrade that node or warrenctl (docs/guides/upgrading.md)",
        kEncryptedPeers.level)});
  const bool is_encrypted = can_encrypt(peer_hello()) && (self_.wants_encryption || wants_encryption(peer_hello()));
  awaited_ = is_encrypted ? AwaitedFrame::confirmation : AwaitedFrame::nothing;
  Step step{.done = !is_encrypted};
  if (!connecting_) append_frame(step.send, PeerFrame::proof, proof_of(true, secret_));
  if (!is_encrypted) return step;
  transcript_.by_acceptor = false;
  step.tls_key = derive_tls_key(secret_, transcript_);
  if (connecting_) append_frame(step.send_encrypted, PeerFrame::proof, {});
  return step;
}

// A node on its own has committed the newest feature level, and must still be able to ask to join an older cluster.
bool PeerHandshake::must_refuse_old_peer() const {
  const bool is_own_request = connecting_ && transcript_.connector.purpose == ConnectionPurpose::rpc;
  return self_.wants_encryption && !can_encrypt(peer_hello()) && !is_own_request && !self_.accepts_old_peers();
}

// The frame has come over TLS, so the peer has the key.
PeerHandshake::Step PeerHandshake::on_confirmation() {
  const ClusterSecrets secrets = self_.secrets();
  if (std::ranges::count(secrets, secret_) == 0)
    return failed_step(cluster::rejection_of(PeerError::Kind::secrets_differ));
  awaited_ = AwaitedFrame::nothing;
  Step step{.done = true};
  if (!connecting_) append_frame(step.send, PeerFrame::proof, {});
  return step;
}

Secret PeerHandshake::find_proven_secret(std::string_view proofs) {
  using cluster::kProofBytes;
  if (proofs.size() % kProofBytes != 0 || proofs.size() > cluster::kSecretsMax * kProofBytes) return {};
  const ClusterSecrets secrets = self_.secrets();
  for (; !proofs.empty(); proofs.remove_prefix(kProofBytes))
    for (const Secret& secret : secrets)
      if (equal_proofs(proofs.substr(0, kProofBytes), proof_of(connecting_, secret))) return secret;
  return {};
}

std::string PeerHandshake::proof_of(bool acceptor, const Secret& secret) {
  transcript_.by_acceptor = acceptor;
  return sign_transcript(secret.reveal(), transcript_);
}

}  // namespace warren::manage
