// One node's registry as a state machine: it answers requests from its copy of the store, proposes changes, and pushes
// them to its clients. It runs on every node, also where no client can reach it.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "registry/node/access.hpp"
#include "registry/node/expiry.hpp"
#include "registry/node/inbox.hpp"
#include "registry/node/outbox.hpp"
#include "registry/node/probes.hpp"
#include "registry/node/watchers.hpp"

namespace warren::registry {

// A batch for the controller to replicate. The result must be passed to Registry::on_completed().
struct Proposal {
  std::uint64_t number = 0;
  bool is_definition = false;
  std::string entry;
};

struct Effects {
  std::vector<Output> outputs;
  std::vector<Proposal> proposals;
  std::vector<RecordId> beats;           // instance heartbeats to forward to the leader
  std::vector<std::string> audit_lines;  // log lines about the persistent changes that clients have requested
};

class Registry {
 public:
  // Requires: the store outlives this object. The caller modifies the store, and reports each change with the functions
  // below.
  Registry(Settings settings, const RegistryStore& store) : settings_(std::move(settings)), store_(store) {}

  // Queues an input, which a later take_effects() handles.
  void add(Input input);
  // Records instance heartbeats that another node has forwarded.
  void on_beats(std::span<const RecordId> beats, Instant now) { expiry_.on_beats(beats, now); }

  // ---- changes of the store ----

  void on_changed(const Changes& changes);
  // Call when a batch that this process proposed has been applied.
  void on_applied(std::uint64_t number, const std::vector<MaybeError>& results);
  void on_completed(std::uint64_t number, const MaybeError& failure);
  // Evicts the clients that have registered instances, because the leader considers this process lost and is removing
  // their registrations.
  void evict_all();
  // Evicts the connections that have registered instances as a user who is no longer in the catalog.
  void evict_deleted_users(const broker::Catalog& catalog);
  // Evicts the clients of this process that have registrations in the vhost. Call before the store drops the vhost.
  void evict_from(const std::string& vhost, const Connection& process);
  // Gives all instance lists a time later than both `after_ms` and the clock. Clients may hold lists from a state that
  // the cluster has discarded, and would ignore lists with an earlier time.
  void renew_lists(WallMillis after_ms);
  // Must be called after a snapshot has replaced the store. `former` is the store as it was before.
  void on_replaced(const RegistryStore& former, const Connection& process);

  // Does the work that is due, within one step's budget. Must be called after any of the calls above, and at
  // deadline().
  Effects take_effects(const View& view);
  Instant deadline() const;

  const Settings& settings() const { return settings_; }
  const RegistryStore& store() const { return store_; }
  std::size_t subscriptions() const { return subscribers_.size(); }
  std::size_t listeners() const { return listeners_.size(); }

 private:
  class Handler;

  void on(Request& request, const View& view);
  void on(const ClientGone& gone, const View& view);
  void on(const ProbeResult& result, const View& view);
  void on(const TokenKeys& input, const View&) { access_.set_keys(input.keys); }
  // Proposes a command of the registry itself. If the outbox is full, the next periodic check generates it again.
  void propose_own(const Command& command, bool is_check = false) {
    (void)ephemeral_.add(command, std::nullopt, is_check);
  }
  ListPtr list(const Name& service, const View& view);
  bool needs_checks() const;
  void check(const View& view);
  void propose_renewal(const View& view);
  void end_closed_connections(const View& view);
  void push_changes(const View& view);

  const Settings settings_;
  const RegistryStore& store_;
  Access access_{settings_};
  Inbox inbox_;
  Outbox ephemeral_;
  Outbox definitions_;
  std::uint64_t last_batch_ = 0;
  Watchers subscribers_;
  Watchers listeners_;
  std::map<ClientId, std::string> registrants_;  // the user of each open connection that has requested a registration
  std::map<ClientId, Instant> kept_until_;  // clients that this node disconnected, and when their grace period ends
  bool has_hidden_absence_ = false;  // a listener was not told that its value is absent, because there was no leader
  bool wants_renewal_ = false;
  WallMillis renew_after_ms_ = 0;
  std::uint64_t renewal_batch_ = 0;  // number of the last proposed batch that renews the lists
  BeatReports reports_;
  Expiry expiry_;
  Probes probes_;
  Instant check_at_ = 0;
  ListPtr broker_list_;  // the instances of broker_service(); null until first requested
  Effects effects_;
};

}  // namespace warren::registry
