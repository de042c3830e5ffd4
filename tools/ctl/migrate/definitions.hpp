// Compares and filters exports of definitions, whose content may be anything. No I/O.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "base/text/json.hpp"

namespace warren::ctl {

// Warren's own policy keys, which RabbitMQ refuses.
inline constexpr std::string_view kOwnPolicyKeys[] = {"max-delayed-messages", "partitions"};

// Returns the fields of a JSON object, or an empty map for any other value.
const JsonMap& fields_of(const JsonValue& value);
// Returns the key that identifies a definition within its list, such as the vhost and name of a queue.
std::string identity_of(const JsonMap& definition);
// Whether the queue is exclusive or server-named. Its clients redeclare it, so the migration skips it.
bool is_skipped_queue(const JsonMap& queue);
// Returns the type of the queue: "classic", "quorum" or "stream".
std::string_view declared_type(const JsonMap& queue);
// Whether this is the default user of a new broker: guest, with the password guest.
bool is_default_user(const JsonMap& user);

// Returns the definitions in `wanted` that `present` lacks, compared by identity_of().
JsonMap missing_definitions(const JsonMap& wanted, const JsonMap& present);
// Removes all definitions except the vhost with its contents, the users with permissions in it, and the cluster name if
// the vhost has federation upstreams.
void keep_vhost(JsonMap& definitions, std::string_view vhost);
// Removes the default user (see is_default_user()) and its permissions. Returns whether that user existed.
bool remove_default_user(JsonMap& definitions);
// Removes shovels and upstreams, which must not run on both brokers. Returns their number.
std::size_t remove_links(JsonMap& definitions);
// Removes the queues and exchanges that shovels and federation links have declared for themselves, and their bindings.
void remove_link_objects(JsonMap& definitions);
// Removes kOwnPolicyKeys, and the policies that have no other key.
void remove_own_policy_keys(JsonMap& definitions);
// Removes the definitions that the check_definitions command rejected. `refused`: that command's result rows.
void remove_refused(JsonMap& definitions, const JsonList& refused);
// Joins each user's tags into one string, which is the only form that RabbitMQ 3.8 accepts.
JsonMap in_oldest_format(JsonMap definition);

}  // namespace warren::ctl
