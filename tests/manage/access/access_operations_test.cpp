#include <doctest/doctest.h>

#include "base/password.hpp"
#include "tests/manage/core/ask.hpp"

namespace warren::manage::testing {
namespace {

JsonMap user(std::string name) { return JsonMap{{"username", std::move(name)}}; }
JsonMap user(std::string name, std::string password) {
  return with(user(std::move(name)), {{"password", std::move(password)}});
}

JsonMap rule(std::string user, std::string exchange, std::string write) {
  return JsonMap{
      {"username", std::move(user)}, {"exchange", std::move(exchange)}, {"write", std::move(write)}, {"read", ".*"}};
}

JsonMap limits(std::string definition) { return JsonMap{{"definition", std::move(definition)}}; }

}  // namespace

TEST_CASE("a new user has a hashed password and no tags") {
  const AdminFixture fixture;
  const auto put = catalog_command<broker::PutUser>(fixture, "add_user", user("bob", "pw"));
  CHECK(put.user.name == "bob");
  CHECK(put.user.tags.empty());
  CHECK(password_matches(put.user.password_hash, "pw"));
  CHECK(request_error(fixture, "add_user", user("guest", "pw")).message == "User \"guest\" already exists");
  CHECK(request_error(fixture, "add_user", user("guest", "pw")).code == kSoftware);
  CHECK(request_error(fixture, "add_user", user("", "pw")).code == kDataError);
  CHECK(request_error(fixture, "add_user", user("bob", "")).code == kDataError);
  CHECK(request_error(fixture, "add_user", user(std::string(129, 'x'), "pw")).code == kDataError);
}

TEST_CASE("a new user can get a hash instead of a password") {
  const AdminFixture fixture;
  const std::string hash = hash_password("pw", 7);
  const auto put =
      catalog_command<broker::PutUser>(fixture, "add_user", with(user("bob", hash), {{"pre_hashed_password", true}}));
  CHECK(put.user.password_hash == hash);
  CHECK(request_error(fixture, "add_user", with(user("bob", "pw"), {{"pre_hashed_password", true}})).code ==
        kDataError);
}

TEST_CASE("permissions are set in all vhosts") {
  AdminFixture fixture;
  fixture.apply(broker::AddVhost{"v"});
  const JsonMap all{{"username", "guest"}, {"configure", "a"}, {"write", "b"}, {"read", "c"}};
  CHECK(node_command<ImportDefinitions>(fixture, "set_permissions_globally", all).commands.size() == 2);
  CHECK(request_error(fixture, "set_permissions_globally", with(all, {{"username", "x"}})).code == kNoUser);
}

TEST_CASE("operations on a user require an existing one") {
  const AdminFixture fixture;
  CHECK(request_error(fixture, "delete_user", user("x")).code == kNoUser);
  CHECK(request_error(fixture, "change_password", user("x", "pw")).code == kNoUser);
  CHECK(request_error(fixture, "clear_password", user("x")).code == kNoUser);
  CHECK(request_error(fixture, "set_user_tags", user("x")).code == kNoUser);
  CHECK(request_error(fixture, "list_user_permissions", user("x")).message == "User \"x\" does not exist");
  CHECK(request_error(fixture, "clear_permissions", user("x")).code == kNoUser);
  CHECK(request_error(fixture, "set_permissions", with(user("x"), {{"configure", ""}, {"write", ""}, {"read", ""}}))
            .code == kNoUser);
}

TEST_CASE("duplicate tags are set once") {
  const AdminFixture fixture;
  CHECK(catalog_command<broker::SetUserTags>(fixture, "set_user_tags",
                                             with(user("guest"), {{"tags", JsonList{"a", "b", "a"}}}))
            .tags == std::vector<std::string>{"a", "b"});
  CHECK(catalog_command<broker::SetUserTags>(fixture, "set_user_tags", user("guest")).tags.empty());
  CHECK(request_error(fixture, "set_user_tags", with(user("guest"), {{"tags", JsonList{""}}})).code == kDataError);
}

TEST_CASE("permissions require valid regular expressions") {
  const AdminFixture fixture;
  const auto permissions = [](std::string configure, std::string read) {
    return with(user("guest"), {{"configure", std::move(configure)}, {"write", ""}, {"read", std::move(read)}});
  };
  CHECK(catalog_command<broker::SetPermission>(fixture, "set_permissions", permissions("^a|b$", "")).configure ==
        "^a|b$");
  for (const JsonMap& bad :
       {permissions("(", ".*"), permissions(".*", "[a"), permissions(".*", std::string(5000, 'a'))}) {
    CHECK(request_error(fixture, "set_permissions", bad).code == kDataError);
    CHECK(request_error(fixture, "set_permissions", bad).kind == "invalid_regexp");
  }
  CHECK(request_error(fixture, "set_permissions", permissions("(", ".*"))
            .message.starts_with("{:invalid_regexp, '(', '"));
}

TEST_CASE("topic permissions require a user, a vhost and valid regular expressions") {
  const AdminFixture fixture;
  const auto set =
      catalog_command<broker::SetTopicPermission>(fixture, "set_topic_permissions", rule("guest", "amq.topic", "^a"));
  CHECK(set.vhost == "/");
  CHECK(set.exchange == "amq.topic");
  CHECK(set.write == "^a");
  CHECK(request_error(fixture, "set_topic_permissions", rule("nobody", "x", "a")).code == kNoUser);
  CHECK(request_error(fixture, "set_topic_permissions", with(rule("guest", "x", "a"), {{"vhost", "w"}})).code ==
        kDataError);
  CHECK(catalog_command<broker::SetTopicPermission>(fixture, "set_topic_permissions", rule("guest", "", "a"))
            .exchange.empty());
  CHECK(request_error(fixture, "set_topic_permissions", rule("guest", std::string(256, 'x'), "a")).code == kDataError);
  CHECK(request_error(fixture, "set_topic_permissions", rule("guest", "x", "(")).kind == "invalid_regexp");
}

TEST_CASE("topic permissions are cleared for one exchange or for all") {
  const AdminFixture fixture;
  const JsonMap all = JsonMap{{"username", "guest"}};
  CHECK(catalog_command<broker::ClearTopicPermission>(fixture, "clear_topic_permissions", all).exchange.empty());
  const JsonMap one = JsonMap{{"username", "guest"}, {"exchange", "x"}};
  CHECK(catalog_command<broker::ClearTopicPermission>(fixture, "clear_topic_permissions", one).exchange == "x");
  CHECK(request_error(fixture, "clear_topic_permissions", JsonMap{{"username", "nobody"}}).code == kNoUser);
  CHECK(request_error(fixture, "list_user_topic_permissions", JsonMap{{"username", "nobody"}}).code == kNoUser);
}

TEST_CASE("limits of a vhost are JSON, and a negative number means no limit") {
  const AdminFixture fixture;
  const auto set = catalog_command<broker::SetVhostLimits>(fixture, "set_vhost_limits",
                                                           limits(R"({"max-queues":5,"max-connections":0})"));
  CHECK(set.vhost == "/");
  CHECK(set.limits.queues == 5u);
  CHECK(set.limits.connections == 0u);
  CHECK_FALSE(catalog_command<broker::SetVhostLimits>(fixture, "set_vhost_limits", limits(R"({"max-queues":-1})"))
                  .limits.queues.has_value());
  CHECK(catalog_command<broker::SetVhostLimits>(fixture, "clear_vhost_limits", {}).limits == broker::VhostLimits{});
}

TEST_CASE("invalid limits are rejected with a text") {
  const AdminFixture fixture;
  for (const char* bad :
       {"", "[]", "5", "{", R"({"max-queues":"5"})", R"({"max-queues":4294967296})", R"({"max-tables":1})"}) {
    CAPTURE(bad);
    CHECK(request_error(fixture, "set_vhost_limits", limits(bad)).code == kDataError);
  }
  CHECK(request_error(fixture, "set_vhost_limits", with(limits("{}"), {{"vhost", "w"}})).kind == "no_such_vhost");
  CHECK(request_error(fixture, "list_vhost_limits", JsonMap{{"vhost", "w"}}).kind == "no_such_vhost");
}

TEST_CASE("a vhost gets its description and tags when it is created, or later") {
  AdminFixture fixture;
  const auto add = node_command<ImportDefinitions>(
      fixture, "add_vhost",
      {{"name", "v"}, {"description", "orders"}, {"tags", "a,b"}, {"default_queue_type", "classic"}});
  REQUIRE(add.commands.size() == 2);
  for (const ImportCommand& one : add.commands) fixture.apply(one.command);
  CHECK(fixture.catalog.find_vhost("v")->metadata == broker::VhostMetadata{"orders", {"a", "b"}, "classic"});
  const auto update = catalog_command<broker::SetVhostMetadata>(fixture, "update_vhost_metadata",
                                                                {{"name", "v"}, {"description", "new"}});
  CHECK(update.metadata == broker::VhostMetadata{"new", {"a", "b"}, "classic"});
  CHECK(catalog_command<broker::SetVhostMetadata>(fixture, "set_vhost_tags", {{"name", "v"}}).metadata.tags.empty());
  CHECK(catalog_command<broker::SetVhostMetadata>(fixture, "set_vhost_tags", {{"name", "v"}, {"tags", JsonList{"c"}}})
            .metadata.tags == std::vector<std::string>{"c"});
  CHECK(request_error(fixture, "set_vhost_tags", {{"name", "gone"}}).kind == "no_such_vhost");
  CHECK(to_json(value(fixture, "list_vhosts", {{"columns", JsonList{"name", "tags"}}})) ==
        R"([{"name":"/","tags":[]},{"name":"v","tags":["a","b"]}])");
}

TEST_CASE("limits of a user are set, listed and cleared one by one") {
  AdminFixture fixture;
  const JsonMap guest{{"username", "guest"}};
  const auto set = catalog_command<broker::SetUserLimits>(
      fixture, "set_user_limits", with(guest, {{"definition", R"({"max-connections":5,"max-channels":9})"}}));
  CHECK(set.limits == broker::UserLimits{5u, 9u});
  fixture.apply(set);
  CHECK(to_json(value(fixture, "list_user_limits", {{"user", "guest"}})) ==
        R"({"max-connections":5,"max-channels":9})");
  CHECK(to_json(value(fixture, "list_user_limits", {})) ==
        R"([{"user":"guest","limits":"{\"max-connections\":5,\"max-channels\":9}"}])");
  const auto one = catalog_command<broker::SetUserLimits>(fixture, "set_user_limits",
                                                          with(guest, {{"definition", R"({"max-channels":7})"}}));
  CHECK(one.limits == broker::UserLimits{5u, 7u});
  const auto clear = [&](const char* limit) {
    return catalog_command<broker::SetUserLimits>(fixture, "clear_user_limits", with(guest, {{"limit", limit}})).limits;
  };
  CHECK(clear("max-connections") == broker::UserLimits{{}, 9u});
  CHECK(clear("all") == broker::UserLimits{});
  CHECK(request_error(fixture, "clear_user_limits", with(guest, {{"limit", "max-queues"}})).code == kDataError);
  CHECK(request_error(fixture, "set_user_limits", with(guest, {{"definition", R"({"max-queues":1})"}})).code ==
        kDataError);
  CHECK(request_error(fixture, "set_user_limits", {{"username", "eve"}, {"definition", "{}"}}).code == kNoUser);
}

}  // namespace warren::manage::testing
