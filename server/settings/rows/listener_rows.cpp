#include <utility>

#include "server/settings/rows/rows.hpp"
#include "server/settings/settings.hpp"
#include "server/settings/values.hpp"

namespace warren::server::rows {
namespace {

bool add_amqp_listener(const ValueText& value, bool tls, Settings& settings) {
  ListenerSettings listener{.tls = tls};
  if (!parse_listener(value, listener)) return false;
  settings.amqp.listeners.push_back(listener);
  return true;
}

bool parse_certificate_name(const ValueText& value, AmqpListenerSettings::CertificateName& out) {
  using Name = AmqpListenerSettings::CertificateName;
  constexpr std::pair<std::string_view, Name> kNames[] = {{"distinguished_name", Name::distinguished_name},
                                                          {"common_name", Name::common_name},
                                                          {"subject_alternative_name", Name::subject_alternative_name},
                                                          {"subject_alt_name", Name::subject_alternative_name}};
  return parse_choice(value, kNames, out);
}

bool parse_alternative_name(const ValueText& value, AmqpListenerSettings::AlternativeName& out) {
  using Name = AmqpListenerSettings::AlternativeName;
  constexpr std::pair<std::string_view, Name> kNames[] = {{"dns", Name::dns},
                                                          {"ip", Name::ip},
                                                          {"email", Name::email},
                                                          {"uri", Name::uri},
                                                          {"other_name", Name::other_name}};
  return parse_choice(value, kNames, out);
}

// An address, or a network such as "10.0.0.0/8".
bool add_proxy_network(const SettingValue& value, Settings& settings) {
  const std::size_t slash = value.text.find('/');
  std::string address;
  int bits = 0;
  settings.amqp.proxy_networks.emplace_back(value.text);
  const bool is_valid = parse_address(value.text.substr(0, slash), address) &&
                        (slash == std::string_view::npos || parse_number(value.text.substr(slash + 1), 0, 128, bits));
  return is_valid || value.reject("an IP address, or a network such as 10.0.0.0/8");
}

constexpr std::string_view kSocketDefaults = "Warren sets its socket options automatically";

constexpr SettingRow kListenerRows[] = {
    {"listeners.tcp.NAME", "port or address:port", "listener for AMQP clients (default: listeners.tcp.default = 5672)",
     [](V v, S s) { return add_amqp_listener(v, false, s); }},
    {"listeners.tcp", "none", "disables AMQP listeners without TLS",
     [](V v, S s) {
       s.amqp_port = 0;
       return v.text == "none";
     }},
    {"listeners.ssl.NAME", "port or address:port",
     "TLS listener for AMQP clients, usually on port 5671 (default: none)",
     [](V v, S s) { return add_amqp_listener(v, true, s); }},
    {"listeners.ssl", "none", {}, [](V v, S) { return v.text == "none"; }},
    {"proxy_protocol", "true or false",
     "requires clients to connect through a proxy that sends a PROXY protocol header (default: false)",
     [](V v, S s) { return parse_flag(v, s.amqp.proxy_protocol); }},
    {"proxy_protocol.networks.N", "IP address or network",
     "network from which PROXY protocol headers are trusted (default: any)", add_proxy_network},
    {"ssl_cert_login_from", "distinguished_name, common_name or subject_alternative_name",
     "field of the client certificate that supplies the username for EXTERNAL authentication (default: "
     "distinguished_name)",
     [](V v, S s) { return parse_certificate_name(v, s.amqp.user_from); }},
    {"ssl_cert_login_san_type", "dns, ip, email, uri or other_name",
     "type of the subject alternative name that supplies the username (default: dns)",
     [](V v, S s) { return parse_alternative_name(v, s.amqp.alternative_name); }},
    {"ssl_cert_login_san_index", "integer",
     "which subject alternative name of that type to use, counting from 0 (default: 0)",
     [](V v, S s) { return parse_number<std::size_t>(v, 0, 1000, s.amqp.alternative_name_index); }},
    {"tcp_listen_options.keepalive", "true or false",
     "enables TCP keepalive, which disconnects idle clients whose host has disappeared (default: true)",
     [](V v, S s) { return parse_flag(v, s.amqp.has_keepalive); }},
    {"tcp_listen_options.send_timeout", "milliseconds",
     "time after which a client that has stopped reading is disconnected; 0 means never (default: 30000)",
     [](V v, S s) { return parse_milliseconds<std::int64_t>(v, 0, kForever_ms, s.session.send_timeout_ms); }},
    ignored("tcp_listen_options", kSocketDefaults),
    ignored("tcp_listen_options.backlog", "Warren always uses the largest listen backlog that the system allows"),
    ignored("tcp_listen_options.nodelay", kSocketDefaults),
    ignored("tcp_listen_options.sndbuf", kSocketDefaults),
    ignored("tcp_listen_options.recbuf", kSocketDefaults),
    ignored("tcp_listen_options.buffer", kSocketDefaults),
    ignored("tcp_listen_options.delay_send", kSocketDefaults),
    ignored("tcp_listen_options.dontroute", kSocketDefaults),
    ignored("tcp_listen_options.exit_on_close", kSocketDefaults),
    ignored("tcp_listen_options.fd", kSocketDefaults),
    ignored("tcp_listen_options.high_msgq_watermark", kSocketDefaults),
    ignored("tcp_listen_options.high_watermark", kSocketDefaults),
    ignored("tcp_listen_options.low_msgq_watermark", kSocketDefaults),
    ignored("tcp_listen_options.low_watermark", kSocketDefaults),
    ignored("tcp_listen_options.port", kSocketDefaults),
    ignored("tcp_listen_options.priority", kSocketDefaults),
    ignored("tcp_listen_options.send_timeout_close", kSocketDefaults),
    ignored("tcp_listen_options.tos", kSocketDefaults),
    ignored("tcp_listen_options.linger.on", kSocketDefaults),
    ignored("tcp_listen_options.linger.timeout", kSocketDefaults),
    ignored("num_acceptors.tcp", "one thread accepts all connections"),
    ignored("num_acceptors.ssl", "one thread accepts all connections"),
    ignored("ssl_handshake_timeout", "the TLS handshake timeout is fixed at 10 seconds"),
    ignored("reverse_dns_lookups", "clients are always listed by IP address"),
    ignored("socket_writer.gc_threshold", "Warren does not run on Erlang"),
    ignored("ssl_options", "TLS is used only by listeners.ssl"),
    ignored("ssl_allow_poodle_attack", "the affected TLS versions are always disabled"),
};

}  // namespace

std::span<const SettingRow> listeners() { return kListenerRows; }

}  // namespace warren::server::rows
