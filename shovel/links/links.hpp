// The kinds of links. The arguments are those of Link; each function requires a plan of its kind.
#pragma once

#include <memory>

#include "shovel/link.hpp"

namespace warren::shovel {

std::unique_ptr<Link> make_shovel_link(Plan plan, std::uint32_t number, Environment& environment);
std::unique_ptr<Link> make_exchange_link(Plan plan, std::uint32_t number, Environment& environment);
std::unique_ptr<Link> make_queue_link(Plan plan, std::uint32_t number, Environment& environment);
std::unique_ptr<Link> make_migration_link(Plan plan, std::uint32_t number, Environment& environment);
// Returns a link that deletes the plan's own_queue and stops. `plan` is the last plan of a removed link.
std::unique_ptr<Link> make_cleanup_link(Plan plan, std::uint32_t number, Environment& environment);

// Whether an argument or a policy limits the number or size of the messages. The retention of a stream does not count.
bool has_length_limit(const broker::Catalog& catalog, const broker::QueueDefinition& queue);

}  // namespace warren::shovel
