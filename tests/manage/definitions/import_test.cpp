#include "manage/definitions/import.hpp"

#include "base/password.hpp"
#include "tests/manage/definitions/samples.hpp"

namespace warren::manage::testing {
namespace {

std::string error_of(std::string_view json, std::string_view only = {}) {
  broker::Catalog catalog;
  REQUIRE(catalog.apply(broker::AddVhost{"/"}).ok());
  const auto commands = read_definitions(json, {catalog, 7, only});
  REQUIRE_FALSE(commands.ok());
  return commands.error();
}

}  // namespace

TEST_CASE("files of every version are imported, and their export is imported without a difference") {
  for (const std::string_view file : {kVersion38, kVersion311, kVersion40}) {
    broker::Catalog catalog;
    import_file(catalog, file);
    const std::string first = exported(catalog);
    broker::Catalog copy;
    import_file(copy, first);
    CHECK(exported(copy) == first);
    // A second import changes nothing.
    const Revision before = copy.revision();
    import_file(copy, first);
    CHECK(copy.revision() == before);
  }
}

TEST_CASE("a file of RabbitMQ 3.8 has its users, limits, policies, queues and bindings") {
  broker::Catalog catalog;
  import_file(catalog, kVersion38);
  CHECK(password_matches(catalog.find_user("admin")->password_hash, "guest"));
  CHECK(password_matches(catalog.find_user("legacy")->password_hash, "test12"));
  CHECK(catalog.find_user("admin")->tags == std::vector<std::string>{"administrator", "monitoring"});
  CHECK(catalog.find_user("legacy")->tags.empty());
  CHECK(catalog.cluster_name() == "rabbit@production");
  const broker::VhostDefinition& orders = *catalog.find_vhost("orders");
  CHECK(orders.limits == broker::VhostLimits{100u, std::nullopt});
  CHECK(catalog.find_permission(orders.id, "legacy")->write == "^orders");
  CHECK(catalog.tenants().topic_permission(orders.id, "legacy", "events")->write == "^eu\\.");
  CHECK(catalog.find_policy(orders.id, broker::PolicyKind::user, "ha")->priority == 5);
  const VhostId root = catalog.find_vhost("/")->id;
  CHECK(catalog.find_policy(root, broker::PolicyKind::operators, "ceiling") != nullptr);
  CHECK(broker::find_parameter(catalog.parameters(root), "shovel", "move") != nullptr);
  const broker::QueueDefinition& queue = *catalog.find_queue(orders.id, "ha.orders");
  CHECK(queue.durable);
  CHECK(amqp::print(queue.arguments) == "{x-message-ttl=60000, x-dead-letter-exchange=dead}");
  CHECK(catalog.binding_count() == 2);
}

TEST_CASE("files of later versions have limits of users and descriptions of vhosts") {
  broker::Catalog catalog;
  import_file(catalog, kVersion311);
  CHECK(catalog.find_user("app")->limits == broker::UserLimits{10u, 200u});
  CHECK(password_matches(catalog.find_user("app")->password_hash, "test12"));
  CHECK(catalog.find_vhost("shop")->metadata == broker::VhostMetadata{"web shop", {"production", "eu"}, "classic"});
  import_file(catalog, kVersion40);
  CHECK(catalog.find_vhost("/")->metadata.description == "Default virtual host");
  CHECK(catalog.find_user("ops")->password_hash.empty());
}

TEST_CASE("a large file is read in several steps") {
  std::string json = R"({"vhosts": [{"name": "v"}], "queues": [)";
  for (int i = 0; i < 5000; ++i)
    json += (i == 0 ? "" : ",") + (R"({"vhost": "v", "name": "q)" + std::to_string(i)) + "\"}";
  const broker::Catalog catalog;
  ImportReader reader(json + "]}", {catalog, 7});
  reader.parse();
  int steps = 1;
  while (reader.step()) ++steps;
  CHECK(steps > 4);
  CHECK(reader.take_result()->size() == 5001);
}

TEST_CASE("existing queues and exchanges stay as they are, and users are overwritten") {
  broker::Catalog catalog;
  import_file(catalog, R"({"users": [{"name": "u", "password": "old"}], "vhosts": [{"name": "/"}],
    "queues": [{"name": "q", "vhost": "/"}], "exchanges": [{"name": "x", "vhost": "/", "type": "fanout"}]})");
  import_file(catalog, R"({"users": [{"name": "u", "password": "new", "tags": "a"}],
    "queues": [{"name": "q", "vhost": "/", "durable": false, "arguments": {"x-queue-type": "quorum"}}],
    "exchanges": [{"name": "x", "vhost": "/", "type": "topic"}, {"name": "amq.direct", "vhost": "/", "type": "topic"}]})");
  const VhostId vhost = catalog.find_vhost("/")->id;
  CHECK(catalog.find_queue(vhost, "q")->durable);
  CHECK(catalog.find_exchange(vhost, "x")->definition.type == "fanout");
  CHECK(password_matches(catalog.find_user("u")->password_hash, "new"));
  CHECK(catalog.find_user("u")->tags.size() == 1);
}

