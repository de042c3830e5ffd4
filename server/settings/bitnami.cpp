#include "server/settings/bitnami.hpp"

#include <algorithm>
#include <string_view>

namespace warren::server {
namespace {

// Warren's image does not contain this directory, so it exists only if a volume is mounted there.
constexpr const char* kVolume = "/bitnami";

// Do not add a name that RabbitMQ's image has ever read (ERLANG_COOKIE, VM_MEMORY_HIGH_WATERMARK, SSL_*), or one that
// start scripts and applications commonly choose (USER, PASSWORD, VHOST, PLUGINS, LOAD_DEFINITIONS).
constexpr const char* kSpecificVariables[] = {
    "BITNAMI_DEBUG",
    "RABBITMQ_CLUSTER_NODE_NAME",
    "RABBITMQ_DISK_FREE_ABSOLUTE_LIMIT",
    "RABBITMQ_DISK_FREE_RELATIVE_LIMIT",
    "RABBITMQ_ENABLE_LDAP",
    "RABBITMQ_ERL_COOKIE",
    "RABBITMQ_ERL_COOKIE_FILE",
    "RABBITMQ_MANAGEMENT_ALLOW_WEB_ACCESS",
    "RABBITMQ_MANAGEMENT_BIND_IP",
    "RABBITMQ_MANAGEMENT_PORT_NUMBER",
    "RABBITMQ_MANAGEMENT_SSL_PORT_NUMBER",
    "RABBITMQ_NODE_NAME",
    "RABBITMQ_NODE_PORT_NUMBER",
    "RABBITMQ_NODE_SSL_PORT_NUMBER",
    "RABBITMQ_SECURE_PASSWORD",
    "RABBITMQ_ULIMIT_NOFILES",
};

// Other scripts set RABBITMQ_NODE_TYPE too, but to "disc" or "ram".
bool is_bitnami_node_type(std::string_view type) {
  return type == "stats" || type == "queue-disc" || type == "queue-ram";
}

}  // namespace

bool replaces_bitnami_image(const SettingsSource& source) {
  const auto value_of = [&source](const char* name) {
    const char* const value = source.environment(name);
    return std::string_view(value == nullptr ? "" : value);
  };
  const auto is_set = [&value_of](const char* name) { return !value_of(name).empty(); };
  return std::ranges::any_of(kSpecificVariables, is_set) || is_bitnami_node_type(value_of("RABBITMQ_NODE_TYPE")) ||
         source.has_file(kVolume);
}

}  // namespace warren::server
