// The SASL mechanisms with which AMQP clients send their credentials.
#pragma once

#include <string>
#include <string_view>

#include "base/result.hpp"
#include "broker/access/login.hpp"
#include "broker/session/session_state.hpp"

namespace warren::broker::session {

// A mechanism with a challenge, to test clients. Off unless the operator enables it.
inline constexpr std::string_view kChallengeMechanism = "RABBIT-CR-DEMO";
inline constexpr std::string_view kChallenge = "Please tell me your password";

// The mechanism in which the client's certificate names the user, so that no password is needed.
inline constexpr std::string_view kCertificateMechanism = "EXTERNAL";

// Whether this client may choose the mechanism.
bool is_mechanism_offered(const SessionSettings& settings, std::string_view mechanism, const ClientAddress& client);

// The client's credentials, or an error that tells the operator why they could not be read.
using ReadCredentials = Result<access::Credentials, std::string>;

// Reads the response in connection.start-ok. With kChallengeMechanism the response is only the user name, and
// add_challenge_response() must follow. With kCertificateMechanism the name is empty if the certificate contains none.
ReadCredentials read_credentials(std::string_view mechanism, std::string_view response, const ClientAddress& client,
                                 const SessionSettings& settings);
// Reads the response in connection.secure-ok.
ReadCredentials add_challenge_response(access::Credentials credentials, std::string_view response);

}  // namespace warren::broker::session