TEST_CASE("bindings of internal exchanges and exclusive queues, which rabbitmqctl does not export, are left out") {
  broker::Catalog catalog;
  import_file(catalog, R"({"vhosts": [{"name": "/"}], "queues": [{"name": "q", "vhost": "/"}], "bindings": [
    {"source": "internal", "vhost": "/", "destination": "q", "destination_type": "queue"},
    {"source": "amq.topic", "vhost": "/", "destination": "internal", "destination_type": "exchange"},
    {"source": "amq.topic", "vhost": "/", "destination": "exclusive", "destination_type": "queue"},
    {"source": "amq.topic", "vhost": "/", "destination": "q", "destination_type": "queue"}]})");
  CHECK(catalog.binding_count() == 1);
}

TEST_CASE("an invalid file is rejected as a whole, with the definition and the reason") {
  struct Row {
    std::string_view file;
    std::string_view error;
  };
  for (
      const Row& row : {
          Row{"[]", "a definitions file must contain a single JSON object"},
          Row{R"({"queues": {}})", "'queues' must be a list"},
          Row{R"({"queues": [5]})", "queue: must be a JSON object"},
          Row{R"({"queues": [{"name": "q", "vhost": "nope"}]})",
              "queue 'q' in vhost 'nope': this virtual host does not exist and is not in the file"},
          Row{R"({"queues": [{"name": "q"}]})",
              "queue 'q': 'vhost' is missing. To import a file exported from a single virtual host, specify "
              "the target virtual host"},
          Row{R"({"queues": [{"name": "q", "vhost": "/", "durable": 5}]})",
              "queue 'q' in vhost '/': 'durable' must be true or false"},
          Row{R"({"queues": [{"name": "q", "vhost": "/", "durable": false, "arguments": {"x-queue-type": "quorum"}}]})",
              "queue 'q' in vhost '/': invalid property 'non-durable' for queue 'q' in "
              "vhost '/'"},
          Row{R"({"exchanges": [{"name": "x", "vhost": "/", "type": "bogus"}]})",
              "exchange 'x' in vhost '/': unknown exchange type 'bogus'"},
          Row{R"({"users": [{"name": "u", "password_hash": "!"}]})",
              "user 'u': 'password_hash' must be the base64 encoding of a salt followed by a SHA-256, SHA-512 or MD5 "
              "digest"},
          Row{R"({"permissions": [{"user": "u", "vhost": "/", "configure": "", "write": "", "read": ""}]})",
              "permission of user 'u' in vhost '/': this user does not exist and is not in the file"},
          Row{R"({"policies": [{"name": "p", "vhost": "/", "pattern": "", "definition": {}}]})",
              "policy 'p' in vhost '/': Validation failed\n\nno policy provided"},
          Row{R"({"parameters": [{"component": "vhost-limits", "vhost": "/", "name": "limits", "value": {"max-queues": "x"}}]})",
              "parameter 'limits' in vhost '/': limits: 'max-queues' must be an integer"},
      }) {
    CAPTURE(row.file);
    CHECK(error_of(row.file) == row.error);
  }
  CHECK(error_of("{").starts_with("invalid JSON"));
}

}  // namespace warren::manage::testing
