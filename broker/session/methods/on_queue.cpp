// Methods of the class queue.
#include <string>
#include <utility>

#include "broker/catalog/assignment/partitions.hpp"
#include "broker/catalog/checks.hpp"
#include "broker/catalog/control_commands.hpp"
#include "broker/queue/arguments.hpp"
#include "broker/queue/queue_types.hpp"
#include "broker/queue/string_arguments.hpp"
#include "broker/session/channel/stream_consumers.hpp"
#include "broker/session/checks/deletion.hpp"
#include "broker/session/checks/placement.hpp"
#include "broker/session/checks/route_targets.hpp"
#include "broker/session/methods/access.hpp"
#include "broker/session/methods/handlers.hpp"
#include "broker/session/methods/names.hpp"
#include "broker/session/methods/partition_walk.hpp"
#include "broker/session/methods/waiting_method.hpp"

namespace warren::broker::session {
namespace {

using amqp::ReplyCode;

constexpr std::string_view kGeneratedQueuePrefix = "amq.gen-";

void reply_declared(MethodContext& ctx, const amqp::QueueDeclare& method, std::string_view name, std::uint32_t ready,
                    std::uint32_t consumers) {
  ++ctx.step.counts.churn().queue_declared;
  if (ctx.channel.catalog_reply == ProposalOutcome::changed) ++ctx.step.counts.churn().queue_created;
  ctx.channel.last_queue = std::string(name);
  if (!method.nowait)
    ctx.reply(amqp::QueueDeclareOk{.queue = name, .message_count = ready, .consumer_count = consumers});
}

// A queue with members can be declared and deleted while it waits for an owner. `queue`: null if there is none.
bool lacks_owner(const MethodContext& ctx, const QueueDefinition* queue) {
  return queue != nullptr && queue->has_members() && check_owner_up(ctx, *queue).has_value();
}

// A passive declaration postpones expiry, but must not keep an auto-delete queue for good (QueueUse::on_declared()).
bool counts_as_use(const amqp::QueueDeclare& method, const QueueDefinition& queue, const Catalog& catalog) {
  if (!method.passive || !queue.auto_delete || queue.arguments.find("x-expires") != nullptr) return true;
  const auto policy = catalog.policy_of(queue.ref.id);
  return policy != nullptr && policy->settings.find("expires") != nullptr;
}

// A client's passive declaration asks for the counts, so it needs every partition. Other declarations must succeed,
// or reconnecting clients and the broker's own links could not use the available partitions.
MethodError inspect_partitions(MethodContext& ctx, const amqp::QueueDeclare& method, const QueueDefinition& first) {
  const LinkRole link = ctx.session.client.link;
  if (method.passive && !method.nowait && link == LinkRole::none && !ctx.session.client.internal) {
    const Result<PartitionTotals, PartitionDelay> totals = count_every_partition(ctx, first);
    if (!totals) return outcome_of_delay(ctx, first, totals.error());
    reply_declared(ctx, method, first.name, totals->ready, totals->consumers);
  } else if (const std::optional<PartitionTotals> totals = count_partitions(ctx, first)) {
    // Federation only asks whether consumers are waiting for messages.
    const bool may_seem_empty = totals->is_incomplete && totals->ready == 0 && link != LinkRole::federation;
    reply_declared(ctx, method, first.name, may_seem_empty ? 1 : totals->ready, totals->consumers);
  }
  return {};
}

// Asks for the counts of queue.declare-ok.
MethodError inspect(MethodContext& ctx, const amqp::QueueDeclare& method, const QueueDefinition& queue) {
  if (queue.is_partition()) return inspect_partitions(ctx, method, queue);
  if (lacks_owner(ctx, &queue)) {
    reply_declared(ctx, method, queue.name, 0, 0);
    return {};
  }
  const bool for_link = ctx.session.client.link == LinkRole::federation;
  const bool is_use = !for_link && counts_as_use(method, queue, ctx.step.catalog);
  ctx.request(queue, Inspect{ctx.session.self, ctx.channel.ref, is_use, for_link});
  return {};
}

ClientError refuse_deletion(const MethodContext& ctx, std::string_view name, std::string_view reason) {
  return precondition_failed(describe_queue(name, ctx.session.vhost_name) + ' ' + std::string(reason));
}

// Without a majority the proposal would wait, and could delete messages that other nodes confirm meanwhile.
MethodError propose_deletion(MethodContext& ctx, const QueueDefinition& queue, std::uint64_t agreed_under) {
  if (ctx.step.catalog.cluster_state().reported == ClusterMode::minority)
    return refuse_deletion(ctx, queue.name, "cannot be deleted while no majority of the cluster is reachable");
  ctx.propose(DeleteQueue{queue.ref.id, agreed_under});
  return {};
}

// A deletion with conditions needs the agreement of every partition (decision 71). After its agreement, a partition
// accepts a publish only when a veto is committed. So none is asked unless the deletion is likely to succeed: the
// counts allow it, every partition's node responds, and the cluster can commit.
MethodError delete_partitioned(MethodContext& ctx, const amqp::QueueDelete& method, const QueueDefinition& queue) {
  const bool has_condition = method.if_unused || method.if_empty;
  if (has_condition)
    if (MethodError failure = check_all_owners_up(ctx, queue)) return failure;
  if (!is_collecting_agreements(ctx.channel, queue)) {
    const std::optional<PartitionTotals> totals = count_partitions(ctx, queue);
    if (!totals) return {};
    if (method.if_unused && totals->consumers != 0) return refuse_deletion(ctx, queue.name, "in use");
    if (method.if_empty && totals->ready != 0) return refuse_deletion(ctx, queue.name, "not empty");
    if (has_condition && !ctx.step.catalog.cluster_state().allows(Activity::clean_up, ctx.step.now.instant_ms))
      return refuse_deletion(ctx, queue.name,
                             "cannot be deleted with if-empty or if-unused while a node is unreachable");
    ctx.channel.deleted_message_count = totals->ready;
  }
  const Delete request{ctx.session.self, ctx.channel.ref, method.if_unused, method.if_empty};
  // A partition agrees only after it has passed on its dead letters.
  const bool must_ask =
      has_condition || (can_await_dead_letters(ctx.step.catalog, queue) && !check_all_owners_up(ctx, queue));
  const std::optional<std::uint64_t> agreed_under = must_ask ? collect_agreements(ctx, queue, request) : 0;
  return agreed_under ? propose_deletion(ctx, queue, has_condition ? *agreed_under : 0) : MethodError();
}

// Declaring the direct reply-to queue checks whether its consumer exists.
MethodError declare_reply_queue(MethodContext& ctx, const amqp::QueueDeclare& method, const std::string& name) {
  constexpr std::uint32_t kOneConsumer = 1;
  if (name == kReplyQueueName) {
    reply_declared(ctx, method, name, 0, kOneConsumer);
    return {};
  }
  const std::optional<ReplyAddress> address = read_reply_address(name);
  if (!address || !is_available(ctx.step.catalog, address->session.node, ctx.session.self.node))
    return queue_not_found(name, ctx.session.vhost_name);
  ctx.step.session_messages.push_back(
      {address->session,
       ReplyConsumerCheck{address->channel, address->secret, ctx.session.self, ctx.channel.ref, ctx.session.vhost}});
  ctx.await_reply({{}, address->session.node});
  return {};
}

QueueDefinition wanted_queue(const MethodContext& ctx, const amqp::QueueDeclare& method, const std::string& name) {
  QueueDefinition wanted;
  wanted.vhost = ctx.session.vhost;
  wanted.name = name;
  wanted.durable = method.durable && !method.exclusive;
  wanted.auto_delete = method.auto_delete;
  if (method.exclusive) wanted.exclusive_owner = ctx.session.self;
  wanted.arguments = method.arguments;
  if (!wanted.arguments.empty()) {
    const QueueDefinition* existing = ctx.step.catalog.find_queue(wanted.vhost, name);
    convert_string_arguments(wanted.arguments, existing == nullptr ? nullptr : &existing->arguments);
  }
  const VhostDefinition* vhost = ctx.step.catalog.vhost(wanted.vhost);
  const QueueType of_node = ctx.step.settings.queue_defaults.type;
  wanted.type = wanted_type(wanted, vhost == nullptr ? of_node : default_type_of(vhost->metadata, of_node));
  return wanted;
}

// Dead letters are published with the permissions of the user who declares the queue.
MethodError check_dead_letter_permissions(MethodContext& ctx, const QueueDefinition& wanted) {
  const amqp::Value* exchange = wanted.arguments.find(kDeadLetterExchangeArgument);
  if (exchange == nullptr || exchange->text() == nullptr) return {};
  if (MethodError failure = check_queue_permission(ctx, Permission::read, wanted.name)) return failure;
  if (MethodError failure = check_exchange_permission(ctx, Permission::write, *exchange->text())) return failure;
  const amqp::Value* key = wanted.arguments.find("x-dead-letter-routing-key");
  if (key == nullptr || key->text() == nullptr) return check_forwarding(ctx, Permission::write, *exchange->text());
  return check_forwarding(ctx, Permission::write, *exchange->text(), *key->text());
}

// Checks a declaration for which no queue exists, and adds the node's defaults to it.
MethodError complete_declaration(MethodContext& ctx, QueueDefinition& wanted) {
  const SessionState& session = ctx.session;
  if (MethodError failure = check_argument_count(wanted.arguments)) return failure;
  if (MethodError failure = check_dead_letter_permissions(ctx, wanted)) return failure;
  if (wanted.has_members() && !ctx.channel.generated_name.empty())
    return precondition_failed("Cannot declare a server-named queue for type " +
                               std::string(queue_type_info(wanted.type).erlang_name));
  if (MethodError failure = check_new_queue(wanted, session.vhost_name)) return failure;
  if (MethodError failure = check_controls_supported(ctx.step.catalog, wanted)) return failure;
  if (MethodError failure = check_policy_search(ctx.step.catalog, wanted.vhost, wanted.name, wanted.type))
    return failure;
  add_defaults(ctx.step.catalog, ctx.step.settings.queue_defaults, wanted);
  if (wanted.arguments.find(kPartitionsArgument) != nullptr)
    if (MethodError failure = check_partitionable(wanted, session.vhost_name, ctx.step.catalog.feature_level()))
      return failure;
  return {};
}

MethodError declare_new(MethodContext& ctx, QueueDefinition wanted) {
  const SessionState& session = ctx.session;
  if (MethodError failure = complete_declaration(ctx, wanted)) return failure;
  if (MethodError failure = check_queue_limit(ctx.step.catalog, wanted)) return failure;
  const QueuePlacement placement =
      place_queue(ctx.step.catalog, ctx.session.self, wanted, ctx.step.settings.queue_master_locator, ctx.step.rng);
  wanted.owner = session.client.queue_owner ? session.client.queue_owner : placement.owner;
  wanted.declared_on = placement.declared_on;
  ctx.session.owns_exclusive_queues |= wanted.exclusive();
  ctx.propose(DeclareQueue{std::move(wanted)});
  return {};
}

// The clients of a killed node connect to another one at once, and declare their transient queues again. Nothing proves
// that the node has crashed, so only the queue that a client asks for is deleted. Returns whether the method waits.
bool replace_ending_queue(MethodContext& ctx, const QueueDefinition& queue) {
  const Catalog& catalog = ctx.step.catalog;
  if (catalog.peer(queue.owner).seems_gone) {
    ctx.channel.replaces_queue = true;
    ctx.propose(DeleteQueue{queue.ref.id});
    return true;
  }
  if (catalog.cluster_state().is_majority_lost || ctx.session.is_closed_by_broker) return false;
  ctx.channel.awaiting = ChannelWait::cluster;
  return true;
}

// The name to declare: given, generated now, or generated at the first attempt.
Result<std::string, ClientError> name_to_declare(MethodContext& ctx, const amqp::QueueDeclare& method) {
  Channel& channel = ctx.channel;
  if (!channel.generated_name.empty()) return channel.generated_name;
  const std::string name = clean_name(method.queue);
  if (name.empty()) {
    channel.generated_name = generate_name(kGeneratedQueuePrefix, ctx.step.secrets);
    return channel.generated_name;
  }
  if (name.starts_with(kReservedPrefix))
    return ClientError{ReplyCode::access_refused, "queue name '" + name + "' contains reserved prefix 'amq.*'"};
  return name;
}

}  // namespace

// The probe asks for a reply consumer that cannot exist. Any version answers that at once, through the same lane.
void request_removal(MethodContext& ctx, const QueueDefinition& queue, QueueCommand request) {
  Channel& channel = ctx.channel;
  const bool has_answered = std::exchange(channel.probe, OwnerProbe::none) == OwnerProbe::answered &&
                            channel.pending_request.owner_node == queue.owner;
  if (has_answered || queue.owner == ctx.session.self.node) return ctx.request(queue, std::move(request));
  ctx.step.session_messages.push_back(
      {{SessionId(), queue.owner, 0}, ReplyConsumerCheck{{}, 0, ctx.session.self, channel.ref, ctx.session.vhost}});
  channel.probe = OwnerProbe::sent;
  ctx.await_reply({queue.ref, queue.owner});
}

MethodError on(MethodContext& ctx, const amqp::QueueDeclare& method) {
  const SessionState& session = ctx.session;
  const std::string clean = clean_name(method.queue);
  if (clean.starts_with(kReplyQueueName)) return declare_reply_queue(ctx, method, clean);
  if (method.passive) {
    if (MethodError failure = check_any_queue_permission(ctx, clean)) return failure;
    Result<const QueueDefinition*, ClientError> queue = find_usable_queue(ctx, clean);
    if (const QueueDefinition* listed = ctx.step.catalog.find_queue(session.vhost, clean);
        !queue && lacks_owner(ctx, listed))
      return inspect(ctx, method, *listed);
    if (!queue) return queue.error();
    return ctx.awaits_other_shards() ? MethodError() : inspect(ctx, method, **queue);
  }
  Result<std::string, ClientError> name = name_to_declare(ctx, method);
  if (!name) return name.error();
  if (MethodError failure = check_queue_permission(ctx, Permission::configure, *name)) return failure;
  QueueDefinition wanted = wanted_queue(ctx, method, *name);
  if (std::exchange(ctx.channel.replaces_queue, false)) ctx.channel.catalog_reply = ProposalOutcome::none;
  const QueueDefinition* existing = ctx.step.catalog.find_queue(session.vhost, *name);
  if (existing == nullptr) {
    // This method created the queue, and another session has deleted it. If the queue existed before and is now gone,
    // declare it.
    if (ctx.channel.catalog_reply == ProposalOutcome::changed) {
      reply_declared(ctx, method, *name, 0, 0);
      return {};
    }
    return declare_new(ctx, std::move(wanted));
  }
  // The other partitions of a queue are on healthy nodes.
  if (ctx.step.catalog.is_ending(*existing) && !existing->is_partition()) {
    QueueDefinition successor = wanted;
    if (MethodError failure = complete_declaration(ctx, successor)) return failure;
    if (replace_ending_queue(ctx, *existing)) return {};
  }
  if (MethodError failure = existing->has_members() ? MethodError() : check_owner_up(ctx, *existing)) return failure;
  if (MethodError failure = check_type_supported(*existing, session.vhost_name)) return failure;
  if (MethodError failure = check_equivalence(*existing, wanted, session.vhost_name,
                                              ctx.step.settings.queue_defaults.relaxes_redeclaration))
    return failure;
  if (ctx.awaits_other_shards()) return {};
  if (ctx.channel.catalog_reply != ProposalOutcome::changed) return inspect(ctx, method, *existing);
  reply_declared(ctx, method, *name, 0, 0);
  return {};
}

MethodError on_inspect_reply(MethodContext& ctx, const InspectReply& counted) {
  amqp::QueueDeclare method;
  amqp::decode(amqp::method_arguments(ctx.channel.method_payload), method);
  const std::string name = ctx.channel.generated_name.empty() ? clean_name(method.queue) : ctx.channel.generated_name;
  if (counted.status != RequestStatus::processed) {
    if (method.passive) return queue_not_found(name, ctx.session.vhost_name);
    // The queue was deleted during the request, but the client wants it to exist.
    const QueueDefinition* current = ctx.step.catalog.find_queue(ctx.session.vhost, name);
    if (current == nullptr || current->ref.id != ctx.channel.pending_request.queue.id) return retry_method(ctx);
    // The owner is unreachable, or does not know whether its deletion was committed. A declaration committed after the
    // deletion creates the queue again. Otherwise it changes nothing, and the method is retried.
    return declare_new(ctx, wanted_queue(ctx, method, name));
  }
  reply_declared(ctx, method, name, counted.ready, counted.consumers);
  return {};
}

MethodError on_reply_consumer_status(MethodContext& ctx, const ReplyConsumerStatus& answer) {
  if (ctx.channel.probe == OwnerProbe::sent) {
    ctx.channel.probe = OwnerProbe::answered;
    return retry_method(ctx);
  }
  amqp::QueueDeclare method;
  amqp::decode(amqp::method_arguments(ctx.channel.method_payload), method);
  const std::string name = clean_name(method.queue);
  if (!answer.alive) return queue_not_found(name, ctx.session.vhost_name);
  constexpr std::uint32_t kOneConsumer = 1;
  reply_declared(ctx, method, name, 0, kOneConsumer);
  return {};
}

namespace {

// Returns the binding of a queue.bind or queue.unbind, with defaults for omitted names.
template <class Method>
Result<Bind, ClientError> queue_binding(const MethodContext& ctx, const Method& method) {
  Result<std::string, ClientError> queue = queue_name_or_last(ctx, clean_name(method.queue));
  if (!queue) return queue.error();
  const bool short_form = method.queue.empty() && method.routing_key.empty();
  return Bind{ctx.session.vhost,
              clean_name(method.exchange),
              DestinationKind::queue,
              *queue,
              short_form ? *queue : std::string(method.routing_key),
              method.arguments};
}

}  // namespace

MethodError on(MethodContext& ctx, const amqp::QueueBind& method) {
  if (ctx.channel.catalog_reply != ProposalOutcome::none) {
    if (!method.nowait) ctx.reply(amqp::QueueBindOk{});
    return {};
  }
  Result<Bind, ClientError> binding = queue_binding(ctx, method);
  if (!binding) return binding.error();
  if (MethodError failure = check_binding_access(ctx, *binding)) return failure;
  if (MethodError failure = check_binding_endpoints(ctx.step.catalog, *binding)) return failure;
  if (Result<const QueueDefinition*, ClientError> queue = find_usable_queue(ctx, binding->destination); !queue)
    return queue.error();
  if (MethodError failure = check_binding_arguments(ctx.step.catalog, *binding)) return failure;
  // An existing binding changes nothing in the catalog, so it needs no proposal.
  if (ctx.step.catalog.find_binding(*binding) == nullptr) {
    if (MethodError failure = check_argument_count(binding->arguments)) return failure;
    ctx.propose(std::move(*binding));
  } else if (!ctx.awaits_other_shards() && !method.nowait) {
    ctx.reply(amqp::QueueBindOk{});
  }
  return {};
}

MethodError on(MethodContext& ctx, const amqp::QueueUnbind& method) {
  if (ctx.channel.catalog_reply != ProposalOutcome::none) {
    ctx.reply(amqp::QueueUnbindOk{});
    return {};
  }
  Result<Bind, ClientError> binding = queue_binding(ctx, method);
  if (!binding) return binding.error();
  if (MethodError failure = check_binding_access(ctx, *binding)) return failure;
  const QueueDefinition* existing = ctx.step.catalog.find_queue(binding->vhost, binding->destination);
  if (existing != nullptr)
    if (MethodError failure = check_owner_up(ctx, *existing)) return failure;
  if (ctx.step.catalog.find_binding(*binding) != nullptr)
    if (Result<const QueueDefinition*, ClientError> queue = find_usable_queue(ctx, binding->destination); !queue)
      return queue.error();
  if (ctx.step.catalog.find_binding(*binding) != nullptr)
    ctx.propose(Unbind{std::move(*binding)});
  else if (!ctx.awaits_other_shards())
    ctx.reply(amqp::QueueUnbindOk{});
  return {};
}

MethodError on(MethodContext& ctx, const amqp::QueuePurge& method) {
  Result<std::string, ClientError> name = queue_name_or_last(ctx, method.queue);
  if (!name) return name.error();
  if (MethodError failure = check_queue_permission(ctx, Permission::read, *name)) return failure;
  Result<const QueueDefinition*, ClientError> queue = find_usable_queue(ctx, *name);
  if (!queue) return queue.error();
  if (MethodError failure = refuse_for_stream(ctx, **queue, "queue.purge")) return failure;
  if (!(*queue)->is_partition()) {
    request_removal(ctx, **queue, Purge{ctx.session.self, ctx.channel.ref});
    return MethodError();
  }
  if (MethodError failure = check_all_owners_up(ctx, **queue)) return failure;
  const std::optional<PartitionTotals> totals = purge_partitions(ctx, **queue);
  if (totals && !method.nowait) ctx.reply(amqp::QueuePurgeOk{.message_count = totals->ready});
  return {};
}

MethodError on_purge_reply(MethodContext& ctx, const PurgeReply& purged) {
  amqp::QueuePurge method;
  amqp::decode(amqp::method_arguments(ctx.channel.method_payload), method);
  if (purged.status != RequestStatus::processed) {
    const QueueDefinition* queue = ctx.step.catalog.queue(purged.queue.id);
    if (queue == nullptr) return queue_not_found(method.queue, ctx.session.vhost_name);
    return precondition_failed(
        "the purge of " + describe_queue(queue->name, ctx.session.vhost_name) +
        " is not confirmed: the queue's owner or a majority of its replicas is unavailable, or the queue is suspended");
  }
  if (!method.nowait) ctx.reply(amqp::QueuePurgeOk{.message_count = purged.messages});
  return {};
}

MethodError on(MethodContext& ctx, const amqp::QueueDelete& method) {
  Channel& channel = ctx.channel;
  if (channel.catalog_reply != ProposalOutcome::none) {
    if (!method.nowait) ctx.reply(amqp::QueueDeleteOk{.message_count = channel.deleted_message_count});
    return {};
  }
  Result<std::string, ClientError> name = queue_name_or_last(ctx, clean_name(method.queue));
  if (!name) return name.error();
  // Deleting the direct reply-to queue does nothing.
  if (!name->starts_with(kReplyQueueName))
    if (MethodError failure = check_queue_permission(ctx, Permission::configure, *name)) return failure;
  const QueueDefinition* existing = ctx.step.catalog.find_queue(ctx.session.vhost, *name);
  if (existing == nullptr) {
    channel.deleted_message_count = 0;
    if (!ctx.awaits_other_shards() && !method.nowait) ctx.reply(amqp::QueueDeleteOk{});
    return {};
  }
  const bool has_crashed = !existing->durable && ctx.step.catalog.peer(existing->owner).seems_gone;
  if ((lacks_owner(ctx, existing) || has_crashed) && !method.if_unused && !method.if_empty) {
    channel.deleted_message_count = 0;
    return propose_deletion(ctx, *existing, 0);
  }
  Result<const QueueDefinition*, ClientError> queue = find_deletable_queue(ctx, *name);
  if (!queue) return queue.error();
  if ((*queue)->is_partition()) return delete_partitioned(ctx, method, **queue);
  request_removal(
      ctx, **queue,
      Delete{ctx.session.self, channel.ref, method.if_unused, method.if_empty, std::string(ctx.session.user())});
  return {};
}

MethodError on_delete_reply(MethodContext& ctx, const DeleteReply& answer) {
  amqp::QueueDelete method;
  amqp::decode(amqp::method_arguments(ctx.channel.method_payload), method);
  const std::string name = method.queue.empty() ? ctx.channel.last_queue : clean_name(method.queue);
  switch (answer.status) {
    case DeleteReply::DeleteStatus::in_use: return refuse_deletion(ctx, name, "in use");
    case DeleteReply::DeleteStatus::not_empty: return refuse_deletion(ctx, name, "not empty");
    case DeleteReply::DeleteStatus::failed: return precondition_failed(answer.failure);
    // The queue has become partitioned since the request was sent.
    case DeleteReply::DeleteStatus::agreed:
      return refuse_deletion(ctx, name, "changed while it was being deleted; try again");
    case DeleteReply::DeleteStatus::gone:
      if (const QueueDefinition* queue = ctx.step.catalog.queue(answer.queue.id)) return owner_down_error(ctx, *queue);
      break;
    case DeleteReply::DeleteStatus::deleted: ctx.note_use(); break;
  }
  ctx.channel.deleted_message_count = answer.ready;
  if (!ctx.awaits_other_shards() && !method.nowait) ctx.reply(amqp::QueueDeleteOk{.message_count = answer.ready});
  return {};
}

}  // namespace warren::broker::session
