// Definitions files as RabbitMQ writes them, and their import into a catalog.
#pragma once

#include <doctest/doctest.h>

#include <string>
#include <string_view>

#include "manage/definitions/export.hpp"
#include "manage/definitions/import_run.hpp"

namespace warren::manage::testing {

// RabbitMQ 3.8: tags are a string, vhosts contain only names, and a binding of an exclusive queue is left over.
inline constexpr std::string_view kVersion38 = R"({
  "rabbit_version": "3.8.9",
  "users": [
    {"name": "admin", "password_hash": "mI3nUVJ/Re/D2xH7NOd8qv64suMaMpdi78FkIZiy2FlAI6xe",
     "hashing_algorithm": "rabbit_password_hashing_sha256", "tags": "administrator,monitoring"},
    {"name": "legacy", "password_hash": "kI3GChNpte2FApYFXScl+0dIluk=",
     "hashing_algorithm": "rabbit_password_hashing_md5", "tags": ""}],
  "vhosts": [{"name": "/"}, {"name": "orders"}],
  "permissions": [
    {"user": "admin", "vhost": "/", "configure": ".*", "write": ".*", "read": ".*"},
    {"user": "legacy", "vhost": "orders", "configure": "^$", "write": "^orders", "read": "^orders"}],
  "topic_permissions": [{"user": "legacy", "vhost": "orders", "exchange": "events", "write": "^eu\\.", "read": ".*"}],
  "parameters": [
    {"value": {"max-connections": 100, "max-queues": -1}, "vhost": "orders", "component": "vhost-limits", "name": "limits"},
    {"value": {"pattern": ".*", "definition": {"max-length": 100000}, "priority": 0, "apply-to": "queues"},
     "vhost": "/", "component": "operator_policy", "name": "ceiling"},
    {"value": {"src-uri": "amqp://", "src-queue": "incoming", "dest-uri": "amqp://other", "ack-mode": "on-confirm"},
     "vhost": "/", "component": "shovel", "name": "move"}],
  "global_parameters": [
    {"name": "cluster_name", "value": "rabbit@production"},
    {"name": "internal_cluster_id", "value": "rabbitmq-cluster-id-YnJva2Vy"}],
  "policies": [
    {"vhost": "orders", "name": "ha", "pattern": "^ha\\.", "apply-to": "queues",
     "definition": {"ha-mode": "exactly", "ha-params": 2, "ha-sync-mode": "automatic"}, "priority": 5}],
  "queues": [
    {"name": "incoming", "vhost": "/", "durable": true, "auto_delete": false, "arguments": {"x-queue-type": "classic"}},
    {"name": "ha.orders", "vhost": "orders", "durable": true, "auto_delete": false,
     "arguments": {"x-message-ttl": 60000, "x-dead-letter-exchange": "dead"}}],
  "exchanges": [
    {"name": "events", "vhost": "orders", "type": "topic", "durable": true, "auto_delete": false, "internal": false,
     "arguments": {"alternate-exchange": "dead"}},
    {"name": "dead", "vhost": "orders", "type": "fanout", "durable": true, "auto_delete": false, "internal": false,
     "arguments": {}}],
  "bindings": [
    {"source": "events", "vhost": "orders", "destination": "ha.orders", "destination_type": "queue",
     "routing_key": "*.created", "arguments": {}},
    {"source": "amq.headers", "vhost": "orders", "destination": "ha.orders", "destination_type": "queue",
     "routing_key": "", "arguments": {"x-match": "any", "priority": 1}},
    {"source": "events", "vhost": "orders", "destination": "amq.gen-exclusive", "destination_type": "queue",
     "routing_key": "#", "arguments": {}}]
})";

