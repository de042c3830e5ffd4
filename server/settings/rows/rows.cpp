#include "server/settings/rows/rows.hpp"

namespace warren::server {

std::vector<SettingGroup> setting_groups() {
  return {{"", rows::listeners()},
          {"ssl_options.", rows::amqp_tls()},
          {"", rows::accounts()},
          {"", rows::login_chain()},
          {"auth_oauth2.", rows::oauth()},
          {"auth_oauth2.https.", rows::oauth_tls(), false},
          {"management.", rows::sign_on()},
          {"auth_http.", rows::http_service()},
          {"auth_http.ssl_options.", rows::http_service_tls(), false},
          {"auth_ldap.", rows::ldap()},
          {"auth_ldap.ssl_options.", rows::ldap_tls()},
          {"", rows::admin_rules()},
          {"", rows::sessions()},
          {"", rows::clustering()},
          {"", rows::resources()},
          {"management.", rows::management_listeners()},
          {"management.ssl.", rows::management_tls(), false},
          {"management.listener.ssl_opts.", rows::management_tls(), false},
          {"prometheus.", rows::prometheus_listeners()},
          {"prometheus.ssl.", rows::prometheus_tls(), false},
          {"", rows::http_common()},
          {"registry.", rows::registry_common()},
          {"registry.ssl.", rows::registry_tls(), false},
          {"amqp_client.ssl_options.", rows::link_tls()},
          {"log.", rows::logs()},
          {"", rows::unused()}};
}

}  // namespace warren::server
