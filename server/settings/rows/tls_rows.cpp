#include "server/settings/rows/rows.hpp"
#include "server/settings/settings.hpp"
#include "server/settings/values.hpp"

namespace warren::server::rows {
namespace {

TlsSettings& tls_of_amqp(Settings& settings) { return settings.amqp.tls; }
TlsSettings& tls_of_management(Settings& settings) { return settings.management.tls; }
TlsSettings& tls_of_prometheus(Settings& settings) { return settings.prometheus.tls; }
TlsSettings& tls_of_registry(Settings& settings) { return settings.registry_listeners.http.tls; }

bool add_item(const SettingValue& value, std::vector<std::string>& list) {
  if (value.first) list.clear();
  list.emplace_back(value.text);
  return is_not_empty(value);
}

constexpr std::string_view kInline = "Warren reads certificates and keys from files only";
constexpr std::string_view kOpenSsl = "OpenSSL's default is used";

template <TlsSettings& (*kOf)(Settings&)>
constexpr SettingRow kTlsRows[] = {
    {"certfile", "file", "server certificate (PEM), including any intermediate certificates",
     [](V v, S s) { return parse_text(v, kOf(s).certificate_file); }},
    {"keyfile", "file", "private key of the server certificate (PEM)",
     [](V v, S s) { return parse_text(v, kOf(s).key_file); }},
    {"password", "string", "password of the private key", [](V v, S s) { return parse_text(v, kOf(s).key_password); }},
    {"cacertfile", "file", "CA certificates (PEM) for verifying client certificates",
     [](V v, S s) { return parse_text(v, kOf(s).ca_file); }},
    {"verify", "verify_none or verify_peer",
     "verify_peer requests and verifies client certificates (default: verify_none)",
     [](V v, S s) {
       kOf(s).verify_peer = v.text == "verify_peer";
       return is_one_of(v, {"verify_peer", "verify_none"});
     }},
    {"fail_if_no_peer_cert", "true or false",
     "with verify_peer, rejects clients that present no certificate (default: false)",
     [](V v, S s) { return parse_flag(v, kOf(s).requires_peer_certificate); }},
    {"depth", "integer", "maximum number of intermediate certificates in a client's chain (default: 10)",
     [](V v, S s) { return parse_number(v, 0, 255, kOf(s).depth); }},
    {"versions.N", "tlsv1.2 or tlsv1.3", "allowed TLS version (default: both)",
     [](V v, S s) { return add_item(v, kOf(s).versions) && is_tls_version(v.text); }},
    {"ciphers.N", "OpenSSL name", "allowed cipher suite (default: OpenSSL's list)",
     [](V v, S s) { return add_item(v, kOf(s).ciphers); }},
    {"honor_cipher_order", "true or false", "prefers the server's cipher order to the client's (default: true)",
     [](V v, S s) { return parse_flag(v, kOf(s).honor_cipher_order); }},
    {"dhfile", "file", "Diffie-Hellman parameters (PEM)", [](V v, S s) { return parse_text(v, kOf(s).dh_file); }},
    {"session_tickets", "disabled or stateless",
     "stateless allows clients to resume TLS 1.3 sessions (default: disabled)",
     [](V v, S s) {
       kOf(s).sends_session_tickets = v.text == "stateless";
       return is_one_of(v, {"stateless", "disabled"});
     }},
    {"crl_check",
     "false or best_effort (Warren does not check certificate revocation lists)",
     {},
     parse_revocation_check},
    ignored("honor_ecc_order", kOpenSsl),
    ignored("client_renegotiation", "clients cannot renegotiate"),
    ignored("secure_renegotiate", "clients cannot renegotiate"),
    ignored("reuse_sessions", kOpenSsl),
    ignored("bypass_pem_cache", "Warren always detects renewed certificates"),
    ignored("log_level", "use log.connection.level instead"),
    ignored("log_alert", "use log.connection.level instead"),
    rejected("psk_identity", "Warren does not support TLS pre-shared keys"),
    rejected("cacerts.NAME", kInline),
    rejected("cert", kInline),
    rejected("dh", kInline),
    rejected("key.NAME", kInline),
};

constexpr SettingRow kLinkTlsRows[] = {
    {"cacertfile", "file",
     "CA certificates for shovels, federation links and migrations whose URI specifies none (default: the system's)",
     [](V v, S s) { return parse_text(v, s.link_tls.ca_file); }},
    {"certfile", "file",
     "client certificate for shovels, federation links and migrations created by an administrator (default: none)",
     [](V v, S s) { return parse_text(v, s.link_tls.certificate_file); }},
    {"keyfile", "file", "private key of the client certificate",
     [](V v, S s) { return parse_text(v, s.link_tls.key_file); }},
    {"password", "string", "password of the private key",
     [](V v, S s) { return parse_text(v, s.link_tls.key_password); }},
    {"verify", "verify_peer or verify_none",
     "whether the remote broker's certificate is verified (default: verify_peer)",
     [](V v, S s) {
       s.link_tls.verifies_peer = v.text == "verify_peer";
       return is_one_of(v, {"verify_peer", "verify_none"});
     }},
    {"depth", "integer", "maximum number of intermediate certificates in the remote broker's chain (default: 10)",
     [](V v, S s) { return parse_number<std::uint8_t>(v, 0, 255, s.link_tls.depth.emplace()); }},
    {"versions.N", "tlsv1.2 or tlsv1.3", "allowed TLS version (default: both)",
     [](V v, S s) { return add_item(v, s.link_tls.versions) && is_tls_version(v.text); }},
    ignored("fail_if_no_peer_cert", "a server always presents a certificate"),
    ignored("server_name_indication",
            "the certificate must match the host in the URI, unless the URI overrides that name"),
    ignored("customize_hostname_check.*", "wildcard certificates are always accepted"),
    ignored("secure_renegotiate", "shovels and federation links do not renegotiate"),
};

}  // namespace

bool is_tls_version(std::string_view text) {
  return text == "tlsv1.3" || text == "tlsv1.2" || text == "tlsv1.1" || text == "tlsv1" || text == "sslv3";
}

// With best_effort, RabbitMQ too accepts a certificate for which it has no list.
bool parse_revocation_check(const SettingValue& value, Settings& settings) {
  if (value.text == "best_effort")
    settings.notices.emplace_back(
        "crl_check = best_effort has no effect: Warren does not check certificate revocation lists");
  return value.text == "false" || value.text == "best_effort";
}

std::span<const SettingRow> link_tls() { return kLinkTlsRows; }
std::span<const SettingRow> amqp_tls() { return kTlsRows<tls_of_amqp>; }
std::span<const SettingRow> management_tls() { return kTlsRows<tls_of_management>; }
std::span<const SettingRow> prometheus_tls() { return kTlsRows<tls_of_prometheus>; }
std::span<const SettingRow> registry_tls() { return kTlsRows<tls_of_registry>; }

}  // namespace warren::server::rows
