#include "manage/secret/handshake.hpp"

#include <fmt/core.h>

#include <utility>

#include "manage/secret/random.hpp"

namespace warren::manage {

using cluster::ConnectionPurpose;
using cluster::PeerError;
using cluster::PeerFrame;

PeerHandshake::PeerHandshake(Credentials self, ConnectionPurpose purpose, std::string expected, ShardIndex lane)
    : self_(std::move(self)), connecting_(true), expected_(std::move(expected)) {
  transcript_.connector = {purpose, self_.name, random_bytes(cluster::kNonceBytes), lane};
}

PeerHandshake::PeerHandshake(Credentials self) : self_(std::move(self)), connecting_(false) {
  transcript_.acceptor = {ConnectionPurpose::none, self_.name, random_bytes(cluster::kNonceBytes)};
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
  if (kind == PeerFrame::rejection) {
    Step step;
    step.error = cluster::decode_rejection(payload);
    return step;
  }
  if (kind == PeerFrame::hello && awaited_ == AwaitedFrame::hello) return on_hello(payload);
  if (kind == PeerFrame::proof && awaited_ == AwaitedFrame::proof) return on_proof(payload);
  return failed_step({"the peer violated the cluster protocol"});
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
      return failed_step(
          {fmt::format("this address belongs to node {}, not {}", cluster::printable(hello.name), expected_)});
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
  awaited_ = AwaitedFrame::nothing;
  Step step;
  step.done = true;
  if (!connecting_) append_frame(step.send, PeerFrame::proof, proof_of(true, secret_));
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
