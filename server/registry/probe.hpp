// Checks whether a persistent instance accepts a TCP connection.
#pragma once

#include <boost/asio/io_context.hpp>
#include <functional>

#include "registry/requests.hpp"

namespace warren::server {

// Tries to connect to the instance, and calls `done` with the result: once, within two seconds, on the context's
// thread.
void start_probe(boost::asio::io_context& context, const registry::Probe& wanted,
                 std::function<void(bool is_reachable)> done);

}  // namespace warren::server
