// Collects what a backup lacks and why, for the operator.
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <string>

#include "shard/backup/backup_definitions.hpp"

namespace warren::shard {

class Obstacles {
 public:
  // A reason lists at most this many queues, and counts the rest.
  static constexpr std::size_t kNamedMax = 1000;

  // `reason` is a clause. This one concerns the backup as a whole.
  void add(const std::string& reason) { queues_[reason]; }
  void add(const std::string& reason, const PlacedQueue& queue) {
    queues_[reason].insert(queue.text());
    ids_.insert(queue.wanted.ref.id);
  }
  // Adds the reasons and the queues of another attempt.
  void merge(const Obstacles& other);
  // Another attempt would fail too.
  void set_lasting() { is_lasting_ = true; }

  bool empty() const { return queues_.empty(); }
  bool is_lasting() const { return is_lasting_; }
  // The queues and partitions that the reasons name.
  const std::set<QueueId>& queue_ids() const { return ids_; }
  // A line for each reason, followed by a line for each of its queues. Each line begins with a line feed.
  std::string text() const;

 private:
  std::map<std::string, std::set<std::string>> queues_;  // by reason; the partitions of a queue have one name
  std::set<QueueId> ids_;
  bool is_lasting_ = false;
};

}  // namespace warren::shard
