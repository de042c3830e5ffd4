// Collects the queues that are missing from a backup, and the reasons, to report them to the operator.
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <string>

#include "shard/backup/backup_definitions.hpp"

namespace warren::shard {

class Obstacles {
 public:
  // The report names at most this many queues per reason, and only counts the rest.
  static constexpr std::size_t kNamedMax = 1000;

  // Adds a reason why the backup is incomplete, worded as a clause. The overload without a queue is for a problem of
  // the backup as a whole.
  void add(const std::string& reason) { queues_[reason]; }
  void add(const std::string& reason, const PlacedQueue& queue) {
    queues_[reason].insert(queue.text());
    ids_.insert(queue.wanted.ref.id);
  }
  // Adds the reasons and the queues of another attempt.
  void merge(const Obstacles& other);
  // Marks the failure as permanent: retrying the backup would fail too.
  void set_lasting() { is_lasting_ = true; }

  bool empty() const { return queues_.empty(); }
  bool is_lasting() const { return is_lasting_; }
  // The queues and partitions that were added with a reason.
  const std::set<QueueId>& queue_ids() const { return ids_; }
  // Formats one line per reason, followed by one line per affected queue. Each line begins with a line feed.
  std::string text() const;

 private:
  std::map<std::string, std::set<std::string>> queues_;  // queue names by reason; partitions share their queue's name
  std::set<QueueId> ids_;
  bool is_lasting_ = false;
};

}  // namespace warren::shard
