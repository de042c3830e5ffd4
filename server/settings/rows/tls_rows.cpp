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
  return !value.text.empty();
}

constexpr std::string_view kInline = "Warren reads certificates and keys from files only";
constexpr std::string_view kOpenSsl = "OpenSSL's default is used";

template <TlsSettings& (*kOf)(Settings&)>
constexpr SettingRow kTlsRows[] = {
    {"certfile", "file", "certificate in PEM, with intermediate certificates",
     [](V v, S s) { return parse_text(v.text, kOf(s).certificate_file); }},
    {"keyfile", "file", "key of the certificate in PEM", [](V v, S s) { return parse_text(v.text, kOf(s).key_file); }},
    {"password", "string", "password of the key", [](V v, S s) { return parse_text(v.text, kOf(s).key_password); }},
    {"cacertfile", "file", "CA certificates in PEM, for certificates of clients",
     [](V v, S s) { return parse_text(v.text, kOf(s).ca_file); }},
    {"verify", "verify_none or verify_peer", "verify_peer: asks clients for a certificate (verify_none)",
     [](V v, S s) {
       kOf(s).verify_peer = v.text == "verify_peer";
       return v.text == "verify_peer" || v.text == "verify_none";
     }},
    {"fail_if_no_peer_cert", "true or false", "with verify_peer: rejects clients without a certificate (false)",
     [](V v, S s) { return parse_flag(v.text, kOf(s).requires_peer_certificate); }},
    {"depth", "integer", "most intermediate authorities in the chain of a client's certificate (10)",
     [](V v, S s) { return parse_number(v.text, 0, 255, kOf(s).depth); }},
    {"versions.N", "tlsv1.2 or tlsv1.3", "allowed version (both)",
     [](V v, S s) { return add_item(v, kOf(s).versions) && is_tls_version(v.text); }},
    {"ciphers.N", "OpenSSL name", "allowed cipher (OpenSSL's default)",
     [](V v, S s) { return add_item(v, kOf(s).ciphers); }},
    {"honor_cipher_order", "true or false", "prefers the first cipher of the list, not the client's (true)",
     [](V v, S s) { return parse_flag(v.text, kOf(s).honor_cipher_order); }},
    {"dhfile", "file", "Diffie-Hellman parameters in PEM", [](V v, S s) { return parse_text(v.text, kOf(s).dh_file); }},
    {"session_tickets", "disabled or stateless", "stateless: clients can resume sessions of TLS 1.3 (disabled)",
     [](V v, S s) {
       kOf(s).sends_session_tickets = v.text == "stateless";
       return v.text == "stateless" || v.text == "disabled";
     }},
    {"crl_check", "false or best_effort: Warren reads no revocation lists", {}, parse_revocation_check},
    ignored("honor_ecc_order", kOpenSsl),
    ignored("client_renegotiation", "clients cannot renegotiate"),
    ignored("secure_renegotiate", "clients cannot renegotiate"),
    ignored("reuse_sessions", kOpenSsl),
    ignored("bypass_pem_cache", "renewed certificates are always noticed"),
    ignored("log_level", "log.connection.level applies"),
    ignored("log_alert", "log.connection.level applies"),
    rejected("psk_identity", "Warren has no pre-shared keys for TLS"),
    rejected("cacerts.NAME", kInline),
    rejected("cert", kInline),
    rejected("dh", kInline),
    rejected("key.NAME", kInline),
};

constexpr SettingRow kLinkTlsRows[] = {
    {"cacertfile", "file", "CA certificates for shovels, federation and migrations whose URI names none (the system's)",
     [](V v, S s) { return parse_text(v.text, s.link_tls.ca_file); }},
    {"certfile", "file", "their certificate, unless their author is no administrator (none)",
     [](V v, S s) { return parse_text(v.text, s.link_tls.certificate_file); }},
    {"keyfile", "file", "its key", [](V v, S s) { return parse_text(v.text, s.link_tls.key_file); }},
    {"password", "string", "password of the key", [](V v, S s) { return parse_text(v.text, s.link_tls.key_password); }},
    {"verify", "verify_peer or verify_none", "whether they check the other broker's certificate (verify_peer)",
     [](V v, S s) {
       s.link_tls.verifies_peer = v.text == "verify_peer";
       return v.text == "verify_peer" || v.text == "verify_none";
     }},
    {"depth", "integer", "most intermediate authorities in its chain (10)",
     [](V v, S s) { return parse_number<std::uint8_t>(v.text, 0, 255, s.link_tls.depth.emplace()); }},
    {"versions.N", "tlsv1.2 or tlsv1.3", "allowed version (both)",
     [](V v, S s) { return add_item(v, s.link_tls.versions) && is_tls_version(v.text); }},
    ignored("fail_if_no_peer_cert", "a server always has a certificate"),
    ignored("server_name_indication", "the certificate must have the host of the URI, unless the URI says otherwise"),
    ignored("customize_hostname_check.*", "wildcards in certificates always count"),
    ignored("secure_renegotiate", "links do not renegotiate"),
};

}  // namespace

bool is_tls_version(std::string_view text) {
  return text == "tlsv1.3" || text == "tlsv1.2" || text == "tlsv1.1" || text == "tlsv1" || text == "sslv3";
}

// With best_effort, RabbitMQ too accepts a certificate for which it has no list.
bool parse_revocation_check(const SettingValue& value, Settings& settings) {
  if (value.text == "best_effort")
    settings.notices.emplace_back("crl_check = best_effort has no effect: Warren reads no revocation lists");
  return value.text == "false" || value.text == "best_effort";
}

std::span<const SettingRow> link_tls() { return kLinkTlsRows; }
std::span<const SettingRow> amqp_tls() { return kTlsRows<tls_of_amqp>; }
std::span<const SettingRow> management_tls() { return kTlsRows<tls_of_management>; }
std::span<const SettingRow> prometheus_tls() { return kTlsRows<tls_of_prometheus>; }
std::span<const SettingRow> registry_tls() { return kTlsRows<tls_of_registry>; }

}  // namespace warren::server::rows
