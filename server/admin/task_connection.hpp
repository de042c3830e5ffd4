// Runs a manage::AmqpTask over a connection from this process to one of its shards.
#pragma once

#include <boost/asio/io_context.hpp>
#include <functional>
#include <string>

#include "manage/core/amqp_task.hpp"
#include "manage/core/request_user.hpp"

namespace warren::server {

class ShardThread;

// Runs the task with the user's permissions. Calls `done` once, on the context's thread, after 30 s at the latest.
// Requires: `thread` runs until then.
void run_task(ShardThread& thread, boost::asio::io_context& context, manage::AmqpTask task,
              const manage::RequestUser& user, std::string vhost, std::function<void(manage::AmqpTaskResult)> done);

}  // namespace warren::server
