// Nodes in one process, connected over the loopback interface, and what each has received.
#pragma once

#include <doctest/doctest.h>

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "server/peers/peer_network.hpp"

namespace warren::server::testing {

constexpr std::uint64_t kCluster = 11;

struct PeersFixture {
  boost::asio::io_context io;

  // Runs until the condition is true. Returns false on timeout.
  bool run_until(const std::function<bool()>& condition, std::chrono::milliseconds timeout = std::chrono::seconds(20)) {
    const auto deadline = std::chrono::steady_clock::now() + timeout;
    while (!condition() && std::chrono::steady_clock::now() < deadline) {
      io.restart();
      io.run_one_for(std::chrono::milliseconds(20));
    }
    return condition();
  }
};

// Batches are identified by their catalog revision. All shards run on the one context of the fixture.
struct PeerNode {
  PeerNode(PeersFixture& its_world, NodeId its_id, std::uint64_t incarnation = 1, std::string secret = "secret",
           std::uint16_t port = 0, std::shared_ptr<const TlsContext> tls = nullptr, ShardIndex shard_count = 1)
      : world(its_world), id(its_id), name("w" + std::to_string(its_id.value)), secrets{std::move(secret)} {
    peers = std::make_unique<PeerNetwork>(
        std::vector<boost::asio::io_context*>(shard_count, &world.io),
        PeerSettings{{{name, [this] { return secrets; }, tls == nullptr}, [tls] { return tls; }},
                     "127.0.0.1",
                     port,
                     incarnation},
        PeerEvents{
            [this](NodeId from, std::string bytes) { control[from].push_back(bytes); },
            [this](NodeId from, ShardIndex to, const shard::ShardBatch& batch) {
              batches[from].push_back(batch.catalog_revision.value);
              by_shards[{batch.from, to}].push_back(batch.catalog_revision.value);
              last_batch_at[to] = ++events;
              bytes += batch.publish_bytes;
              for (const broker::AddressedCommand& one : batch.queue_commands)
                if (const auto* publish = std::get_if<broker::Enqueue>(&one.command))
                  published.push_back(publish->message);
            },
            [this](NodeId of, ShardIndex shard, bool its_process_ended) {
              last_reset_at[shard] = ++events;
              ++resets[of];
              if (its_process_ended) ++process_ends[of];
            },
            [this](NodeId of, std::uint64_t process) { closed_processes[of] = process; },
            [this](NodeId of, std::uint64_t process) { connected_processes[of] = process; },
            [this](std::uint64_t rpc_id, std::string request) {
              rpc_requests.emplace_back(rpc_id, std::move(request));
            },
            [this](LogLine line) { log.push_back(std::move(line.text)); },
        });
    peers->set_self(id, kCluster);
  }

  PeerAddress address() const { return {id, name, "127.0.0.1", peers->port()}; }
  void send(NodeId to, std::uint64_t first, std::uint64_t last, ShardIndex from = 0, ShardIndex to_shard = 3) {
    shard::ShardBatch batch;
    batch.from = from;
    for (; first <= last; ++first) {
      batch.catalog_revision = Revision(first);
      peers->send_batch(to, to_shard, batch);
    }
  }
  void change_secrets(manage::ClusterSecrets next) {
    secrets = std::move(next);
    peers->on_secrets_changed();
  }
  bool received_all(NodeId from, std::uint64_t count) { return batches[from].size() >= count; }
  // Whether the batches arrived in order, each exactly once.
  bool received_in_order(NodeId from, std::uint64_t first = 1) {
    return std::all_of(batches[from].begin(), batches[from].end(), [&](std::uint64_t seen) { return seen == first++; });
  }
  bool has_logged(std::string_view words) const {
    return std::any_of(log.begin(), log.end(),
                       [&](const std::string& line) { return line.find(words) != std::string::npos; });
  }

  PeersFixture& world;
  NodeId id;
  std::string name;
  manage::ClusterSecrets secrets;
  std::map<NodeId, std::vector<std::string>> control;
  std::map<NodeId, std::vector<std::uint64_t>> batches;
  // Keyed by the sending and the receiving shard.
  std::map<std::pair<ShardIndex, ShardIndex>, std::vector<std::uint64_t>> by_shards;
  std::uint64_t events = 0;  // batches and resets so far
  std::map<ShardIndex, std::uint64_t> last_batch_at;
  std::map<ShardIndex, std::uint64_t> last_reset_at;
  std::int64_t bytes = 0;
  std::vector<broker::MessageRef> published;
  std::map<NodeId, int> resets;                      // summed over all shards
  std::map<NodeId, int> process_ends;                // resets because the process ended
  std::map<NodeId, std::uint64_t> closed_processes;  // processes whose port is closed
  std::map<NodeId, std::uint64_t> connected_processes;
  std::vector<std::pair<std::uint64_t, std::string>> rpc_requests;
  std::vector<std::string> log;
  std::unique_ptr<PeerNetwork> peers;
};

inline void set_all_peers(const std::vector<PeerNode*>& nodes) {
  for (PeerNode* one : nodes) {
    std::vector<PeerAddress> others;
    for (const PeerNode* other : nodes)
      if (other != one) others.push_back(other->address());
    one->peers->set_peers(others);
  }
}

// Control messages may get lost before there is a connection.
inline bool wait_until_connected(PeerNode& one, PeerNode& other) {
  return one.world.run_until([&] {
    one.peers->send_control(other.id, "there?");
    other.peers->send_control(one.id, "there?");
    return !other.control[one.id].empty() && !one.control[other.id].empty();
  });
}

}  // namespace warren::server::testing
