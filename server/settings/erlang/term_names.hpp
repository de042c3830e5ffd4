// The names that the parameters of Erlang applications have in rabbitmq.conf.
#pragma once

#include <string>
#include <string_view>

namespace warren::server::erlang {

// `path`: the application and the keys of nested lists, "rabbit.ssl_options.depth". Returns an empty text if Warren has
// no setting of that application. Otherwise the name need not be that of a setting.
std::string setting_name_of(std::string_view path);

}  // namespace warren::server::erlang
