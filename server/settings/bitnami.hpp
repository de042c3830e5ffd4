// Decides whether a node replaces Bitnami's RabbitMQ image.
//
// That image creates its administrator from RABBITMQ_USERNAME and RABBITMQ_PASSWORD. RabbitMQ's image ignores these
// variables, and start scripts written for it use the same names for an application's unprivileged user. So the names
// alone must never create an administrator.
#pragma once

#include "server/settings/source.hpp"

namespace warren::server {

// Returns true if the directory /bitnami exists, or a variable is set that is specific to Bitnami's image.
bool replaces_bitnami_image(const SettingsSource& source);

}  // namespace warren::server
