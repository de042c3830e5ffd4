#include "manage/secret/handshake.hpp"

#include <doctest/doctest.h>

namespace warren::handshake_test {

using namespace warren::manage;
using cluster::ConnectionPurpose;
using cluster::PeerFrame;

namespace {

Credentials identity(std::string name, ClusterSecrets secrets) {
  return {std::move(name), [secrets] { return secrets; }, /*wants_encryption=*/false};
}

const Credentials kOne = identity("one", {"secret"});
const Credentials kTwo = identity("two", {"secret"});

// Passes the bytes of one side to the other one. Returns its last step.
PeerHandshake::Step deliver(std::string_view bytes, PeerHandshake& to, bool with_preamble) {
  PeerHandshake::Step step;
  if (with_preamble) {
    step = to.on_preamble(bytes.substr(0, cluster::kPreambleBytes));
    bytes.remove_prefix(cluster::kPreambleBytes);
  }
  while (!bytes.empty() && !step.error) {
    const cluster::FrameView frame = cluster::next_frame(bytes, cluster::kHandshakeBytesMax);
    REQUIRE(frame.state == cluster::FrameView::State::complete);
    step = to.on_frame(frame.kind, frame.payload);
    bytes.remove_prefix(frame.size_bytes);
  }
  return step;
}

std::string frame(PeerFrame kind, std::string_view payload) {
  std::string bytes;
  append_frame(bytes, kind, payload);
  return bytes;
}

}  // namespace

TEST_CASE("a rejection has the kind whose text version 0.5.0 sends") {
  using enum cluster::PeerError::Kind;
  const auto kind_of = [](std::string_view payload) { return cluster::decode_rejection(payload).kind; };
  CHECK(kind_of("the cluster secrets differ") == secrets_differ);
  CHECK(kind_of("it requires TLS, which this node does not use (cluster.ssl_options)") == tls_required);
  CHECK(kind_of("a node of this name is already connected from another host") == second_process);
  CHECK(kind_of("node x has no member the cluster secrets differ") == other);
  CHECK(kind_of("") == other);
}

TEST_CASE("before its proof, a peer cannot tell either side that it is a clone") {
  const std::string text = cluster::rejection_of(cluster::PeerError::Kind::second_process).text;
  PeerHandshake acceptor(kTwo);
  PeerHandshake fresh(kOne, ConnectionPurpose::control, "");
  PeerHandshake proving(kOne, ConnectionPurpose::control, "");
  (void)deliver(deliver(proving.first_bytes(), acceptor, true).send, proving, true);
  for (PeerHandshake* side : {&acceptor, &fresh, &proving}) {
    const cluster::PeerError error = side->on_frame(PeerFrame::rejection, text).error.value();
    CHECK(error.kind != cluster::PeerError::Kind::second_process);
    CHECK(error.text == text + " (unverified)");
  }
}

TEST_CASE("a connection is encrypted if either side wants that, with a key that is never sent") {
  for (const bool connector_wants : {false, true}) {
    Credentials one = kOne;
    Credentials two = kTwo;
    (connector_wants ? one : two).wants_encryption = true;
    PeerHandshake connector(one, ConnectionPurpose::lane, "two");
    PeerHandshake acceptor(two);
    const PeerHandshake::Step proof = deliver(deliver(connector.first_bytes(), acceptor, true).send, connector, true);
    const PeerHandshake::Step accepted = deliver(proof.send, acceptor, false);
    const PeerHandshake::Step encrypting = deliver(accepted.send, connector, false);
    CHECK_FALSE((accepted.done || encrypting.done));
    REQUIRE_FALSE(accepted.tls_key.empty());
    CHECK(accepted.tls_key.reveal() == encrypting.tls_key.reveal());
    CHECK((proof.send + accepted.send).find(accepted.tls_key.reveal()) == std::string::npos);
    const PeerHandshake::Step confirmed = deliver(encrypting.send_encrypted, acceptor, false);
    CHECK(confirmed.done);
    CHECK(deliver(confirmed.send, connector, false).done);
  }
}

TEST_CASE("removing the offer of encryption on the way fails the handshake") {
  Credentials one = kOne;
  one.wants_encryption = true;
  PeerHandshake connector(one, ConnectionPurpose::lane, "two");
  PeerHandshake acceptor(kTwo);
  std::string opening = connector.first_bytes();
  opening[opening.find("WRN-TLS1")] = 'x';
  const PeerHandshake::Step proof = deliver(deliver(opening, acceptor, true).send, connector, true);
  CHECK(deliver(proof.send, acceptor, false).error.has_value());
}

TEST_CASE("a peer that cannot encrypt is accepted only until the upgrade is complete") {
  for (const bool accepts_old_peers : {true, false}) {
    PeerHandshake acceptor({"two", kTwo.secrets, true, [=] { return accepts_old_peers; }});
    cluster::HandshakeTranscript old;
    old.connector = {ConnectionPurpose::control, "one", std::string(32, 'n')};
    const std::string answer = acceptor.on_frame(PeerFrame::hello, encode(old.connector)).send;
    const std::string_view frames = std::string_view(answer).substr(cluster::kPreambleBytes);
    REQUIRE(decode(cluster::next_frame(frames, cluster::kHandshakeBytesMax).payload, old.acceptor));
    const PeerHandshake::Step step = acceptor.on_frame(PeerFrame::proof, sign_transcript("secret", old));
    CHECK(step.done == accepts_old_peers);
    CHECK(step.tls_key.empty());
  }
}

TEST_CASE("two nodes with the same secret authenticate each other") {
  PeerHandshake connector(kOne, ConnectionPurpose::lane, "two");
  PeerHandshake acceptor(kTwo);
  const PeerHandshake::Step hello = deliver(connector.first_bytes(), acceptor, true);
  const PeerHandshake::Step proof = deliver(hello.send, connector, true);
  CHECK_FALSE(proof.done);
  const PeerHandshake::Step accepted = deliver(proof.send, acceptor, false);
  CHECK(accepted.done);
  CHECK(deliver(accepted.send, connector, false).done);
  CHECK(acceptor.connector_hello().purpose == ConnectionPurpose::lane);
  CHECK(acceptor.peer() == "one");
  CHECK(connector.peer() == "two");
}

TEST_CASE("a connector with another secret is rejected, and both sides get the reason") {
  PeerHandshake connector(identity("one", {"another"}), ConnectionPurpose::rpc, "");
  PeerHandshake acceptor(kTwo);
  const PeerHandshake::Step proof = deliver(deliver(connector.first_bytes(), acceptor, true).send, connector, true);
  const PeerHandshake::Step refused = deliver(proof.send, acceptor, false);
  CHECK_FALSE(refused.done);
  CHECK(refused.error.value().text == "the cluster secrets differ");
  CHECK(refused.error.value().kind == cluster::PeerError::Kind::secrets_differ);
  CHECK(deliver(refused.send, connector, false).error.value().text == "the cluster secrets differ (unverified)");
}

TEST_CASE("two nodes agree on the first secret of the connector that both have") {
  const auto agreed = [](ClusterSecrets of_connector, ClusterSecrets of_acceptor) {
    PeerHandshake connector(identity("one", std::move(of_connector)), ConnectionPurpose::lane, "two");
    PeerHandshake acceptor(identity("two", std::move(of_acceptor)));
    const PeerHandshake::Step proof = deliver(deliver(connector.first_bytes(), acceptor, true).send, connector, true);
    const PeerHandshake::Step last = deliver(deliver(proof.send, acceptor, false).send, connector, false);
    CHECK(connector.secret().reveal() == acceptor.secret().reveal());
    return last.done ? std::string(connector.secret().reveal()) : last.error.value().text;
  };
  CHECK(agreed({"old"}, {"new", "old"}) == "old");
  CHECK(agreed({"new", "old"}, {"old"}) == "old");
  CHECK(agreed({"new", "old"}, {"old", "new"}) == "new");
  CHECK(agreed({"old", "new"}, {"new"}) == "new");
  CHECK(agreed({"old", "other"}, {"new", "newer"}) == "the cluster secrets differ (unverified)");
}

TEST_CASE("a secret that is removed during a handshake does not complete it") {
  ClusterSecrets secrets{"new", "secret"};
  const Credentials changing{"changing", [&] { return secrets; }, /*wants_encryption=*/false};
  const auto fails = [&](const Credentials& connecting, const Credentials& accepting) {
    secrets = {"new", "secret"};
    PeerHandshake connector(connecting, ConnectionPurpose::rpc, "");
    PeerHandshake acceptor(accepting);
    const PeerHandshake::Step proof = deliver(deliver(connector.first_bytes(), acceptor, true).send, connector, true);
    secrets = {"new"};
    return !deliver(deliver(proof.send, acceptor, false).send, connector, false).done;
  };
  CHECK(fails(changing, kTwo));
  CHECK(fails(kOne, changing));
}

TEST_CASE("an acceptor without the secret cannot echo the connector's proof") {
  PeerHandshake connector(kOne, ConnectionPurpose::control, "two");
  PeerHandshake acceptor(identity("two", {"guessed"}));
  const PeerHandshake::Step proof = deliver(deliver(connector.first_bytes(), acceptor, true).send, connector, true);
  const PeerHandshake::Step step = deliver(proof.send, connector, false);
  CHECK_FALSE(step.done);
  CHECK(step.error.value().text == "the cluster secrets differ");
}

TEST_CASE("a peer with another version or protocol gets our preamble and the reason") {
  const std::string newer = std::string(cluster::kPeerMagic) + std::string("\x00\x08", 2);
  PeerHandshake::Step step = PeerHandshake(kTwo).on_preamble(newer);
  CHECK(step.error.value().text.starts_with("cluster protocol versions differ: this node uses 7, the peer uses 8"));
  CHECK(step.send == cluster::preamble() + frame(PeerFrame::rejection, step.error.value().text));
  step = PeerHandshake(kTwo).on_preamble("AMQP\0\0\x09\x01");
  CHECK(step.error.value().text == "this port is only for nodes of a Warren cluster");
  step = PeerHandshake(kTwo).on_preamble(std::string_view("\x16\3\1\2\0\1\0\1", 8));
  CHECK(step.error.value().text == "it requires TLS, which this node does not use (cluster.ssl_options)");
}

TEST_CASE("a connector rejects a node with another name than expected") {
  PeerHandshake connector(kOne, ConnectionPurpose::lane, "three");
  PeerHandshake acceptor(kTwo);
  CHECK(deliver(deliver(connector.first_bytes(), acceptor, true).send, connector, true).error.value().text ==
        "this address belongs to node two, not three (unverified)");
}

TEST_CASE("frames out of order and invalid hellos are rejected") {
  CHECK(PeerHandshake(kTwo).on_frame(PeerFrame::proof, std::string(32, 'x')).error.has_value());
  CHECK(PeerHandshake(kTwo).on_frame(PeerFrame::batch, "").error.has_value());
  CHECK(PeerHandshake(kTwo).on_frame(PeerFrame::hello, "garbage").error.has_value());
  PeerHandshake twice(kTwo);
  PeerHandshake connector(kOne, ConnectionPurpose::lane, "");
  const std::string opening = connector.first_bytes();
  (void)deliver(opening, twice, true);
  CHECK(deliver(opening, twice, true).error.has_value());
}

TEST_CASE("every handshake has a new nonce") {
  CHECK(PeerHandshake(kOne, ConnectionPurpose::lane, "").first_bytes() !=
        PeerHandshake(kOne, ConnectionPurpose::lane, "").first_bytes());
}

}  // namespace warren::handshake_test
