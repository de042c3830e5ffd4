// The streams of the mix `quorum`: one that keeps everything, and one with retention.
#pragma once

#include <deque>
#include <string>
#include <string_view>

#include "tests/sim/cluster/streams/stream_client.hpp"

namespace warren::sim::multi_node {

class World;

class StreamWork {
 public:
  // Requires: the world outlives it.
  StreamWork(World& world, std::uint64_t seed) : world_(world), rng_(seed) {}

  // In every second run, declares the streams and adds their clients to the world. Requires: no fault has happened.
  void start();
  // At times, crashes the owner of a stream or lets it hand the stream over.
  void disturb(const Member& at);
  // Requires: the cluster has converged.
  void check_end();
  void on_process_end() {
    for (StreamChecks& stream : streams_) stream.on_process_end();
  }

 private:
  void declare(std::string name, amqp::Table arguments);
  // The offset behind the last message. None: the stream has no owner, or uncommitted messages.
  std::optional<std::uint64_t> committed_end(const StreamChecks& stream) const;
  // On all in-sync members at once.
  void lose_power_at_times(const StreamChecks& stream);
  bool await_readers();

  World& world_;
  Rng rng_;
  std::deque<StreamChecks> streams_;
  std::deque<StreamClient> clients_;
};

}  // namespace warren::sim::multi_node
