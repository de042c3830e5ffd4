#include "manage/definitions/import_run.hpp"

#include "tests/manage/definitions/samples.hpp"

namespace warren::manage::testing {
namespace {

std::vector<ImportCommand> commands_of(const broker::Catalog& catalog, std::string_view json) {
  auto commands = read_definitions(json, {catalog, 7});
  REQUIRE(commands.ok());
  return *std::move(commands);
}

std::string queues(int count) {
  std::string json = R"({"vhosts": [{"name": "v"}], "queues": [)";
  for (int i = 0; i < count; ++i)
    json += (i == 0 ? "" : ",") + (R"({"vhost": "v", "name": "q)" + std::to_string(i)) + "\"}";
  return json + "]}";
}

}  // namespace

TEST_CASE("a stage waits for the replies of the earlier one") {
  broker::Catalog catalog;
  ImportRun run(commands_of(catalog, queues(1)), {NodeId(1)}, 7);
  const std::vector<broker::Command> vhosts = run.take(catalog);
  REQUIRE(vhosts.size() == 1);
  CHECK(run.take(catalog).empty());
  REQUIRE(catalog.apply(vhosts.front()).ok());
  run.on_reply({});
  const std::vector<broker::Command> declared = run.take(catalog);
  REQUIRE(declared.size() == 1);
  const broker::QueueDefinition& queue = std::get<broker::DeclareQueue>(declared.front()).queue;
  CHECK(queue.vhost == catalog.find_vhost("v")->id);
  CHECK(queue.owner == NodeId(1));
  CHECK_FALSE(run.is_finished());
  run.on_reply({});
  CHECK(run.is_finished());
  CHECK(run.error().empty());
}

TEST_CASE("the number of unfinished commands is limited") {
  broker::Catalog catalog;
  REQUIRE(catalog.apply(broker::AddVhost{"v"}).ok());
  ImportRun run(commands_of(catalog, queues(100)), {NodeId(1), 4}, 7);
  CHECK(run.take(catalog).size() == ImportRun::kPendingMax);
  CHECK(run.take(catalog).empty());
  run.on_reply({});
  CHECK(run.take(catalog).size() == 1);
}

TEST_CASE("an import ends at the first error, after the replies to the other commands") {
  broker::Catalog catalog;
  REQUIRE(catalog.apply(broker::AddVhost{"v"}).ok());
  ImportRun run(commands_of(catalog, queues(100)), {NodeId(1)}, 7);
  const std::size_t taken = run.take(catalog).size();
  run.on_reply(broker::ClientError{amqp::ReplyCode::precondition_failed, "the queue limit is reached"});
  CHECK(run.take(catalog).empty());
  for (std::size_t i = 1; i < taken; ++i) {
    CHECK_FALSE(run.is_finished());
    run.on_reply({});
  }
  CHECK(run.is_finished());
  CHECK(run.error() ==
        "the import stopped partway, and the definitions imported so far remain: the queue limit is reached");
}

TEST_CASE("an import accepts the deduplication arguments that an older release has stored") {
  broker::Catalog catalog;
  import_file(catalog, R"({"vhosts": [{"name": "v"}],
      "exchanges": [{"vhost": "v", "name": "e", "type": "direct", "arguments": {"x-message-deduplication": true}}],
      "queues": [
        {"vhost": "v", "name": "invalid", "durable": true, "arguments": {"x-message-deduplication": "perhaps"}},
        {"vhost": "v", "name": "stream", "durable": true,
         "arguments": {"x-queue-type": "stream", "x-message-deduplication": true}}]})");
  const VhostId vhost = catalog.find_vhost("v")->id;
  CHECK(catalog.find_exchange(vhost, "e") != nullptr);
  CHECK(catalog.find_queue(vhost, "invalid") != nullptr);
  CHECK(catalog.find_queue(vhost, "stream") != nullptr);
}

TEST_CASE("an import into a vhost that was deleted fails") {
  broker::Catalog catalog;
  REQUIRE(catalog.apply(broker::AddVhost{"v"}).ok());
  ImportRun run(commands_of(catalog, queues(1)), {NodeId(1)}, 7);
  REQUIRE(catalog.apply(broker::DeleteVhost{"v"}).ok());
  CHECK(run.take(catalog).empty());
  CHECK(run.is_finished());
  CHECK(run.error().ends_with("virtual host 'v' was deleted"));
}

}  // namespace warren::manage::testing
