// Maps the parameters of Erlang applications to their names in rabbitmq.conf.
#pragma once

#include <string>
#include <string_view>

namespace warren::server::erlang {

// Returns the rabbitmq.conf name of an Erlang application parameter. `path` consists of the application and the keys of
// nested lists, such as "rabbit.ssl_options.depth". Returns an empty string if Warren has no settings for that
// application. Otherwise the result may still be an unknown setting.
std::string setting_name_of(std::string_view path);

}  // namespace warren::server::erlang
