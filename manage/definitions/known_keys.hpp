// The arguments of queues and exchanges and the keys of policies, for forms. The names are those of the broker's
// tables.
#pragma once

#include "base/text/json.hpp"

namespace warren::manage {

// Returns lists named "queue", "exchange", "policies" and "operator-policies". Each element has:
//   name, meaning
//   value    "integer", "text", "boolean" or "json"
//   choices  the only valid texts; empty: any
//   types    of the queues or exchanges on which it has an effect; for a policy "exchange" stands for all exchanges
JsonMap known_keys();

}  // namespace warren::manage
