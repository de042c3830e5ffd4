// Operations on exchanges, queues and bindings. They run as a client, which checks permissions and finds errors.
#include <fmt/core.h>

#include <utility>

#include "amqp/json_values.hpp"
#include "base/limits.hpp"
#include "broker/session/checks/deletion.hpp"
#include "broker/session/checks/placement.hpp"
#include "manage/core/operation_table.hpp"
#include "manage/http/responses.hpp"
#include "manage/http/routes.hpp"
#include "manage/protocol/names.hpp"
#include "manage/topology/binding_keys.hpp"

namespace warren::manage {
namespace {

AmqpStep client_step(AmqpTask task, const JsonMap& arguments) {
  AmqpStep step{std::move(task), vhost_in(arguments)};
  step.changes_definitions = true;
  return step;
}

template <class M>
AmqpStep run_method(const M& method, const JsonMap& arguments) {
  AmqpTask task;
  task.step().send(method);
  return client_step(std::move(task), arguments);
}

// A deletion over AMQP removes line breaks from the name, and so means another object. 0.2 has imported such names.
template <class M>
RequestStep run_deletion(const M& method, std::string_view name, const JsonMap& arguments) {
  if (name.find_first_of("\r\n") != name.npos) return AdminResult(invalid_argument("the name contains a line break"));
  return run_method(method, arguments);
}

// The argument `arguments`; empty without it.
Result<amqp::Table, AdminError> table_in(const JsonMap& arguments) {
  amqp::Table table = amqp_table(map_of(arguments, "arguments"));
  if (!amqp::is_encodable(table))
    return invalid_argument(
        fmt::format("arguments are nested more than {} levels deep, or a name is longer than {} bytes",
                    warren::limits::kTableDepthMax, warren::limits::kShortStringBytesMax));
  return table;
}

bool is_durable(const JsonMap& arguments) { return !arguments.contains("durable") || flag_of(arguments, "durable"); }

// Paths have this name for the exchange without a name, which cannot be changed.
bool names_default_exchange(const JsonMap& arguments) {
  return text_of(arguments, "source") == kDefaultExchangeName || text_of(arguments, "exchange") == kDefaultExchangeName;
}

RequestStep refuse_default_exchange() {
  return refuse("operation not permitted on the default exchange", kUnavailable, "access_refused");
}

// ---- exchanges and queues ----

RequestStep declare_exchange(const JsonMap& arguments, const AdminContext&) {
  Result<amqp::Table, AdminError> table = table_in(arguments);
  if (!table) return AdminResult(std::move(table.error()));
  const std::string_view type = text_of(arguments, "type");
  return run_method(amqp::ExchangeDeclare{.exchange = text_of(arguments, "exchange"),
                                          .type = type.empty() ? "direct" : type,
                                          .durable = is_durable(arguments),
                                          .auto_delete = flag_of(arguments, "auto_delete"),
                                          .internal = flag_of(arguments, "internal"),
                                          .arguments = std::move(*table)},
                    arguments);
}

bool exchange_exists(const JsonMap& path, const broker::Catalog& catalog) {
  return catalog.find_exchange(vhost_in_path(path, catalog), text_of(path, "exchange")) != nullptr;
}

// `counts`: the rows of QueryKind::exchange_counts for a delayed exchange.
RequestStep delete_if_nothing_waits(const Rows& counts, const JsonMap& arguments, const AdminContext&) {
  const std::string_view name = text_of(arguments, "exchange");
  const std::string exchange = fmt::format("exchange '{}' in vhost '{}'", name, vhost_in(arguments));
  for (const Row& row : counts) {
    const std::optional<std::int64_t> waiting = integer_of(row.cells, "messages_delayed");
    if (!waiting) continue;
    if (*waiting == 0) return run_deletion(amqp::ExchangeDelete{.exchange = name, .if_unused = true}, name, arguments);
    return refuse(fmt::format("{} in use: it holds delayed messages ({})", exchange, *waiting), kUnavailable,
                  "precondition_failed");
  }
  return refuse(fmt::format("{} may hold delayed messages, but its leader is unavailable", exchange), kTemporary,
                "node_down");
}

RequestStep delete_exchange(const JsonMap& arguments, const AdminContext& context) {
  if (names_default_exchange(arguments)) return refuse_default_exchange();
  const broker::VhostDefinition* vhost = context.catalog.find_vhost(vhost_in(arguments));
  const std::string_view name = text_of(arguments, "exchange");
  // The protocol has no error for an unknown exchange.
  if (vhost == nullptr || context.catalog.find_exchange(vhost->id, name) == nullptr)
    return AdminResult(AdminError{"No such exchange was found", kUnavailable, "not_found", {}});
  const bool if_unused = flag_of(arguments, "if_unused");
  if (!if_unused || context.catalog.find_delayed_queue(vhost->id, name) == nullptr)
    return run_deletion(amqp::ExchangeDelete{.exchange = name, .if_unused = if_unused}, name, arguments);
  if (auto error =
          check_permission(arguments, context, access::Permission::configure, access::Resource::exchange, name))
    return AdminResult(*std::move(error));
  return ShardQueryStep{
      .query = {.kind = QueryKind::exchange_counts, .vhost = vhost->name, .columns = {}, .name = std::string(name)},
      .next_step = delete_if_nothing_waits,
      .arguments = arguments};
}

RequestStep declare_queue(const JsonMap& arguments, const AdminContext& context) {
  Result<amqp::Table, AdminError> table = table_in(arguments);
  if (!table) return AdminResult(std::move(table.error()));
  AmqpStep step = run_method(amqp::QueueDeclare{.queue = text_of(arguments, "queue"),
                                                .durable = is_durable(arguments),
                                                .auto_delete = flag_of(arguments, "auto_delete"),
                                                .arguments = std::move(*table)},
                             arguments);
  const std::string_view name = text_of(arguments, "owner");
  if (name.empty()) return step;
  const broker::NodeDefinition* owner = context.catalog.find_node(name);
  if (owner == nullptr || !broker::takes_new_queues(*owner))
    return AdminResult(invalid_argument(fmt::format("node {} is not a running member that accepts new queues", name)));
  step.task.queue_owner = owner->id;
  return step;
}

bool queue_exists(const JsonMap& path, const broker::Catalog& catalog) {
  return catalog.find_queue(vhost_in_path(path, catalog), text_of(path, "queue")) != nullptr;
}

RequestStep delete_queue(const JsonMap& arguments, const AdminContext& context) {
  if (auto unknown = unknown_vhost(arguments, context)) return AdminResult(std::move(*unknown));
  const broker::QueueDefinition* queue =
      context.catalog.find_queue(context.catalog.find_vhost(vhost_in(arguments))->id, text_of(arguments, "queue"));
  if (queue == nullptr) return AdminResult(AdminError{"No such queue was found", kUnavailable, "not_found", {}});
  const bool if_empty = flag_of(arguments, "if_empty");
  const bool if_unused = flag_of(arguments, "if_unused");
  // An operator can delete a queue whose owner does not respond, and another connection's exclusive queue.
  const bool must_ask_owner = if_empty || if_unused ||
                              (!queue->exclusive() && broker::session::can_await_dead_letters(context.catalog, *queue));
  if (context.user->is_operator() && !must_ask_owner) return propose(broker::DeleteQueue{queue->ref.id});
  return run_deletion(amqp::QueueDelete{.queue = queue->name, .if_unused = if_unused, .if_empty = if_empty},
                      queue->name, arguments);
}

RequestStep purge_queue(const JsonMap& arguments, const AdminContext&) {
  return run_method(amqp::QueuePurge{.queue = text_of(arguments, "queue")}, arguments);
}

// ---- bindings ----

RequestStep no_destination() {
  return AdminResult(invalid_argument("a binding requires a destination queue or exchange"));
}

AdminResult key_of_binding(const AmqpReplies&, const JsonMap& arguments) {
  return JsonValue(text_of(arguments, "properties_key"));
}

RequestStep declare_binding(const JsonMap& arguments, const AdminContext&) {
  if (names_default_exchange(arguments)) return refuse_default_exchange();
  Result<amqp::Table, AdminError> table = table_in(arguments);
  if (!table) return AdminResult(std::move(table.error()));
  const std::string_view source = text_of(arguments, "source");
  const std::string_view queue = text_of(arguments, "queue");
  const std::string_view exchange = text_of(arguments, "exchange");
  const std::string_view key = text_of(arguments, "routing_key");
  if (queue.empty() == exchange.empty()) return no_destination();
  AmqpStep step = client_step({}, arguments);
  step.on_replies = key_of_binding;
  step.arguments["properties_key"] = properties_key(key, *table);
  if (!queue.empty())
    step.task.step().send(
        amqp::QueueBind{.queue = queue, .exchange = source, .routing_key = key, .arguments = std::move(*table)});
  else
    step.task.step().send(amqp::ExchangeBind{
        .destination = exchange, .source = source, .routing_key = key, .arguments = std::move(*table)});
  return step;
}

// The binding that the arguments describe; null: there is none.
const broker::Binding* find_binding(const JsonMap& arguments, const AdminContext& context, const amqp::Table& table) {
  const broker::VhostDefinition* vhost = context.catalog.find_vhost(vhost_in(arguments));
  if (vhost == nullptr) return nullptr;
  const broker::QueueDefinition* queue = context.catalog.find_queue(vhost->id, text_of(arguments, "queue"));
  const broker::Exchange* exchange = context.catalog.find_exchange(vhost->id, text_of(arguments, "exchange"));
  const bool to_queue = !text_of(arguments, "queue").empty();
  if (to_queue ? queue == nullptr : exchange == nullptr) return nullptr;
  const std::string_view wanted = text_of(arguments, "properties_key");
  const std::string key =
      wanted.empty() ? properties_key(text_of(arguments, "routing_key"), table) : std::string(wanted);
  // The key depends on the width of an integer, which JSON cannot express.
  const broker::Binding* equivalent = nullptr;
  for (const broker::Binding& binding : to_queue ? context.catalog.bindings_of(queue->ref.id) : exchange->incoming) {
    if (binding.source->definition.name != text_of(arguments, "source")) continue;
    const broker::BindingDefinition& definition = binding.definition;
    if (is_same_key(properties_key(definition.routing_key, definition.arguments), key)) return &binding;
    if (wanted.empty() && definition.routing_key == text_of(arguments, "routing_key") &&
        amqp::is_equivalent(definition.arguments, table))
      equivalent = &binding;
  }
  return equivalent;
}

RequestStep delete_binding(const JsonMap& arguments, const AdminContext& context) {
  if (names_default_exchange(arguments)) return refuse_default_exchange();
  const Result<amqp::Table, AdminError> table = table_in(arguments);
  if (!table) return AdminResult(table.error());
  const std::string_view queue = text_of(arguments, "queue");
  const std::string_view exchange = text_of(arguments, "exchange");
  if (queue.empty() == exchange.empty()) return no_destination();
  const broker::Binding* binding = find_binding(arguments, context, *table);
  if (binding == nullptr) return AdminResult(AdminError{"No such binding was found", kUnavailable, "not_found", {}});
  const broker::BindingDefinition& definition = binding->definition;
  if (!queue.empty())
    return run_method(amqp::QueueUnbind{.queue = queue,
                                        .exchange = text_of(arguments, "source"),
                                        .routing_key = definition.routing_key,
                                        .arguments = definition.arguments},
                      arguments);
  return run_method(amqp::ExchangeUnbind{.destination = exchange,
                                         .source = text_of(arguments, "source"),
                                         .routing_key = definition.routing_key,
                                         .arguments = definition.arguments},
                    arguments);
}

constexpr Option kDurable{.name = "durable",
                          .value = "true|false",
                          .meaning = "survive a node restart (default: true; false over HTTP, as in RabbitMQ)",
                          .type = ValueType::boolean};
constexpr Option kArguments{.name = "arguments",
                            .value = "json",
                            .meaning = "an object such as {\"x-max-length\":10}",
                            .type = ValueType::object};
constexpr Option kToQueue{.name = "queue", .value = "queue", .meaning = "the destination queue"};
constexpr Option kToExchange{
    .name = "exchange", .value = "exchange", .meaning = "the destination exchange, instead of a queue"};
constexpr Option kBindingKey{.name = "routing_key", .value = "key", .meaning = "the routing key (default: empty)"};

const Operation kTopologyOperations[] = {
    {.name = "declare_exchange",
     .meaning = "Creates an exchange",
     .arguments = {{"exchange"}},
     .options = {{.name = "type", .value = "type", .meaning = "direct, fanout, topic, headers, ... (default: direct)"},
                 kDurable,
                 {.name = "auto_delete", .meaning = "delete the exchange when its last binding is removed"},
                 {.name = "internal", .meaning = "do not allow clients to publish to the exchange"},
                 kArguments},
     .takes_vhost = true,
     .banner = "Declaring exchange '{exchange}' in vhost '{vhost}' ...",
     .run = declare_exchange,
     .required_tag = RequiredTag::management,
     .routes = {{.method = "PUT",
                 .path = "/api/exchanges/{vhost}/{exchange}",
                 .respond = respond_put,
                 .exists = exchange_exists,
                 .defaults = "durable=false"}}},
    {.name = "delete_exchange",
     .meaning = "Deletes an exchange and its bindings",
     .arguments = {{"exchange"}},
     .options = {{.name = "if_unused", .meaning = "only if it has no bindings and holds no delayed messages"}},
     .takes_vhost = true,
     .banner = "Deleting exchange '{exchange}' in vhost '{vhost}' ...",
     .run = delete_exchange,
     .required_tag = RequiredTag::management,
     .routes = {{"DELETE", "/api/exchanges/{vhost}/{exchange}"}}},
    {.name = "declare_binding",
     .meaning = "Binds a queue or an exchange to an exchange, and prints the value for delete_binding --properties-key",
     .arguments = {{"source"}},
     .options = {kToQueue, kToExchange, kBindingKey, kArguments},
     .takes_vhost = true,
     .shape = ResultShape::text,
     .banner = "Binding to exchange '{source}' in vhost '{vhost}' ...",
     .run = declare_binding,
     .required_tag = RequiredTag::management,
     .routes = {{"POST", "/api/bindings/{vhost}/e/{source}/q/{queue}", respond_binding},
                {.method = "POST",
                 .path = "/api/bindings/{vhost}/e/{source}/e/{exchange}",
                 .respond = respond_binding,
                 .id = "declare_binding_between_exchanges"}}},
    {.name = "delete_binding",
     .meaning = "Removes a binding",
     .arguments = {{"source"}},
     .options = {kToQueue,
                 kToExchange,
                 kBindingKey,
                 kArguments,
                 {.name = "properties_key",
                  .value = "key",
                  .meaning = "identify the binding by this key instead of its routing key and arguments"}},
     .takes_vhost = true,
     .banner = "Removing a binding from exchange '{source}' in vhost '{vhost}' ...",
     .run = delete_binding,
     .required_tag = RequiredTag::management,
     .routes = {{"DELETE", "/api/bindings/{vhost}/e/{source}/q/{queue}/{properties_key}"},
                {.method = "DELETE",
                 .path = "/api/bindings/{vhost}/e/{source}/e/{exchange}/{properties_key}",
                 .id = "delete_binding_between_exchanges"}}},
    {.name = "declare_queue",
     .meaning = "Creates a queue",
     .arguments = {{"queue"}},
     .options = {kDurable,
                 {.name = "auto_delete", .meaning = "delete the queue when its last consumer is gone"},
                 kArguments,
                 {.name = "owner", .value = "node", .meaning = "the node that will own the queue", .api_name = "node"}},
     .takes_vhost = true,
     .banner = "Declaring queue '{queue}' in vhost '{vhost}' ...",
     .run = declare_queue,
     .required_tag = RequiredTag::management,
     .routes = {{.method = "PUT",
                 .path = "/api/queues/{vhost}/{queue}",
                 .respond = respond_put,
                 .exists = queue_exists,
                 .defaults = "durable=false"}}},
    {.name = "delete_queue",
     .meaning =
         "Deletes a queue and its messages; an unconditional delete works even if its node is down or lost its data",
     .arguments = {{"queue"}},
     .options = {{.name = "if_empty", .letter = 'e', .meaning = "only if it has no messages"},
                 {.name = "if_unused", .letter = 'u', .meaning = "only if it has no consumers"},
                 {.name = "force", .meaning = "ignored; accepted for compatibility"}},
     .takes_vhost = true,
     .banner = "Deleting queue '{queue}' in vhost '{vhost}' ...",
     .run = delete_queue,
     .required_tag = RequiredTag::management,
     .routes = {{"DELETE", "/api/queues/{vhost}/{queue}"}}},
    {.name = "purge_queue",
     .meaning = "Removes the ready messages of a queue",
     .arguments = {{"queue"}},
     .takes_vhost = true,
     .banner = "Purging queue '{queue}' in vhost '{vhost}' ...",
     .run = purge_queue,
     .required_tag = RequiredTag::management,
     .routes = {{"DELETE", "/api/queues/{vhost}/{queue}/contents"}}},
};

}  // namespace

std::span<const Operation> topology_operations() { return kTopologyOperations; }

}  // namespace warren::manage
