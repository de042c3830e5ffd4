#include <utility>

#include "server/settings/rows/rows.hpp"
#include "server/settings/settings.hpp"
#include "server/settings/values.hpp"

namespace warren::server::rows {
namespace {

bool add_amqp_listener(std::string_view text, bool tls, Settings& settings) {
  ListenerSettings listener{.tls = tls};
  if (!parse_listener(text, listener)) return false;
  settings.amqp.listeners.push_back(listener);
  return true;
}

bool parse_certificate_name(std::string_view text, AmqpListenerSettings::CertificateName& out) {
  using Name = AmqpListenerSettings::CertificateName;
  if (text == "distinguished_name") {
    out = Name::distinguished_name;
    return true;
  }
  if (text == "common_name") {
    out = Name::common_name;
    return true;
  }
  if (text == "subject_alternative_name" || text == "subject_alt_name") {
    out = Name::subject_alternative_name;
    return true;
  }
  return false;
}

bool parse_alternative_name(std::string_view text, AmqpListenerSettings::AlternativeName& out) {
  using Name = AmqpListenerSettings::AlternativeName;
  constexpr std::pair<std::string_view, Name> kNames[] = {{"dns", Name::dns},
                                                          {"ip", Name::ip},
                                                          {"email", Name::email},
                                                          {"uri", Name::uri},
                                                          {"other_name", Name::other_name}};
  for (const auto& [name, value] : kNames)
    if (text == name) {
      out = value;
      return true;
    }
  return false;
}

// An address, or a network such as "10.0.0.0/8".
bool add_proxy_network(const SettingValue& value, Settings& settings) {
  const std::size_t slash = value.text.find('/');
  std::string address;
  int bits = 0;
  settings.amqp.proxy_networks.emplace_back(value.text);
  return parse_address(value.text.substr(0, slash), address) &&
         (slash == std::string_view::npos || parse_number(value.text.substr(slash + 1), 0, 128, bits));
}

constexpr std::string_view kSocketDefaults = "Warren chooses the options of its sockets";

constexpr SettingRow kListenerRows[] = {
    {"listeners.tcp.NAME", "port or address:port", "where AMQP clients connect (default = 5672)",
     [](V v, S s) { return add_amqp_listener(v.text, false, s); }},
    {"listeners.tcp", "none", "no listener without TLS",
     [](V v, S s) {
       s.amqp_port = 0;
       return v.text == "none";
     }},
    {"listeners.ssl.NAME", "port or address:port", "where AMQP clients connect with TLS, usually 5671 (none)",
     [](V v, S s) { return add_amqp_listener(v.text, true, s); }},
    {"listeners.ssl", "none", {}, [](V v, S) { return v.text == "none"; }},
    {"proxy_protocol", "true or false", "clients connect through a proxy that sends a PROXY header (false)",
     [](V v, S s) { return parse_flag(v.text, s.amqp.proxy_protocol); }},
    {"proxy_protocol.networks.N", "network or address", "where these proxies are (anywhere)", add_proxy_network},
    {"ssl_cert_login_from", "distinguished_name, common_name or subject_alternative_name",
     "the user name in a client's certificate, for EXTERNAL (distinguished_name)",
     [](V v, S s) { return parse_certificate_name(v.text, s.amqp.user_from); }},
    {"ssl_cert_login_san_type", "dns, ip, email, uri or other_name",
     "type of the alternative name that names the user (dns)",
     [](V v, S s) { return parse_alternative_name(v.text, s.amqp.alternative_name); }},
    {"ssl_cert_login_san_index", "integer", "its place among the names of this type (0)",
     [](V v, S s) { return parse_number<std::size_t>(v.text, 0, 1000, s.amqp.alternative_name_index); }},
    {"tcp_listen_options.keepalive", "true or false",
     "the kernel probes silent clients, and disconnects those whose host is gone (true)",
     [](V v, S s) { return parse_flag(v.text, s.amqp.has_keepalive); }},
    {"tcp_listen_options.send_timeout", "milliseconds",
     "before a client that reads nothing is disconnected (30000), 0 for never",
     [](V v, S s) { return parse_number<std::int64_t>(v.text, 0, kForever_ms, s.session.send_timeout_ms); }},
    ignored("tcp_listen_options", kSocketDefaults),
    ignored("tcp_listen_options.backlog", "the queue of new connections has the system's largest size"),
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
    ignored("ssl_handshake_timeout", "a TLS handshake may take 10 seconds"),
    ignored("reverse_dns_lookups", "clients are listed with their addresses"),
    ignored("socket_writer.gc_threshold", "Warren does not run on Erlang"),
    ignored("ssl_options", "TLS is used only by listeners.ssl"),
    ignored("ssl_allow_poodle_attack", "the versions of TLS that it concerns are disabled"),
};

}  // namespace

std::span<const SettingRow> listeners() { return kListenerRows; }

}  // namespace warren::server::rows
