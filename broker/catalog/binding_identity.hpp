// A binding is identified by all of its fields. The order of its arguments does not matter.
#pragma once

#include <cstdint>

#include "broker/definitions/definitions.hpp"

namespace warren::broker {

bool is_same_binding(const BindingDefinition& a, const BindingDefinition& b);
// Returns a table_hash() that is equal for identical bindings.
std::uint64_t hash_binding(const BindingDefinition& binding);

}  // namespace warren::broker
