// Recognises the data of RabbitMQ. A node in its place would look healthy, but have none of its queues and users.
#pragma once

#include <string>

#include "persist/io_error.hpp"

namespace warren::persist {

// Fails if the data directory of a RabbitMQ node is `directory`, or is in it or in its directory "mnesia". The error
// names that directory, and says what to do.
IoResult refuse_rabbitmq_data(const std::string& directory);

}  // namespace warren::persist
