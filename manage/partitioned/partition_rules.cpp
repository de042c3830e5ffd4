// Problems of partitioned queues.
#include <fmt/format.h>

#include <cctype>

#include "broker/catalog/assignment/partitions.hpp"
#include "broker/queue/partitioned/partition.hpp"
#include "manage/core/columns.hpp"
#include "manage/core/rules.hpp"
#include "manage/replication/member_state.hpp"

namespace warren::manage {
namespace {

constexpr WallSeconds kStuckAfter_s = 30;
constexpr std::uint64_t kHotBacklogMin = 1000;

class PartitionRules {
 public:
  PartitionRules(const ExaminedQueue& examined, ProblemList& problems)
      : examined_(examined),
        queue_(examined.definition),
        vhost_(vhost_name(examined.catalog, queue_.vhost)),
        problems_(problems) {}

  // A policy may apply to queues of any kind.
  void examine_policy() {
    const auto policy = examined_.catalog.policy_of(queue_.ref.id);
    if (policy == nullptr || queue_.is_hidden()) return;
    const broker::CheckError obstacle = broker::check_partitionable(queue_, vhost_, examined_.catalog.feature_level());
    if (obstacle && !queue_.exclusive() && policy->settings.find(broker::kPartitionsKey) != nullptr)
      add("partition_policy_without_effect", Severity::notice,
          fmt::format("The policy key 'partitions' has no effect, because {}.", obstacle->text),
          {"Declare the queue without that property, or exclude the queue from the policy."});
    if (queue_.is_partition() && policy->settings.find("expires") != nullptr)
      add("partition_policy_without_effect", Severity::notice,
          whole_subject() + " is partitioned, so the policy key 'expires' has no effect.",
          {"Delete the queue when it is no longer needed."});
  }

  void examine_hand_overs(const broker::Partition& partition) {
    const std::vector<broker::HandOvers::HandOver>& open = partition.hand_overs().open();
    const broker::QueueConsumer* active = examined_.queue.describe().active_consumer;
    const bool are_slots_stuck = !open.empty() && is_long_ago(open.front().since_s);
    if (are_slots_stuck ||
        (active != nullptr && !partition.may_serve(active) && is_long_ago(partition.active_since_s())))
      add("hand_over_stuck", Severity::warning,
          fmt::format("{} has been waiting to hand over {} for more than {} s, so newer messages with the affected "
                      "keys are delayed.",
                      subject(), are_slots_stuck ? "slots" : "to its next consumer", kStuckAfter_s),
          {"Check what the partition is waiting for. Add a consumer if it has none, or close the channel that is not "
           "acknowledging messages.",
           {listing()}});
  }

  void examine_keys(const broker::Partition& partition) {
    const std::optional<broker::Slot> slot = partition.hot_slot();
    if (slot && examined_.queue.depth().ready >= kHotBacklogMin)
      add("hot_key", Severity::notice,
          fmt::format("{} has a backlog, and most of its recent messages hash to slot {}. Adding partitions does not "
                      "spread the load of a single key.",
                      subject(), *slot),
          {"Publish with more fine-grained keys, or without a key if ordering does not matter."});
  }

  // Requires: this is partition 0.
  void examine_spread() {
    const broker::Partitioning& state = *queue_.partitioning;
    for (broker::PartitionNumber number = 0; number < state.count; ++number)
      if (const std::size_t slots = state.slots->slots_of(number); slots * state.count > 2 * broker::kSlots)
        return add(
            "partitions_skewed", Severity::notice,
            fmt::format("{} has {} slots in partition {}, more than twice its share.", whole_subject(), slots, number),
            {"Move some of the slots to other partitions with move_slots.", {listing()}});
  }

 private:
  void add(std::string_view rule, Severity severity, std::string text, Remedy remedy) {
    problems_.add(rule, severity, [&] {
      return Problem{
          std::move(text), {std::move(remedy)}, std::string(vhost_), false, {object_of(examined_.catalog, queue_)}};
    });
  }
  std::string subject() const { return subject_of(examined_.catalog, queue_); }
  std::string whole_subject() const { return fmt::format("Queue '{}' in vhost '{}'", queue_.name, vhost_); }
  std::string listing() const { return ctl_command({"list_partitions", "-p", vhost_}, {queue_.name}); }
  bool is_long_ago(WallSeconds time_s) const { return examined_.now_s - time_s > kStuckAfter_s; }

  const ExaminedQueue& examined_;
  const broker::QueueDefinition& queue_;
  std::string_view vhost_;
  ProblemList& problems_;
};

}  // namespace

std::string subject_of(const broker::Catalog& catalog, const broker::QueueDefinition& queue) {
  std::string subject = queue_phrase(catalog, queue);
  subject.front() = static_cast<char>(std::toupper(subject.front()));
  return subject;
}

void find_partition_problems(const ExaminedQueue& examined, ProblemList& problems) {
  PartitionRules rules(examined, problems);
  rules.examine_policy();
  const broker::Partition* partition = examined.queue.describe().partition;
  if (partition == nullptr) return;
  rules.examine_hand_overs(*partition);
  rules.examine_keys(*partition);
  if (!examined.definition.is_hidden()) rules.examine_spread();
}

}  // namespace warren::manage
