// The known queue arguments, exchange arguments and policy keys, for the management UI's forms. The names come from the
// broker's tables.
#pragma once

#include "base/text/json.hpp"

namespace warren::manage {

// Returns lists named "queue", "exchange", "policies" and "operator-policies". Each element contains:
// - name, meaning
// - value: "integer", "text", "boolean" or "json"
// - choices: the valid strings; empty if any string is valid
// - types: the queue or exchange types that it affects; for a policy, "exchange" stands for all exchanges
JsonMap known_keys();

}  // namespace warren::manage
