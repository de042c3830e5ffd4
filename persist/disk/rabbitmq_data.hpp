// Detects RabbitMQ's data directories. A Warren node started on one would look healthy, but have none of RabbitMQ's
// queues and users.
#pragma once

#include <string>

#include "persist/io_error.hpp"

namespace warren::persist {

// Fails if `directory` is a RabbitMQ node's data directory, or contains one directly or under "mnesia". The error names
// RabbitMQ's directory, and says what to do.
IoResult refuse_rabbitmq_data(const std::string& directory);

}  // namespace warren::persist
