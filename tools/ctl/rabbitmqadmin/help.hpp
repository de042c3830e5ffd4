// The help of rabbitmqadmin, made from the rows of its options and commands. It is also the manual page.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace warren::ctl::rabbitmqadmin {

// Returns the help on "subcommands" or "config", or all of it for an empty topic. Returns nullopt for an unknown topic.
std::optional<std::string> help_text(std::string_view topic);

// Returns advice on getting RabbitMQ's rabbitmqadmin version 2 if the command line looks like version 2 syntax, and
// otherwise an empty string. Call it only for a command line that version 1 has rejected.
std::string version_2_hint(const std::vector<std::string>& words);

}  // namespace warren::ctl::rabbitmqadmin
