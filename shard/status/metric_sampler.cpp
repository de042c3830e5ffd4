#include "shard/status/metric_sampler.hpp"

#include <utility>

#include "broker/catalog/cluster_name.hpp"
#include "cluster/controller/status/alarm_text.hpp"
#include "manage/nodes/cluster_status.hpp"
#include "manage/replication/member_state.hpp"
#include "shard/control/registry_host.hpp"

namespace warren::shard {
namespace {

// Costs of one object, in units of WorkBudget.
constexpr std::uint64_t kObjectUnits = 30;

void sample_queue(const Shard& shard, QueueId id, const Now& now, manage::MetricSamples& samples) {
  const broker::QueueDefinition* definition = shard.catalog().queue(id);
  if (definition == nullptr || !shard.queues().has(id)) return;
  const broker::QueueStats stats = shard.queues().queue(id).stats();
  manage::QueueListing queue{shard.catalog(), *definition, &stats};
  queue.traffic = shard.queues().traffic(id);
  queue.queue = &shard.queues().queue(id);
  queue.breakdown = queue.queue->breakdown();
  WorkBudget::spend_from_all(stats.unacked);
  queue.backlog = manage::measure_backlog(shard.queues().queue(id), stats, queue.traffic, now);
  if (definition->is_delayed())
    samples.add(manage::DelayedStats{queue});
  else
    samples.add(queue);
}

// Every member reports the queue, because its owner may be down.
void sample_members(const Shard& shard, QueueId id, manage::MetricSamples& samples) {
  const broker::Catalog& catalog = shard.catalog();
  const broker::QueueDefinition* queue = catalog.queue(id);
  const broker::NodeDefinition* self = catalog.find_node(shard.sessions().node_name());
  if (queue == nullptr || self == nullptr || !queue->has_members()) return;
  if (queue->owner != self->id && !queue->mirrored_by(self->id)) return;
  if (samples.request().wants_vhost(manage::vhost_name(catalog, queue->vhost)))
    samples.add(manage::MemberStats{catalog, *queue, self->id});
}

void sample_session(const Shard& shard, SessionId id, manage::MetricSamples& samples, WorkBudget& work) {
  const broker::session::Session* session = shard.sessions().session(id);
  if (session == nullptr) return;
  samples.add(manage::SessionListing{shard.catalog(), *session});
  if (!samples.wants<manage::ChannelListing>()) return;
  work.spend(kObjectUnits * session->channels());
  session->for_each_channel([&](const broker::session::Channel& channel) {
    samples.add(manage::ChannelListing{shard.catalog(), *session, channel});
  });
}

void sample_exchange(const Shard& shard, ExchangeId id, manage::MetricSamples& samples) {
  const broker::Exchange* exchange = shard.catalog().exchange(id);
  if (exchange != nullptr) samples.add(manage::ExchangeStats{shard.catalog(), *exchange});
}

template <class Id, class Sample>
void sample_each(std::vector<Id>& ids, WorkBudget& work, const Sample& sample) {
  for (; !ids.empty() && !work.spent(); ids.pop_back()) {
    work.spend(kObjectUnits);
    sample(ids.back());
  }
}

// A cluster has an id only if its definitions come from RabbitMQ.
std::string cluster_id(const broker::Catalog& catalog, const std::string& cluster_name) {
  const broker::ParameterDefinition* id =
      broker::find_parameter(catalog.parameters(VhostId()), {}, "internal_cluster_id");
  if (id == nullptr) return cluster_name;
  std::string text = id->value;
  std::erase(text, '"');
  return text;
}

manage::TrafficCounts traffic_of(const Shard& shard) {
  const broker::ClientCounts& clients = shard.sessions().counts();
  return {clients.messages().front(),
          clients.all_sockets().now,
          clients.all_churn().now,
          clients.sizes,
          shard.queues().statistics().counts().now,
          shard.queues().divergent().count(),
          shard.queues().removals().counts(),
          damage_counts(shard)};
}

}  // namespace

bool MetricSampler::sample_some(const Shard& shard, const Now& now, manage::MetricSamples& samples) {
  if (!std::exchange(is_started_, true)) {
    samples.add_traffic(traffic_of(shard));
    find_objects(shard, samples);
    if (shard.controller() != nullptr) {
      shard.catalog().for_each_vhost([&](const broker::VhostDefinition& vhost) {
        if (samples.request().wants_vhost(vhost.name)) samples.add(manage::VhostStats{vhost});
      });
      find_exchanges(shard.catalog(), samples);
      if (samples.wants<manage::MemberStats>()) with_members_ = manage::queues_with_members(shard.catalog());
    }
  }
  WorkBudget work;
  work.refill(kStepUnits);
  sample_each(queues_, work, [&](QueueId id) { sample_queue(shard, id, now, samples); });
  sample_each(sessions_, work, [&](SessionId id) { sample_session(shard, id, samples, work); });
  sample_each(exchanges_, work, [&](ExchangeId id) { sample_exchange(shard, id, samples); });
  sample_each(with_members_, work, [&](QueueId id) { sample_members(shard, id, samples); });
  return !queues_.empty() || !with_members_.empty() || !sessions_.empty() || !exchanges_.empty();
}

void MetricSampler::find_objects(const Shard& shard, const manage::MetricSamples& samples) {
  const broker::Catalog& catalog = shard.catalog();
  const bool all_vhosts = samples.request().vhosts.empty();
  const auto is_wanted = [&](QueueId id) {
    const broker::QueueDefinition* queue = catalog.queue(id);
    return queue != nullptr && samples.request().wants_vhost(manage::vhost_name(catalog, queue->vhost));
  };
  if (samples.wants<manage::QueueListing>() || samples.wants<manage::DelayedStats>())
    shard.queues().for_each([&](QueueId id) {
      if (shard.queues().has(id) && (all_vhosts || is_wanted(id))) queues_.push_back(id);
    });
  if (samples.wants<manage::SessionListing>() || samples.wants<manage::ChannelListing>())
    shard.sessions().inspect([&](const broker::session::Session& session) {
      const broker::session::SessionState& state = session.session_state();
      if (manage::is_listed(state)) sessions_.push_back(state.self.id);
    });
}

void MetricSampler::find_exchanges(const broker::Catalog& catalog, const manage::MetricSamples& samples) {
  if (!samples.wants<manage::ExchangeStats>()) return;
  catalog.for_each_vhost([&](const broker::VhostDefinition& vhost) {
    if (samples.request().wants_vhost(vhost.name))
      catalog.for_each_exchange(
          vhost.id, [&](const broker::Exchange& exchange) { exchanges_.push_back(exchange.definition.id); });
  });
}

manage::DamageCounts damage_counts(const Shard& shard) {
  manage::DamageCounts counts{.repaired_replicas = shard.queues().mirrors().repaired_replicas(),
                              .damaged_chunks = shard.repair_counts().damaged_chunks,
                              .repaired_chunks = shard.repair_counts().repaired_chunks,
                              .scrub_passes = shard.scrub_counts().passes,
                              .scrubbed_chunks = shard.scrub_counts().chunks};
  shard.queues().for_each([&](QueueId id) {
    const std::optional<broker::ReplicaState> replica = shard.queues().replica_state(id);
    if (replica && replica->trust == broker::Trust::damaged) ++counts.damaged_replicas;
  });
  return counts;
}

manage::NodeStats node_stats(const Shard& shard, manage::ProcessStatus process, std::string_view cluster_name) {
  manage::NodeStats object;
  object.process = std::move(process);
  object.process.alarms = cluster::alarm_names(shard.own_alarms());
  object.alarms_raised = shard.alarms_raised();
  object.process.health = manage::health_of(shard.catalog().find_node(object.process.node));
  object.cluster_name = broker::cluster_name_of(shard.catalog(), cluster_name);
  object.cluster_id = cluster_id(shard.catalog(), object.cluster_name);
  const cluster::Controller* controller = shard.controller();
  if (controller == nullptr) return object;
  object.controller = controller->status();
  object.has_stale_definitions = controller->view().freshness.is_stale();
  if (const registry::Registry& own = shard.registry()->registry(); own.settings().is_on)
    object.service_registry = {.services = own.store().services().all().size(),
                               .instances = own.store().services().instance_count(),
                               .values = own.store().values().all().size(),
                               .bytes = own.store().bytes(),
                               .history_bytes = own.store().values().history_bytes(),
                               .subscriptions = own.subscriptions(),
                               .listeners = own.listeners(),
                               .connections = object.process.registry_connections};
  for (const broker::NodeDefinition& peer : controller->peers()) {
    const bool is_reachable = !controller->detector().is_unreachable(peer.id);
    object.peers.push_back({peer.name, is_reachable, is_reachable && contains(shard.stalled_nodes(), peer.id)});
  }
  object.queues_without_node = shard.catalog().queues_without_node();
  object.suspended_queues = shard.queues().suspended_count();
  return object;
}

}  // namespace warren::shard
