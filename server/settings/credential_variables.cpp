#include "server/settings/credential_variables.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <span>
#include <utility>
#include <vector>

#include "manage/secret/cookie.hpp"
#include "manage/secret/secret.hpp"
#include "server/settings/bitnami.hpp"
#include "server/settings/settings.hpp"
#include "server/settings/values.hpp"

namespace warren::server {
namespace {

using Names = std::span<const std::string_view>;

constexpr std::string_view kUserVariables[] = {"DEFAULT_USER"};
constexpr std::string_view kPasswordVariables[] = {"DEFAULT_PASS"};
// A frequent misspelling. Unlike the names below, it can only refer to the first user.
constexpr std::string_view kMisspelledPasswordVariables[] = {"DEFAULT_PASSWORD"};
// The names in Bitnami's image, and their variants. They apply only if the node replaces that image.
constexpr std::string_view kBitnamiUserVariables[] = {"USERNAME", "USER"};
constexpr std::string_view kBitnamiPasswordVariables[] = {"PASSWORD", "PASS", "DEFAULT_PASSWORD"};

// The first of these variables that is set, but "guest" only if no later one is; empty: none is.
Result<Secret, std::string> first_of(Names names, Environment& environment) {
  Secret usual;
  for (const std::string_view name : names) {
    Result<Secret, std::string> found = environment.secret(name);
    if (!found || (!found->empty() && found->reveal() != "guest")) return found;
    if (!found->empty()) usual = *found;
  }
  return usual;
}

bool has_usual_password(const broker::FirstUser& user) { return user.password == broker::FirstUser().password; }

std::string erlang_arguments(Environment& environment) {
  std::string arguments;
  for (const std::string_view name : manage::kErlangArgumentVariables) arguments += ' ' + environment.value(name);
  return arguments;
}

std::string apply_official_user(Environment& environment, broker::FirstUser& user) {
  const Result<Secret, std::string> name = first_of(kUserVariables, environment);
  const Result<Secret, std::string> password = first_of(kPasswordVariables, environment);
  if (!name || !password) return name ? password.error() : name.error();
  if (!name->empty()) user.name = name->reveal();
  if (!password->empty()) user.password = *password;
  return {};
}

// Applications often share their variables with the broker, and these names then describe some other user. So they
// count only if the first user would otherwise have the password guest.
std::string apply_bitnami_user(Environment& environment, broker::FirstUser& user) {
  if (!has_usual_password(user)) return {};
  const Result<Secret, std::string> password = first_of(kBitnamiPasswordVariables, environment);
  if (!password) return password.error();
  if (password->empty()) return {};
  const Result<Secret, std::string> name = first_of(kBitnamiUserVariables, environment);
  if (!name) return name.error();
  user.password = *password;
  if (!name->empty())
    user.name = name->reveal();
  else if (user.name == broker::FirstUser().name && !has_usual_password(user))
    user.name = "user";  // the default of Bitnami's image
  // A script that has RABBITMQ_USER adds its vhost by itself, and expects the default one too.
  if (user.vhost == broker::FirstUser().vhost && !has_usual_password(user) && environment.value("USER").empty())
    if (std::string vhost = environment.value("VHOST"); !vhost.empty()) user.vhost = std::move(vhost);
  return {};
}

std::string apply_misspelled_password(Environment& environment, broker::FirstUser& user) {
  if (!has_usual_password(user)) return {};
  const Result<Secret, std::string> password = first_of(kMisspelledPasswordVariables, environment);
  if (!password) return password.error();
  if (!password->empty()) user.password = *password;
  return {};
}

// Returns the full names of those variables, and of their _FILE forms, that are set but that nothing has read.
std::vector<std::string> unread_variables(Names names, Environment& environment) {
  std::vector<std::string> unread;
  for (const std::string_view name : names) {
    for (const std::string& form : {std::string(name), fmt::format("{}_FILE", name)})
      if (!environment.is_used(form) && !environment.value(form).empty()) unread.push_back("RABBITMQ_" + form);
  }
  return unread;
}

// An operator who comes from Bitnami's image believes that these variables protect the node. If the node is protected
// in another way, the usual notice about unused variables is enough.
void warn_of_ignored_user(Environment& environment, Settings& settings) {
  if (!has_usual_password(settings.first_user) || !settings.definitions_file.empty()) return;
  std::vector<std::string> ignored = unread_variables(kBitnamiUserVariables, environment);
  for (std::string& name : unread_variables(kBitnamiPasswordVariables, environment)) ignored.push_back(std::move(name));
  if (ignored.empty()) return;
  settings.notices.push_back(fmt::format(
      "ignoring {}, as RabbitMQ's image does. A new node creates the administrator '{}' with the default password, "
      "unless you set RABBITMQ_DEFAULT_USER and RABBITMQ_DEFAULT_PASS. An existing node keeps its users: check them "
      "with 'rabbitmqctl list_users', because Warren 0.5.0 created an administrator from the ignored variables",
      fmt::join(ignored, ", "), settings.first_user.name));
}

std::string apply_first_user(Environment& environment, Settings& settings) {
  broker::FirstUser& user = settings.first_user;
  if (std::string error = apply_official_user(environment, user); !error.empty()) return error;
  if (replaces_bitnami_image(environment.source())) return apply_bitnami_user(environment, user);
  if (std::string error = apply_misspelled_password(environment, user); !error.empty()) return error;
  warn_of_ignored_user(environment, settings);
  return {};
}

// Whether the operator has chosen a password other than guest, whether or not the node uses it.
bool has_password_variable(Environment& environment) {
  const auto text_of = [&environment](const std::string& name) {
    const char* value = environment.source().environment(name.c_str());
    return std::string_view(value == nullptr ? "" : value);
  };
  const auto is_set = [&text_of](std::string_view name) {
    const std::string_view password = text_of(fmt::format("RABBITMQ_{}", name));
    return (!password.empty() && password != "guest") || !text_of(fmt::format("RABBITMQ_{}_FILE", name)).empty();
  };
  return std::ranges::any_of(kPasswordVariables, is_set) || std::ranges::any_of(kBitnamiPasswordVariables, is_set);
}

// The image lets guest log in from other hosts, as RabbitMQ's does. But a published port must not be open to everybody.
void limit_guest_reach(Environment& environment, Settings& settings) {
  if (!runs_in_image(settings)) return;
  const bool has_password = has_password_variable(environment) || !has_usual_password(settings.first_user);
  settings.session.logins.guest_reach =
      has_password ? access::GuestReach::loopback : access::GuestReach::private_networks;
}

std::string apply_cookie(Environment& environment, ClusterSettings& cluster) {
  Result<Secret, std::string> cookie = first_of(manage::kCookieVariables, environment);
  if (!cookie) return cookie.error();
  if (cookie->empty()) *cookie = manage::erlang_argument(erlang_arguments(environment), "-setcookie");
  if (cookie->empty()) return {};
  Result<manage::ClusterSecrets, std::string> secrets = manage::parse_secrets("the Erlang cookie", cookie->reveal());
  if (!secrets) return secrets.error();
  cluster.given_secrets = *std::move(secrets);
  return {};
}

// `prefix`: of the variables. `instead`: that of the settings.
std::string check_tls_variables(std::string_view prefix, std::string_view instead, Environment& environment) {
  for (const std::string_view key : {"CACERTFILE", "CERTFILE", "KEYFILE", "VERIFY", "FAIL_IF_NO_PEER_CERT"}) {
    const std::string name = fmt::format("{}{}", prefix, key);
    if (environment.is_used(name)) continue;
    const std::string value = environment.value(name);
    if (key.ends_with("FILE") ? !value.empty() : value == "verify_peer" || is_yes(value))
      return fmt::format("RABBITMQ_{} cannot be applied: set {}.* in the configuration file, and remove the variable",
                         name, instead);
  }
  return {};
}

}  // namespace

std::string apply_credentials(Environment& environment, Settings& settings) {
  if (std::string error = apply_first_user(environment, settings); !error.empty()) return error;
  limit_guest_reach(environment, settings);
  return apply_cookie(environment, settings.cluster);
}

std::string check_protection(Environment& environment, const Settings& settings) {
  if (std::string error = check_tls_variables("SSL_", "ssl_options", environment); !error.empty()) return error;
  if (std::string error = check_tls_variables("MANAGEMENT_SSL_", "management.ssl", environment); !error.empty())
    return error;
  if (is_yes(environment.value("ENABLE_LDAP")) && settings.logins.ldap.servers.empty())
    return "RABBITMQ_ENABLE_LDAP cannot be applied: set auth_backends and auth_ldap.* in the configuration file";
  if (is_yes(environment.value("SECURE_PASSWORD")) && settings.definitions_file.empty() &&
      has_usual_password(settings.first_user))
    return "RABBITMQ_SECURE_PASSWORD cannot be applied: there is no password; set RABBITMQ_PASSWORD";
  const std::string arguments = erlang_arguments(environment);
  const bool wants_tls = manage::erlang_argument(arguments, "-proto_dist").ends_with("_tls") ||
                         arguments.find("-ssl_dist_opt") != std::string::npos;
  if (wants_tls && !settings.cluster.tls.is_configured())
    return "the Erlang arguments enable TLS between nodes, which in Warren requires cluster.ssl_options";
  return {};
}

}  // namespace warren::server