// RabbitMQ 3.11: tags are lists, and vhosts have descriptions.
inline constexpr std::string_view kVersion311 = R"({
  "rabbit_version": "3.11.5", "rabbitmq_version": "3.11.5", "product_name": "RabbitMQ", "product_version": "3.11.5",
  "users": [
    {"name": "app", "hashing_algorithm": "rabbit_password_hashing_sha512", "tags": ["management"],
     "password_hash": "kI3GChuNuIYf8lRbCCxZjgjKwsY19ns6+uFO0zcXRBGA/XGJPYD8OWMy7EB8TaOmAzjP2azv84GbINYwX2cDWb4DHnc=",
     "limits": {"max-connections": 10, "max-channels": 200}}],
  "vhosts": [{"name": "shop", "description": "web shop", "tags": ["production", "eu"], "default_queue_type": "classic",
              "metadata": {"description": "web shop", "tags": ["production", "eu"], "default_queue_type": "classic"}}],
  "permissions": [{"user": "app", "vhost": "shop", "configure": ".*", "write": ".*", "read": ".*"}],
  "topic_permissions": [], "parameters": [], "global_parameters": [], "policies": [],
  "queues": [
    {"name": "carts", "vhost": "shop", "durable": false, "auto_delete": true, "arguments": {"x-max-priority": 5}}],
  "exchanges": [
    {"name": "all", "vhost": "shop", "type": "fanout", "durable": true, "auto_delete": false, "internal": false,
     "arguments": {}},
    {"name": "inner", "vhost": "shop", "type": "direct", "durable": true, "auto_delete": false, "internal": true,
     "arguments": {}}],
  "bindings": [
    {"source": "all", "vhost": "shop", "destination": "inner", "destination_type": "exchange", "routing_key": "",
     "arguments": {}},
    {"source": "inner", "vhost": "shop", "destination": "carts", "destination_type": "queue", "routing_key": "carts",
     "arguments": {}}]
})";

// RabbitMQ 4.0: there are more informational keys, and metadata appears only in its own object.
inline constexpr std::string_view kVersion40 = R"({
  "rabbit_version": "4.0.5", "rabbitmq_version": "4.0.5", "product_name": "RabbitMQ", "product_version": "4.0.5",
  "rabbitmq_definition_format": "cluster", "original_cluster_name": "rabbit@new", "explanation": "exported by a test",
  "users": [{"name": "ops", "password_hash": "", "hashing_algorithm": "rabbit_password_hashing_sha256",
             "tags": ["administrator"], "limits": {}}],
  "vhosts": [{"name": "/", "description": "Default virtual host", "tags": [], "metadata":
               {"description": "Default virtual host", "tags": [], "protected_from_deletion": false}}],
  "permissions": [{"user": "ops", "vhost": "/", "configure": ".*", "write": ".*", "read": ".*"}],
  "policies": [{"vhost": "/", "name": "ttl", "pattern": "^tmp", "apply-to": "classic_queues",
                "definition": {"expires": 3600000}, "priority": 0}],
  "queues": [{"name": "jobs", "vhost": "/", "durable": true, "auto_delete": false,
              "arguments": {"x-queue-type": "classic", "x-max-length": 5000, "x-overflow": "reject-publish"}}],
  "bindings": [{"source": "amq.topic", "vhost": "/", "destination": "jobs", "destination_type": "queue",
                "routing_key": "jobs.#", "arguments": {}}]
})";

// Executes commands as a node does. Returns the error of the import.
inline std::string run_import(broker::Catalog& catalog, std::vector<ImportCommand> commands) {
  ImportRun run(std::move(commands), {NodeId(1), 2}, 7);
  while (!run.is_finished()) {
    const std::vector<broker::Command> taken = run.take(catalog);
    for (const broker::Command& command : taken) {
      const auto applied = catalog.apply(command);
      run.on_reply(applied ? std::nullopt : std::optional(applied.error()));
    }
  }
  return run.error();
}

// Requires: a valid file.
inline void import_file(broker::Catalog& catalog, std::string_view json, std::string_view only = {}) {
  auto commands = read_definitions(json, {catalog, 7, only});
  REQUIRE_MESSAGE(commands.ok(), (commands.ok() ? std::string() : commands.error()));
  CHECK(run_import(catalog, *std::move(commands)) == "");
}

inline std::string exported(const broker::Catalog& catalog, std::string vhost = {}) {
  const std::shared_ptr<TextSource> source = export_source(catalog, std::move(vhost));
  std::string text;
  while (std::holds_alternative<TextContinues>(
      source->step({}, {catalog, std::make_shared<RequestUser>(access::Principal::of_operator()), "node"}, text))) {}
  return text;
}

}  // namespace warren::manage::testing
