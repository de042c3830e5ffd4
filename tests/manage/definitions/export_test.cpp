#include "manage/definitions/export.hpp"

#include "tests/manage/definitions/samples.hpp"

namespace warren::manage::testing {

TEST_CASE("a definition is one line with the keys of RabbitMQ") {
  broker::Catalog catalog;
  import_file(catalog, R"({
    "users": [{"name": "u", "password_hash": "kI3GChNpte2FApYFXScl+0dIluk=", "tags": "a,b", "limits": {"max-channels": 3}}],
    "vhosts": [{"name": "v"}],
    "permissions": [{"user": "u", "vhost": "v", "configure": "c", "write": "w", "read": "r"}],
    "global_parameters": [{"name": "cluster_name", "value": "c"}],
    "parameters": [{"component": "other", "vhost": "v", "name": "s", "value": {"a": 1}}],
    "queues": [{"name": "q", "vhost": "v"}],
    "exchanges": [{"name": "x", "vhost": "v", "type": "fanout"}],
    "bindings": [{"source": "x", "vhost": "v", "destination": "q", "routing_key": "k"}]})");
  CHECK(exported(catalog) ==
        R"({"rabbit_version":"3.13.7","rabbitmq_version":"3.13.7","product_name":"Warren","product_version":"3.13.7",
"users":[
{"name":"u","password_hash":"kI3GChNpte2FApYFXScl+0dIluk=","hashing_algorithm":"rabbit_password_hashing_md5","tags":["a","b"],"limits":{"max-channels":3}}
],
"vhosts":[
{"name":"v","description":"","tags":[],"metadata":{"description":"","tags":[]}}
],
"permissions":[
{"user":"u","vhost":"v","configure":"c","write":"w","read":"r"}
],
"topic_permissions":[],
"global_parameters":[
{"name":"cluster_name","value":"c"}
],
"parameters":[
{"component":"other","name":"s","value":{"a":1},"vhost":"v"}
],
"policies":[],
"queues":[
{"name":"q","durable":true,"auto_delete":false,"arguments":{"x-queue-type":"classic"},"vhost":"v"}
],
"exchanges":[
{"name":"x","type":"fanout","durable":true,"auto_delete":false,"internal":false,"arguments":{},"vhost":"v"}
],
"bindings":[
{"source":"x","destination":"q","destination_type":"queue","routing_key":"k","arguments":{},"vhost":"v"}
]}
)");
}

TEST_CASE("exclusive queues, reserved names and their bindings are not exported") {
  broker::Catalog catalog;
  import_file(catalog, R"({"vhosts": [{"name": "/"}]})");
  const std::string before = exported(catalog);
  const VhostId vhost = catalog.find_vhost("/")->id;
  for (const char* name : {"mine", "amq.gen-1"}) {
    broker::QueueDefinition queue;
    queue.vhost = vhost;
    queue.name = name;
    if (queue.name == "mine") queue.exclusive_owner = {SessionId(1), NodeId(1), 0};
    REQUIRE(catalog.apply(broker::DeclareQueue{queue}).ok());
    REQUIRE(catalog.apply(broker::Bind{vhost, "amq.topic", broker::DestinationKind::queue, name, "k", {}}).ok());
  }
  CHECK(exported(catalog) == before);
}

TEST_CASE("the definitions of one vhost have no vhost, and are imported into another one") {
  broker::Catalog catalog;
  import_file(catalog, kVersion38);
  const std::string text = exported(catalog, "orders");
  CHECK(text.find("\"vhost\"") == text.npos);
  CHECK(text.find("\"users\"") == text.npos);
  REQUIRE(catalog.apply(broker::AddVhost{"copy"}).ok());
  import_file(catalog, text, "copy");
  const std::string copy = exported(catalog, "copy");
  CHECK(copy == text);
  CHECK(copy.find("ha.orders") != copy.npos);
}

}  // namespace warren::manage::testing
