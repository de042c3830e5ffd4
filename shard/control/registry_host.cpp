#include "shard/control/registry_host.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/check.hpp"
#include "base/records.hpp"

namespace warren::shard {
namespace {

// Distinguishes the registry's requests from those of operators and of the membership service.
constexpr cluster::AdminRequestId kRegistryRequest = cluster::AdminRequestId{1} << 62;

struct BeatReport {
  static constexpr ControlTag kTag = ControlTag::registry_beats;
  std::vector<registry::RecordId> registrations;
  bool is_for_relay = false;  // the sender may not reach the leader, so the receiver passes the beats on

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.numbers(1, self.registrations, registry::BeatReports::kReportedMax);
    visit.flag(2, self.is_for_relay);
  }
};
using BeatMessage = std::variant<BeatReport>;

// The port in plain text if there is one.
const cluster::ListenerInfo* amqp_listener(const cluster::NodeStatus& status) {
  for (const std::string_view protocol : {"amqp", "amqp/ssl"})
    if (const auto found = std::ranges::find(status.listeners, protocol, &cluster::ListenerInfo::protocol);
        found != status.listeners.end())
      return &*found;
  return nullptr;
}

std::vector<registry::Instance> broker_instances(const broker::Catalog& catalog,
                                                 const cluster::Controller& controller) {
  std::vector<registry::Instance> instances;
  catalog.for_each_node([&](const broker::NodeDefinition& node) {
    const cluster::NodeStatus* status = controller.status_of(node.id);
    const cluster::ListenerInfo* listener = status == nullptr ? nullptr : amqp_listener(*status);
    if (listener == nullptr || !broker::takes_new_queues(node)) return;
    const bool is_specific = !listener->interface.starts_with('[') && listener->interface != "0.0.0.0";
    instances.push_back(
        {.address = {is_specific ? listener->interface : node.host, listener->port,
                     std::string(registry::kDefaultCluster)},
         .weight = registry::Real::of(1),
         .metadata = {{"node", node.name}, {"secure", listener->protocol == "amqp" ? "false" : "true"}}});
  });
  std::ranges::sort(instances, {}, &registry::Instance::address);
  return instances;
}

// Whether a running node with a lower id than `self` has the registry on.
bool has_earlier_registry(const broker::Catalog& catalog, const cluster::Controller& controller, NodeId self) {
  const auto is_registry = [](const auto& listener) { return listener.protocol.ends_with(registry::kListenerSuffix); };
  bool found = false;
  catalog.for_each_node([&](const broker::NodeDefinition& node) {
    const cluster::NodeStatus* status = node.running && node.id < self ? controller.status_of(node.id) : nullptr;
    found |= status != nullptr && std::ranges::any_of(status->listeners, is_registry);
  });
  return found;
}

// Whether a node that this one reaches says that it reaches `node`.
bool has_relay(const broker::Catalog& catalog, const cluster::FailureDetector& detector, NodeId self, NodeId node) {
  bool found = false;
  catalog.for_each_node([&](const broker::NodeDefinition& relay) {
    found |= relay.running && relay.id != self && !detector.is_unreachable(relay.id) &&
             detector.reachability(relay.id, node) == cluster::Reachability::reachable;
  });
  return found;
}

cluster::EventMessage event_message(const registry::Event& event) {
  amqp::Table headers{{{"vhost", std::string_view(event.name.vhost)},
                       {"group", std::string_view(event.name.group)},
                       {"name", std::string_view(event.name.name)}}};
  if (event.address) {
    headers.entries.push_back({"ip", std::string_view(event.address->host)});
    headers.entries.push_back({"port", std::int32_t{event.address->port}});
    headers.entries.push_back({"cluster", std::string_view(event.address->cluster)});
  }
  return {event.key, std::move(headers)};
}

}  // namespace

void RegistryHost::restore(const cluster::RaftStateRecords& records) {
  for (const auto& [key, record] : records)
    if (registry::RegistryStore::has_key(key))
      WARREN_CHECK(store_.restore(record), "recovery has checked the registry");
  // The former process may have lost changes, or have followed another generation.
  if (!records.empty()) registry_.renew_lists(store_.time_ms());
}

// ---- inputs ----

void RegistryHost::on(RegistryInputs& inputs) {
  for (registry::Input& input : inputs.inputs) registry_.add(std::move(input));
  is_due_ = true;
}

bool RegistryHost::on_control(std::string_view bytes, Instant now) {
  BeatMessage message;
  if (!read_message(bytes, message)) return false;
  const BeatReport& report = std::get<BeatReport>(message);
  registry_.on_beats(report.registrations, now);
  if (report.is_for_relay && relayed_beats_.size() < registry::BeatReports::kReportedMax) {
    const std::size_t room = registry::BeatReports::kReportedMax - relayed_beats_.size();
    std::ranges::copy_n(report.registrations.begin(), std::min(std::ssize(report.registrations), std::ptrdiff_t(room)),
                        std::back_inserter(relayed_beats_));
    is_due_ = true;
  }
  return true;
}

bool RegistryHost::on_admin_reply(const cluster::AdminReply& reply) {
  if (reply.request_id / kRegistryRequest != 1) return false;
  registry::MaybeError failure;
  if (reply.error) failure = {registry::Status::unavailable, reply.error->text};
  registry_.on_completed(reply.request_id - kRegistryRequest, failure);
  is_due_ = true;
  return true;
}

