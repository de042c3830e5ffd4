// Problems that many replicated queues have for the same reason.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "broker/catalog/catalog.hpp"
#include "manage/core/problem.hpp"

namespace warren::manage {

// Reports one problem for all queues that wait for the same nodes. A queue that still serves despite a missing member
// is not reported, because the doctor rules for nodes report the cause.
class MemberOutages {
 public:
  void examine(const broker::Catalog& catalog, const broker::QueueDefinition& queue);
  void report(ProblemList& problems) const;

 private:
  enum class Kind : std::uint8_t { suspended, without_majority, catching_up };
  struct Affected {
    std::size_t queues = 0;
    std::string first_subject;
    std::vector<ProblemObject> objects;  // the first few affected queues (add_linked_object())
  };

  static Problem describe(Kind kind, const std::string& nodes, const Affected& affected);

  std::map<std::pair<Kind, std::string>, Affected> by_cause_;  // keyed by the kind of outage and the names of the nodes
};

}  // namespace warren::manage
