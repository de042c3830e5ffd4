// Reads the cluster secret from the Erlang cookie variables that RabbitMQ's start scripts and images use.
#pragma once

#include <string>
#include <string_view>

namespace warren::manage {

// The environment variables that hold the Erlang cookie, without the prefix RABBITMQ_. Bitnami's image uses ERL_COOKIE.
inline constexpr std::string_view kCookieVariables[] = {"ERLANG_COOKIE", "ERL_COOKIE"};
// The variables with arguments for the Erlang runtime of a node.
inline constexpr std::string_view kErlangArgumentVariables[] = {"SERVER_ERL_ARGS", "SERVER_ADDITIONAL_ERL_ARGS",
                                                                "SERVER_START_ARGS"};

// Returns the unquoted word after the first `flag` in Erlang runtime arguments, or an empty string if there is none.
std::string erlang_argument(std::string_view arguments, std::string_view flag);

}  // namespace warren::manage
