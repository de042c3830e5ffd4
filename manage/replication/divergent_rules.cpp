// Problems of divergent messages (decision 24).
#include <fmt/format.h>

#include "manage/core/rules.hpp"

namespace warren::manage {
namespace {

Remedy remedy_for(const ExaminedReplay& replay) {
  if (replay.is_delayed) return {"Make sure that the exchange exists, has a majority, and is below its limit."};
  switch (replay.obstacle) {
    case ReplayObstacle::owner_away: return {"Start the queue's owner, or restore network connectivity to it."};
    case ReplayObstacle::rejected:
      return {"The queue is rejecting the messages. Add consumers, or raise its length limit."};
    case ReplayObstacle::no_queue:
      return {
          "Let the application declare the queue with the right arguments, or declare it yourself without arguments.",
          {ctl_command({"declare_queue", "-p", replay.vhost}, {replay.queue})}};
    case ReplayObstacle::no_vhost:
      return {"Add the vhost. The node then declares the queue.", {ctl_command({"add_vhost"}, {replay.vhost})}};
    case ReplayObstacle::none: break;
  }
  return {"Wait, and do not reset or remove the node: no other node has these messages."};
}

}  // namespace

void find_replay_problems(const ExaminedReplay& examined, ProblemList& problems) {
  NodeProblems(examined.node, problems).add("divergent_messages", Severity::warning, [&] {
    Problem problem{fmt::format("Node {} has {} messages for {} '{}' in vhost '{}' from the losing side of a network "
                                "partition, and has not republished them yet.",
                                examined.node, examined.messages, examined.is_delayed ? "delayed exchange" : "queue",
                                examined.queue, examined.vhost),
                    {remedy_for(examined)},
                    std::string(examined.vhost)};
    if (examined.is_delayed) return problem;
    if (examined.obstacle != ReplayObstacle::no_queue && examined.obstacle != ReplayObstacle::no_vhost)
      problem.objects.push_back({ProblemObject::Type::queue, std::string(examined.queue), problem.vhost});
    if (examined.obstacle == ReplayObstacle::owner_away || examined.obstacle == ReplayObstacle::rejected)
      problem.remedies.push_back(
          {"If the queue's present contents are not needed, delete it. The node then declares it again for these "
           "messages.",
           {ctl_command({"delete_queue", "-p", examined.vhost}, {examined.queue})},
           "the queue's bindings and its present contents"});
    return problem;
  });
}

}  // namespace warren::manage
