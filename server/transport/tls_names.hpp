// Names in certificates and of TLS connections, as RabbitMQ prints them.
#pragma once

#include <openssl/types.h>

#include <chrono>
#include <string>

#include "broker/session/client_address.hpp"
#include "server/settings/listener_settings.hpp"

namespace warren::server {

// Returns the name in the order of RFC 4514, with upper-case types: "CN=client,O=company".
std::string distinguished_name(const X509_NAME* name);

// Returns the time at which the certificate expires.
std::chrono::sys_seconds expiry_time(const X509* certificate);

// Returns the user name from the certificate field that the settings select, or an empty string if the field is
// missing.
std::string certificate_user(const X509* certificate, const AmqpListenerSettings& settings);

// Describes a client's TLS connection after the handshake. The result includes the client's certificate if it sent one;
// such a certificate has been verified.
broker::session::ClientTls describe_client(const SSL* tls, const AmqpListenerSettings& settings);

}  // namespace warren::server
