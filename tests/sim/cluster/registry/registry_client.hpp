// A client of the registry. As those of Nacos do, it registers, subscribes and listens again on each new connection,
// and ignores a list unless its time is greater than that of the last one.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "base/rng.hpp"
#include "tests/sim/cluster/registry/change_checks.hpp"

namespace warren::sim::multi_node {

// Operators delete this vhost and add it again.
inline constexpr std::string_view kPassingVhost = "v";

// The clients of a run share this.
struct RegistryScene {
  SimContext& sim;
  ClusterChecks& cluster;
  ChangeChecks changes{sim, cluster};
  Instant removal_ms = 0;     // for an instance that sends no heartbeats
  Micros beat_gap_max = 0;    // an instance with a longer one between acknowledged beats may be removed
  std::uint64_t numbers = 0;  // for connections, requests and contents
  // The first list that any client got, by generation, service and time.
  std::map<std::tuple<std::uint64_t, registry::Name, registry::WallMillis>, registry::ListPtr> lists = {};
};

class RegistryClient {
 public:
  // `port`: of its instances; no other client has it.
  RegistryClient(RegistryScene& scene, std::uint16_t port, std::uint64_t seed);

  // Null: it has no connection.
  Member* node() const { return node_; }
  registry::ClientId id() const { return id_; }
  void connect(Member& node);
  void disconnect();

  // Returns its next requests. Unless `may_change`, it only keeps up what it has.
  std::vector<registry::Input> act(bool may_change);
  void on(const registry::Response& response);
  void on(const registry::ListPtr& list);
  void on(const registry::Name& value);
  // The only member of the cluster has lost power, and with it ephemeral changes.
  void on_unsynced_lost() { is_steady_ = false; }

  // Returns the first difference from what the store has for it; empty: there is none.
  std::string difference(const Member& leader) const;

 private:
  using OnResponse = std::function<void(const registry::Outcome&)>;
  enum class Progress : std::uint8_t { due, sent, done };
  struct Registration {
    bool is_wanted = false;
    Progress progress = Progress::done;
  };
  struct Subscription {
    bool is_due = true;
    registry::ListPtr accepted = {};
    registry::ListPtr received = {};  // the last one of this connection
    std::uint64_t received_in = 0;    // generation of the catalog
  };
  struct Listener {
    bool is_due = true;
    bool is_stale = false;
    std::string md5 = {};
  };

  void send(registry::Call call, OnResponse on_response);
  void change_something();
  void change(const RegistryKey& key, bool removes, std::string expected_md5 = {});
  void read(const RegistryKey& key, std::size_t change);
  void keep_up(const registry::Name& service, Registration& registration);
  void keep_up(const registry::Name& value, Listener& listener);
  void beat();
  void on_beat(bool is_known, Micros sent_at);
  registry::Instance instance(registry::Metadata metadata = {}) const;

  RegistryScene& scene_;
  const std::uint16_t port_;
  Rng rng_;
  Member* node_ = nullptr;
  registry::ClientId id_ = 0;
  std::vector<registry::Input> unsent_;
  std::map<std::uint64_t, OnResponse> pending_;
  std::map<registry::Name, Registration> registrations_;
  std::map<registry::Name, Subscription> subscriptions_;
  std::map<registry::Name, Listener> listeners_;

  // Its instance with beats.
  bool beats_ = true;
  Progress beat_registration_ = Progress::due;
  bool is_steady_ = false;  // since its registration, acknowledged beats of one generation have followed closely
  std::uint64_t registered_in_ = 0;  // generation of the log
  raft::Index registered_by_ = 0;
  Micros beat_at_ = 0;  // when the last acknowledged one was sent
};

}  // namespace warren::sim::multi_node
