// Checks the invariants that definitions.hpp states for the owners, mirrors, members and partitions of queues.
#pragma once

namespace warren::broker {

class ReplicatedCatalog;

// Aborts if the assignment of a queue breaks an invariant. Visits every queue.
void check_assignments(const ReplicatedCatalog& catalog);

}  // namespace warren::broker
