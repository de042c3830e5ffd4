// Authentication of clients (docs/reference/conformance.md, 8.1).
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/secret.hpp"
#include "broker/catalog/catalog.hpp"
#include "broker/session/session_state.hpp"

namespace warren::broker::session {

// A mechanism with a challenge, to test clients. Off unless the operator enables it.
inline constexpr std::string_view kChallengeMechanism = "RABBIT-CR-DEMO";
inline constexpr std::string_view kChallenge = "Please tell me your password";

// The client's certificate names the user. No password is needed.
inline constexpr std::string_view kCertificateMechanism = "EXTERNAL";

// Whether the operator has enabled the mechanism.
bool is_mechanism_enabled(const SessionSettings& settings, std::string_view mechanism);
// Whether this client may choose the mechanism.
bool is_mechanism_offered(const SessionSettings& settings, std::string_view mechanism, const ClientAddress& client);

enum class AuthenticationResult : std::uint8_t {
  accepted,
  refused,    // wrong user or password, or the user may connect only from localhost
  malformed,  // unknown mechanism, or a response that cannot be decoded
  undecided,  // the user has a slow hash, which the driver must check
};

struct Authentication {
  AuthenticationResult result = AuthenticationResult::malformed;
  std::string user;
  std::string failure_reason;  // reason of a failure, for the operator
  bool wrong_address = false;  // the password is right, but the user may connect only from localhost
  std::string slow_hash = {};  // with `password`, while the result is undecided
  Secret password = {};
};

// Completes an undecided login. `matches`: the password belongs to its hash; none: the driver was too busy to check.
Authentication decide_login(const Authentication& login, std::optional<bool> matches, std::string_view mechanism,
                            bool loopback, const SessionSettings& settings);

// For mechanisms with a password. Requires: `loopback` is true if the client's address is a loopback address.
Authentication authenticate(std::string_view mechanism, std::string_view response, bool loopback,
                            const Catalog& catalog, const SessionSettings& settings);

// For clients without mechanisms, such as those of HTTP: does not depend on which ones AMQP clients may choose.
Authentication authenticate_password(const std::string& user, std::string_view password, bool loopback,
                                     const Catalog& catalog, const SessionSettings& settings);

// Requires: kCertificateMechanism is offered to the client.
Authentication authenticate_certificate(const ClientAddress& client, const Catalog& catalog,
                                        const SessionSettings& settings);

Authentication check_challenge_response(std::string_view user, std::string_view response, bool loopback,
                                        const Catalog& catalog, const SessionSettings& settings);

}  // namespace warren::broker::session
