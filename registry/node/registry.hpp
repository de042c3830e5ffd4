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

// For the controller, whose result goes to Registry::on_completed().
struct Proposal {
  std::uint64_t number = 0;
  bool is_definition = false;
  std::string entry;
};

struct Effects {
  std::vector<Output> outputs;
  std::vector<Proposal> proposals;
  std::vector<RecordId> beats;           // for the leader
  std::vector<std::string> audit_lines;  // for the log: the lasting changes that clients have requested
};

class Registry {
 public:
  // Requires: the store outlives this. The caller changes it, and reports that below.
  Registry(Settings settings, const RegistryStore& store) : settings_(std::move(settings)), store_(store) {}

  // take_effects() handles it, in its turn.
  void add(Input input);
  // From another node.
  void on_beats(std::span<const RecordId> beats, Instant now) { expiry_.on_beats(beats, now); }

  // ---- the store ----

  void on_changed(const Changes& changes);
  // A batch of this process was applied.
  void on_applied(std::uint64_t number, const std::vector<MaybeError>& results);
  void on_completed(std::uint64_t number, const MaybeError& failure);
  // The leader took this process for lost, and removes the registrations of its clients.
  void evict_all();
  // Ends the connections that have registered instances as a user whom the catalog does not have.
  void evict_deleted_users(const broker::Catalog& catalog);
  // The store is about to drop the vhost, with the registrations of this process in it.
  void evict_from(const std::string& vhost, const Connection& process);
  // Clients may have lists from this node whose state the cluster has discarded, and would ignore those with an
  // earlier time. So all lists must get a time after this one, and after that of the clock.
  void renew_lists(WallMillis after_ms);
  // A snapshot has replaced the store.
  void on_replaced(const RegistryStore& former, const Connection& process);

  // Does what is due, within the work of a step. Must be called after the calls above, and at the deadline.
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
  // If the outbox is full, the next check makes the command again.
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
  std::map<ClientId, std::string>
      registrants_;                         // the open connections that have asked for a registration, and their users
  std::map<ClientId, Instant> kept_until_;  // those that this node has sent away
  bool has_hidden_absence_ = false;         // a listener has a value that this node, without a leader, lacked
  bool wants_renewal_ = false;
  WallMillis renew_after_ms_ = 0;
  std::uint64_t renewal_batch_ = 0;  // the last one that was proposed
  BeatReports reports_;
  Expiry expiry_;
  Probes probes_;
  Instant check_at_ = 0;
  ListPtr broker_list_;  // null until it is asked for
  Effects effects_;
};

}  // namespace warren::registry
