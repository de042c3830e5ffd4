// Compares and filters exports of definitions, whose content may be anything. No I/O.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "base/text/json.hpp"

namespace warren::ctl {

// Keys of policies that RabbitMQ refuses.
inline constexpr std::string_view kOwnPolicyKeys[] = {"max-delayed-messages", "partitions"};

// Empty unless the value is an object.
const JsonMap& fields_of(const JsonValue& value);
// Equal for two definitions of one list that a broker cannot have both.
std::string identity_of(const JsonMap& definition);
// Whether clients declare it again by themselves: it is exclusive or server-named.
bool is_skipped_queue(const JsonMap& queue);
// "classic", "quorum" or "stream".
std::string_view declared_type(const JsonMap& queue);
// Whether it is the user that every new broker has: guest, with the password guest.
bool is_default_user(const JsonMap& user);

// Returns the definitions in `wanted` for which `present` has none with the same identity.
JsonMap missing_definitions(const JsonMap& wanted, const JsonMap& present);
// Keeps the vhost with its contents, the users that have permissions in it, and the cluster's name if it has upstreams.
void keep_vhost(JsonMap& definitions, std::string_view vhost);
// Removes the user for which is_default_user() holds, and its permissions. Returns whether there was one.
bool remove_default_user(JsonMap& definitions);
// Removes shovels and upstreams, which must not run on both brokers. Returns their number.
std::size_t remove_links(JsonMap& definitions);
// Removes the queues and exchanges that shovels and federation links have declared for themselves, and their bindings.
void remove_link_objects(JsonMap& definitions);
// Removes kOwnPolicyKeys, and the policies that have no other key.
void remove_own_policy_keys(JsonMap& definitions);
// `refused`: the rows of check_definitions for these definitions.
void remove_refused(JsonMap& definitions, const JsonList& refused);
// RabbitMQ 3.8 takes the tags of a user only as one text.
JsonMap in_oldest_format(JsonMap definition);

}  // namespace warren::ctl