// ---- committed items ----

RegistryHost::Writes RegistryHost::apply(const cluster::LogCommand& logged, const registry::Batch& batch,
                                         std::vector<registry::Command> commands) {
  const auto ends_process = [this](const registry::Command& command) {
    const auto* end = std::get_if<registry::EndConnection>(&command);
    return end != nullptr && end->connection == process();
  };
  if (std::ranges::any_of(commands, ends_process)) registry_.evict_all();
  const std::vector<registry::MaybeError> results = store_.apply(batch, std::move(commands), catalog_);
  const bool is_own = logged.proposer == identity_.self && logged.incarnation == identity_.incarnation;
  if (is_own) registry_.on_applied(batch.number, results);
  return take_changes(is_own);
}

RegistryHost::Writes RegistryHost::on_catalog_changed(const broker::CatalogChanges& applied) {
  bool has_dropped = false;
  for (const broker::Change& change : applied.changes)
    if (const auto* deleted = std::get_if<broker::VhostDeleted>(&change)) {
      registry_.evict_from(deleted->vhost.name, process());
      store_.drop_vhost(deleted->vhost.name);
      has_dropped = true;
    } else if (std::holds_alternative<broker::UserDeleted>(change)) {
      review_clients();
    }
  return has_dropped ? take_changes(false) : Writes();
}

void RegistryHost::review_clients() {
  registry_.evict_deleted_users(catalog_);
  is_due_ = true;
}

RegistryHost::Writes RegistryHost::take_changes(bool are_own) {
  registry::Changes changes = store_.take_changes();
  registry_.on_changed(changes);
  if (are_own) std::ranges::move(changes.events, std::back_inserter(events_));
  is_due_ = true;
  return std::move(changes.writes);
}

void RegistryHost::replace(registry::RegistryStore next) {
  registry_.on_replaced(std::exchange(store_, std::move(next)), process());
  is_due_ = true;
}

// ---- the end of a step ----

void RegistryHost::step(const Conditions& conditions, cluster::Controller& controller) {
  registry::View view{.catalog = catalog_,
                      .process = process(),
                      .now = conditions.now,
                      .leader = controller.is_majority_reachable() ? controller.status().leader : NodeId(),
                      .is_serving = conditions.is_serving,
                      .gets_all_beats = true,
                      .has_alarm = conditions.has_alarm,
                      .runs_probes = registry_.settings().is_on && registry_.settings().has_probes &&
                                     !has_earlier_registry(catalog_, controller, identity_.self),
                      .broker_instances = [&] { return broker_instances(catalog_, controller); }};
  catalog_.for_each_node([&](const broker::NodeDefinition& node) {
    if (!node.running || !controller.detector().is_unreachable(node.id)) return;
    view.unreachable.push_back(node.id);
    view.gets_all_beats &= has_relay(catalog_, controller.detector(), identity_.self, node.id);
  });
  registry::Effects effects = registry_.take_effects(view);
  is_due_ = false;
  deadline_ = registry_.deadline();
  std::ranges::move(effects.outputs, std::back_inserter(outputs_));
  if (conditions.log != nullptr)
    for (std::string& line : effects.audit_lines) conditions.log->emplace_back(std::move(line));
  send_beats(std::move(effects.beats), view.leader, controller);
  for (registry::Proposal& proposal : effects.proposals)
    controller.propose(
        cluster::RegistryRequest{kRegistryRequest + proposal.number, proposal.is_definition, std::move(proposal.entry)},
        conditions.now.instant_ms);
  if (conditions.events != nullptr && conditions.events->has_subscribers())
    for (const registry::Event& event : events_)
      conditions.events->emit(event_message(event), event.user, conditions.now);
  events_.clear();
}

// If only the connection between this node and the leader has failed, both keep running, and clients keep sending their
// heartbeats here. The other nodes then pass them on, so the leader can still see which instances have stopped sending
// them.
void RegistryHost::send_beats(std::vector<registry::RecordId> beats, NodeId leader,
                              const cluster::Controller& controller) {
  const cluster::FailureDetector& detector = controller.detector();
  const NodeId self = identity_.self;
  std::vector<registry::RecordId> relayed = std::exchange(relayed_beats_, {});
  // The leader relies on this node even if this node reaches no majority, and `leader` is none for that reason.
  if (const NodeId known = controller.status().leader; !relayed.empty() && known && known != self)
    control_messages_.emplace_back(known, write_message(BeatMessage(BeatReport{std::move(relayed)})));
  if (beats.empty()) return;
  const bool reaches_leader = leader && !detector.is_unreachable(leader) &&
                              detector.reachability(leader, self) != cluster::Reachability::unreachable;
  const std::string message = write_message(BeatMessage(BeatReport{std::move(beats), !reaches_leader}));
  catalog_.for_each_node([&](const broker::NodeDefinition& node) {
    // A node that sends nothing here may still receive, and the leader relies on it then.
    const bool may_relay = !reaches_leader && node.id != self && node.running;
    if (node.id == leader || may_relay) control_messages_.emplace_back(node.id, message);
  });
}

void RegistryHost::collect_effects(ShardEffects& effects) {
  std::ranges::move(outputs_, std::back_inserter(effects.registry_outputs));
  std::ranges::move(control_messages_, std::back_inserter(effects.control_messages));
  outputs_.clear();
  control_messages_.clear();
}

}  // namespace warren::shard
