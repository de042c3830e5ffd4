// Runs a manage::AmqpTask over a connection from this process to one of its shards.
#pragma once

#include <boost/asio/io_context.hpp>
#include <functional>
#include <string>

#include "manage/core/amqp_task.hpp"

namespace warren::server {

class ShardThread;

// `user`: empty for an operator, who may do everything. Calls `done` once, on the context's thread, after 30 s at the
// latest. Requires: the thread runs until then.
void run_task(ShardThread& thread, boost::asio::io_context& context, manage::AmqpTask task, std::string user,
              std::string vhost, std::function<void(manage::AmqpTaskResult)> done);

}  // namespace warren::server
