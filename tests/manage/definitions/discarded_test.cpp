#include "manage/definitions/discarded.hpp"

#include "tests/manage/definitions/samples.hpp"

namespace warren::manage::testing {
namespace {

using Texts = std::vector<std::string>;

struct SplitFixture {
  SplitFixture() {
    for (broker::Catalog* side : {&loser, &winner})
      import_file(*side, R"({
        "users": [{"name": "al", "password_hash": "kI3GChNpte2FApYFXScl+0dIluk=", "tags": ""},
                  {"name": "bob", "password_hash": "kI3GChNpte2FApYFXScl+0dIluk=", "tags": ""}],
        "vhosts": [{"name": "v"}],
        "permissions": [{"user": "bob", "vhost": "v", "configure": "c", "write": "w", "read": "r"}],
        "policies": [{"name": "p", "vhost": "v", "pattern": "q", "definition": {"max-length": 3}}],
        "queues": [{"name": "q", "vhost": "v"}, {"name": "r", "vhost": "v"}],
        "bindings": [{"source": "amq.direct", "vhost": "v", "destination": "q", "routing_key": "k"},
                     {"source": "amq.direct", "vhost": "v", "destination": "r", "routing_key": "k"}]})");
    baseline = take_baseline(loser);
  }

  DiscardedDefinitions compare(bool has_baseline = true) const {
    return find_discarded_definitions({loser, no_registry}, {winner, no_registry}, has_baseline ? &baseline : nullptr);
  }
  static void change_users(broker::Catalog& side) {
    REQUIRE(side.apply(broker::DeleteUser{"bob"}).ok());
    REQUIRE(side.apply(broker::PutUser{{"al", "", {}}}).ok());
  }

  broker::Catalog loser;
  broker::Catalog winner;
  registry::RegistryStore no_registry;
  Baseline baseline;
};

}  // namespace

TEST_CASE_FIXTURE(SplitFixture, "a side that has changed nothing saves nothing, whatever the winner did to users") {
  change_users(winner);
  import_file(winner, R"({"queues": [{"name": "new", "vhost": "v"}]})");
  CHECK(compare().file.empty());
  CHECK(compare().undone.empty());
}

TEST_CASE_FIXTURE(SplitFixture, "importing the saved file gives the winner what only the loser had") {
  import_file(loser, R"({
    "users": [{"name": "cy", "password_hash": "kI3GChNpte2FApYFXScl+0dIluk=", "tags": ""}],
    "vhosts": [{"name": "w"}],
    "permissions": [{"user": "cy", "vhost": "w", "configure": "c", "write": "w", "read": "r"}],
    "policies": [{"name": "p", "vhost": "v", "pattern": "q", "definition": {"max-length": 4}}],
    "queues": [{"name": "q", "vhost": "w", "arguments": {"x-message-ttl": 5}}],
    "exchanges": [{"name": "x", "vhost": "v", "type": "fanout"}],
    "bindings": [{"source": "x", "vhost": "v", "destination": "q", "routing_key": ""}]})");
  const std::string file = compare().file;
  CHECK(file.find("bob") == std::string::npos);
  import_file(winner, file);
  CHECK(exported(winner) == exported(loser));
}

TEST_CASE_FIXTURE(SplitFixture, "the loser's deletions and password changes are listed as undone") {
  change_users(loser);
  const VhostId vhost = loser.find_vhost("v")->id;
  REQUIRE(loser.apply(broker::DeleteQueue{loser.find_queue(vhost, "q")->ref.id}).ok());
  REQUIRE(loser.apply(broker::Unbind{{vhost, "amq.direct", broker::DestinationKind::queue, "r", "k", {}}}).ok());
  CHECK(compare().undone == Texts{"password change of user 'al'", "deletion of user 'bob'",
                                  "deletion of queue 'q' in vhost 'v'",
                                  "deletion of the binding 'k' from 'amq.direct' to 'r' in vhost 'v'"});
  CHECK(compare(false).undone == Texts{"a possible password change of user 'al'", "a possible deletion of user 'bob'"});
}

TEST_CASE_FIXTURE(SplitFixture, "a narrowed permission and a redeclared queue are listed as undone") {
  REQUIRE(loser.apply(broker::SetPermission{"v", "bob", "", "", ""}).ok());
  import_file(loser, R"({"queues": [{"name": "s", "vhost": "v", "arguments": {"x-max-length": 50}}]})");
  import_file(winner, R"({"queues": [{"name": "t", "vhost": "v"}, {"name": "s", "vhost": "v"}]})");
  const DiscardedDefinitions found = compare();
  REQUIRE(found.undone.size() == 2);
  CHECK(found.undone[0].starts_with("change of "));
  CHECK(found.undone[1] == "properties of queue 's' in vhost 'v'");
  CHECK(found.file.find("x-max-length") != std::string::npos);
}

TEST_CASE_FIXTURE(SplitFixture, "the saved file does not bring back a password that the winner has replaced") {
  broker::UserDefinition tagged = *loser.find_user("al");
  tagged.tags = {"monitoring"};
  REQUIRE(loser.apply(broker::PutUser{tagged}).ok());
  REQUIRE(winner.apply(broker::PutUser{{"al", "", {}}}).ok());
  import_file(winner, compare().file);
  CHECK(winner.find_user("al")->tags == tagged.tags);
  CHECK(winner.find_user("al")->password_hash.empty());
}

TEST_CASE_FIXTURE(SplitFixture, "the permissions of a user that the winner has deleted are not saved") {
  REQUIRE(winner.apply(broker::DeleteUser{"bob"}).ok());
  REQUIRE(loser.apply(broker::SetPermission{"v", "bob", ".*", ".*", ".*"}).ok());
  CHECK(compare().file.empty());
}

}  // namespace warren::manage::testing
