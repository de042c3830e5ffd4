#include "server/named_files.hpp"

#include <algorithm>
#include <stdexcept>
#include <tuple>

#include "server/auth/login_backends.hpp"
#include "server/definitions_files.hpp"
#include "server/transport/tls_context.hpp"

namespace warren::server {
namespace {

bool has_tls_listener(const std::vector<ListenerSettings>& listeners) {
  return std::ranges::any_of(listeners, &ListenerSettings::tls);
}

template <class Value>
std::string error_text_of(const Result<Value, std::string>& result) {
  return result ? std::string() : result.error();
}

// Section: the settings of AMQP's or HTTP's listeners.
template <class Section>
std::string check_listener_tls(const Section& section, const std::string& name) {
  return has_tls_listener(section.listeners) ? error_text_of(TlsContext::read(section.tls, name)) : "";
}

std::string check_cluster_tls(const TlsFiles& files) {
  return files.is_configured() ? error_text_of(TlsContext::read(files)) : "";
}

std::string check_backends(const Settings& settings) try {
  const LoginBackends not_started(settings);
  return {};
} catch (const std::runtime_error& error) { return error.what(); }

}  // namespace

std::string check_certificate_settings(const Settings& settings) {
  std::string error;
  const auto check = [&](const auto& section, const std::string& name) {
    if (error.empty() && has_tls_listener(section.listeners) && section.tls.certificate_file.empty())
      error = "TLS also requires " + name + ".certfile";
  };
  check(settings.amqp, "ssl_options");
  check(settings.management, "management.ssl");
  check(settings.prometheus, "prometheus.ssl");
  check(settings.registry_listeners.http, "registry.ssl");
  return error;
}

std::vector<std::string> check_named_files(const Settings& settings) {
  std::vector<std::string> errors{
      check_listener_tls(settings.amqp, "ssl_options"), check_listener_tls(settings.management, "management.ssl"),
      check_listener_tls(settings.prometheus, "prometheus.ssl"),
      check_listener_tls(settings.registry_listeners.http, "registry.ssl"), check_cluster_tls(settings.cluster.tls)};
  errors.push_back(check_backends(settings));
  if (!settings.definitions_file.empty()) errors.push_back(error_text_of(first_definitions(settings, 1)));
  std::erase(errors, "");
  return errors;
}

std::string check_changed_tls(const Settings& changed, const Settings& running) {
  const auto paths = [](const TlsFiles& files) { return std::tie(files.authorities, files.certificate, files.key); };
  std::string error;
  if (!has_tls_listener(running.amqp.listeners) || changed.amqp.tls != running.amqp.tls)
    error = check_listener_tls(changed.amqp, "ssl_options");
  if (error.empty() && paths(changed.cluster.tls) != paths(running.cluster.tls))
    error = check_cluster_tls(changed.cluster.tls);
  return error;
}

}  // namespace warren::server
