// Checks and interprets the arguments and policy keys of deduplication.
//
// Version 0.5.0 stored these arguments unchecked, and all nodes must decide alike when they apply a command. So
// arguments are checked only before a declaration is proposed, and invalid ones in the catalog have no effect.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "amqp/table.hpp"
#include "broker/definitions/deduplication_names.hpp"
#include "broker/definitions/definitions.hpp"
#include "broker/queue/settings.hpp"

namespace warren::broker {

struct InvalidDeduplication {
  std::string_view name;  // name of the argument or policy key
  std::string reason;
};

// Checks the deduplication settings among queue arguments or in a policy.
std::optional<InvalidDeduplication> check_deduplication_values(const amqp::Table& table);
// Checks the queue's deduplication arguments, and that this kind of queue supports deduplication.
std::optional<InvalidDeduplication> check_deduplication_of(const QueueDefinition& wanted);

// Whether the arguments, or else the policy, turn deduplication on. `policy`: null if there is none.
bool asks_for_deduplication(const amqp::Table& arguments, const amqp::Table* policy = nullptr);
// Returns the queue's deduplication settings, or none if it does not ask for deduplication. If an argument and the
// policy both limit the window, the smaller limit applies. Otherwise the argument takes precedence.
std::optional<DeduplicationSettings> deduplication_of(const QueueDefinition& queue, const amqp::Table* policy);

}  // namespace warren::broker
