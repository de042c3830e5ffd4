#include "tests/broker/catalog/world.hpp"

namespace warren::broker {

TEST_CASE("the default definitions create vhost '/' and its administrator guest") {
  Catalog catalog;
  for (const Command& command : default_definitions("hash")) CHECK(catalog.apply(command).ok());
  REQUIRE(catalog.find_vhost("/") != nullptr);
  REQUIRE(catalog.find_user("guest") != nullptr);
  CHECK(catalog.find_user("guest")->password_hash == "hash");
  CHECK(catalog.find_user("guest")->tags == std::vector<std::string>{"administrator"});
  const PermissionDefinition* permission = catalog.find_permission(catalog.find_vhost("/")->id, "guest");
  REQUIRE(permission != nullptr);
  CHECK(permission->configure == ".*");
  CHECK(permission->write == ".*");
  CHECK(permission->read == ".*");
}

TEST_CASE("a new cluster may have another vhost and another user") {
  FirstUser user;
  user.vhost = "shop";
  user.name = "ann";
  user.tags = {"monitoring"};
  user.write = "^a";
  Catalog catalog;
  for (const Command& command : default_definitions("hash", user)) CHECK(catalog.apply(command).ok());
  CHECK(catalog.find_vhost("/") == nullptr);
  CHECK(catalog.find_user("guest") == nullptr);
  REQUIRE(catalog.find_vhost("shop") != nullptr);
  REQUIRE(catalog.find_user("ann") != nullptr);
  CHECK(catalog.find_user("ann")->tags == user.tags);
  CHECK(catalog.find_permission(catalog.find_vhost("shop")->id, "ann")->write == "^a");
}

TEST_CASE("a new vhost has the predeclared exchanges, all durable") {
  CatalogFixture world;
  struct Predeclared {
    const char* name;
    const char* type;
    bool internal;
  };
  for (const Predeclared& wanted :
       {Predeclared{"", "direct", false}, Predeclared{"amq.direct", "direct", false},
        Predeclared{"amq.fanout", "fanout", false}, Predeclared{"amq.topic", "topic", false},
        Predeclared{"amq.headers", "headers", false}, Predeclared{"amq.match", "headers", false},
        Predeclared{"amq.rabbitmq.trace", "topic", true}, Predeclared{"amq.rabbitmq.event", "topic", true}}) {
    CAPTURE(wanted.name);
    REQUIRE(world.has_exchange(wanted.name));
    const ExchangeDefinition& found = world.exchange_record(wanted.name).definition;
    CHECK(found.type == wanted.type);
    CHECK(found.internal == wanted.internal);
    CHECK(found.durable);
    CHECK_FALSE(found.auto_delete);
  }
  CHECK(world.catalog().exchange_count() == 8);
  world.apply(AddVhost{"other"});  // without the event exchange
  CHECK(world.catalog().find_exchange(world.catalog().find_vhost("other")->id, "amq.rabbitmq.event") == nullptr);
  CHECK(world.catalog().exchange_count() == 15);
}

TEST_CASE("adding an existing vhost changes nothing") {
  CatalogFixture world;
  const Revision before = world.catalog().revision();
  CHECK(world.apply(AddVhost{"/"}).empty());
  CHECK(world.catalog().revision() == before);
}

TEST_CASE("deleting a vhost deletes and reports everything in it, and affects no other vhost") {
  CatalogFixture world;
  world.apply(AddVhost{"other"});
  world.apply(PutUser{{"bob", "", {}}});
  world.apply(SetPermission{"/", "bob", "a", "b", "c"});
  world.declare_queue("q");
  world.declare_queue("mine", {SessionId(1), NodeId(1), 0});
  world.declare_auto_delete_exchange("x", "fanout");
  world.bind("x", "q");
  world.bind("x", "mine");
  world.bind_exchange("amq.topic", "x", "#");
  const auto changes = world.apply(DeleteVhost{"/"});
  CHECK(count_changes<BindingDeleted>(changes) == 3);
  CHECK(count_changes<QueueDeleted>(changes) == 2);
  CHECK(count_changes<ExchangeDeleted>(changes) == 9);
  CHECK(count_changes<PermissionCleared>(changes) == 1);
  CHECK(std::holds_alternative<VhostDeleted>(changes.back()));
  CHECK(world.catalog().find_vhost("/") == nullptr);
  CHECK(world.catalog().vhost(world.vhost()) == nullptr);
  CHECK(world.catalog().find_permission(world.vhost(), "bob") == nullptr);
  CHECK(world.catalog().queue_count() == 0);
  CHECK(world.catalog().binding_count() == 0);
  CHECK(world.catalog().exchange_count() == 7);
  CHECK(world.apply(DeleteExclusiveQueues{{SessionId(1), NodeId(1), 0}}).empty());
  CHECK(world.apply(DeleteVhost{"/"}).empty());
}

TEST_CASE("a new vhost of the same name has a new id, and commands for the old one are rejected") {
  CatalogFixture world;
  world.apply(DeleteVhost{"/"});
  world.apply(AddVhost{"/"});
  CHECK(world.catalog().find_vhost("/")->id > world.vhost());
  CHECK(world.expect_error(DeclareQueue{world.queue_definition("q")}).code == amqp::ReplyCode::not_found);
  CHECK(world.expect_error(DeclareExchange{world.exchange_definition("x", "fanout")}).code ==
        amqp::ReplyCode::not_found);
  CHECK(world.expect_error(world.queue_binding("amq.topic", "q")).code == amqp::ReplyCode::not_found);
  CHECK(world.apply(DeleteExchange{world.vhost(), "x"}).empty());
  CHECK(world.apply(Unbind{world.queue_binding("amq.topic", "q")}).empty());
}

TEST_CASE("users can be created, changed and deleted together with their permissions") {
  CatalogFixture world;
  world.apply(PutUser{{"bob", "h1", {}}});
  world.apply(SetPermission{"/", "bob", "a", "b", "c"});
  const Revision before = world.catalog().revision();
  world.apply(PutUser{{"bob", "h1", {}}});
  world.apply(SetPermission{"/", "bob", "a", "b", "c"});
  CHECK(world.catalog().revision() == before);
  world.apply(PutUser{{"bob", "h2", {"monitoring"}}});
  CHECK(world.catalog().revision() > before);
  CHECK(world.catalog().find_user("bob")->password_hash == "h2");
  world.apply(SetPermission{"/", "bob", "", "", "r"});
  CHECK(world.catalog().find_permission(world.vhost(), "bob")->read == "r");
  const auto changes = world.apply(DeleteUser{"bob"});
  CHECK(count_changes<PermissionCleared>(changes) == 1);
  CHECK(std::holds_alternative<UserDeleted>(changes.back()));
  CHECK(world.catalog().find_user("bob") == nullptr);
  CHECK(world.catalog().find_permission(world.vhost(), "bob") == nullptr);
  CHECK(world.apply(DeleteUser{"bob"}).empty());
}

TEST_CASE("UserChanged reports which fields of the user changed") {
  CatalogFixture world;
  const auto put = [&](std::string hash, Names tags) {
    const auto changes = world.apply(PutUser{{"bob", std::move(hash), std::move(tags)}});
    REQUIRE(changes.size() == 1);
    return std::get<UserChanged>(changes.front());
  };
  CHECK(put("h1", {}).created);
  const UserChanged password = put("h2", {});
  CHECK_FALSE(password.created);
  CHECK(password.password_changed);
  CHECK_FALSE(password.tags_changed);
  const UserChanged tags = put("h2", {"management"});
  CHECK_FALSE(tags.password_changed);
  CHECK(tags.tags_changed);
  CHECK(count_changes<PermissionSet>(world.apply(SetPermission{"/", "bob", "", "", ""})) == 1);
  CHECK(count_changes<VhostCreated>(world.apply(AddVhost{"other"})) == 1);
}

TEST_CASE("password and tags of a user can be changed separately") {
  CatalogFixture world;
  world.apply(PutUser{{"bob", "h1", {"management"}}});
  const auto password = world.apply(SetPassword{"bob", ""});
  REQUIRE(password.size() == 1);
  CHECK(std::get<UserChanged>(password.front()).password_changed);
  CHECK_FALSE(std::get<UserChanged>(password.front()).tags_changed);
  CHECK(world.catalog().find_user("bob")->password_hash.empty());
  CHECK(world.catalog().find_user("bob")->tags == Names{"management"});
  world.apply(SetPassword{"bob", "h2"});
  const auto tags = world.apply(SetUserTags{"bob", {"monitoring", "policymaker"}});
  CHECK(std::get<UserChanged>(tags.front()).tags_changed);
  CHECK(world.catalog().find_user("bob")->password_hash == "h2");
  CHECK(world.apply(SetUserTags{"bob", {"monitoring", "policymaker"}}).empty());
  CHECK(world.apply(SetPassword{"bob", "h2"}).empty());
  CHECK(world.expect_error(SetUserTags{"bob", Names(65, "t")}).text == "a user can have at most 64 tags");
}

TEST_CASE("clearing a permission keeps the user") {
  CatalogFixture world;
  world.apply(PutUser{{"bob", "", {}}});
  CHECK(world.apply(ClearPermission{"/", "bob"}).empty());
  world.apply(SetPermission{"/", "bob", "a", "b", "c"});
  CHECK(count_changes<PermissionCleared>(world.apply(ClearPermission{"/", "bob"})) == 1);
  CHECK(world.catalog().find_permission(world.vhost(), "bob") == nullptr);
  CHECK(world.catalog().find_user("bob") != nullptr);
}

TEST_CASE("unknown users and unknown vhosts have different errors") {
  CatalogFixture world;
  world.apply(PutUser{{"bob", "", {}}});
  for (const Command& command : {Command(ClearPermission{"nowhere", "bob"}), Command(ClearPermission{"nowhere", "x"}),
                                 Command(SetPermission{"nowhere", "bob", "", "", ""})}) {
    CHECK(world.expect_error(command).text == "Virtual host 'nowhere' does not exist");
    CHECK(world.expect_error(command).code == amqp::ReplyCode::not_allowed);
  }
  for (const Command& command :
       {Command(ClearPermission{"/", "absent"}), Command(SetPassword{"absent", ""}), Command(SetUserTags{"absent", {}}),
        Command(SetPermission{"/", "absent", "", "", ""})}) {
    CHECK(world.expect_error(command).text == "User 'absent' does not exist");
    CHECK(world.expect_error(command).code == amqp::ReplyCode::not_found);
  }
}

TEST_CASE("user names are limited in length") {
  CatalogFixture world;
  world.apply(PutUser{{std::string(128, 'b'), "", {}}});
  CHECK(world.expect_error(PutUser{{std::string(129, 'b'), "", {}}}).text == "a user name can be at most 128 bytes");
}

TEST_CASE("setting a permission requires an existing user and vhost") {
  CatalogFixture world;
  world.apply(PutUser{{"bob", "", {}}});
  CHECK(world.expect_error(SetPermission{"nowhere", "bob", "", "", ""}).text ==
        "Virtual host 'nowhere' does not exist");
  CHECK(world.expect_error(SetPermission{"/", "absent", "", "", ""}).text == "User 'absent' does not exist");
}

TEST_CASE("topic permissions can be set, changed and cleared, one or all") {
  CatalogFixture world;
  world.apply(PutUser{{"bob", "", {}}});
  CHECK(world.expect_error(SetTopicPermission{"nowhere", "bob", "x", "", ""}).code == amqp::ReplyCode::not_allowed);
  CHECK(world.expect_error(SetTopicPermission{"/", "absent", "x", "", ""}).code == amqp::ReplyCode::not_found);
  CHECK(world.expect_error(ClearTopicPermission{"/", "absent", ""}).code == amqp::ReplyCode::not_found);
  CHECK(world.apply(ClearTopicPermission{"/", "bob", ""}).empty());
  world.apply(SetTopicPermission{"/", "bob", "x", "a", "b"});
  CHECK(count_changes<TopicPermissionSet>(world.apply(SetTopicPermission{"/", "bob", "x", "a", "c"})) == 1);
  world.apply(SetTopicPermission{"/", "bob", "y", "a", "b"});
  world.apply(SetTopicPermission{"/", "bob", "z", "a", "b"});
  CHECK(world.catalog().tenants().topic_permission(world.vhost(), "bob", "x")->read == "c");
  CHECK(count_changes<TopicPermissionCleared>(world.apply(ClearTopicPermission{"/", "bob", "x"})) == 1);
  CHECK(world.catalog().tenants().topic_permission(world.vhost(), "bob", "x") == nullptr);
  CHECK(count_changes<TopicPermissionCleared>(world.apply(ClearTopicPermission{"/", "bob", ""})) == 2);
}

TEST_CASE("topic permissions are deleted with their user and their vhost") {
  CatalogFixture world;
  world.apply(AddVhost{"v"});
  world.apply(PutUser{{"bob", "", {}}});
  world.apply(SetTopicPermission{"/", "bob", "x", "a", "b"});
  world.apply(SetTopicPermission{"v", "bob", "x", "a", "b"});
  CHECK(count_changes<TopicPermissionCleared>(world.apply(DeleteVhost{"v"})) == 1);
  CHECK(count_changes<TopicPermissionCleared>(world.apply(DeleteUser{"bob"})) == 1);
  world.apply(PutUser{{"bob", "", {}}});
  CHECK(world.catalog().tenants().topic_permission(world.vhost(), "bob", "x") == nullptr);
}

TEST_CASE("a user keeps its limits when its password or tags change") {
  CatalogFixture world;
  world.apply(PutUser{{"bob", "h", {}}});
  CHECK(count_changes<UserLimitsChanged>(world.apply(SetUserLimits{"bob", {5u, 9u}})) == 1);
  CHECK(world.apply(SetUserLimits{"bob", {5u, 9u}}).empty());
  world.apply(SetPassword{"bob", "i"});
  world.apply(PutUser{{"bob", "j", {"management"}}});
  CHECK(world.catalog().find_user("bob")->limits == UserLimits{5u, 9u});
  CHECK(world.expect_error(SetUserLimits{"eve", {}}).text == "User 'eve' does not exist");
}

TEST_CASE("a vhost has a description, tags and a default queue type") {
  CatalogFixture world;
  const VhostMetadata metadata{"orders", {"production"}, "classic"};
  CHECK(count_changes<VhostMetadataChanged>(world.apply(SetVhostMetadata{"/", metadata})) == 1);
  CHECK(world.apply(SetVhostMetadata{"/", metadata}).empty());
  CHECK(world.catalog().find_vhost("/")->metadata == metadata);
  CHECK(world.expect_error(SetVhostMetadata{"nowhere", {}}).text == "Virtual host 'nowhere' does not exist");
}

TEST_CASE("a vhost accepts no queues beyond its limit, and existing ones stay") {
  CatalogFixture world;
  world.declare_queue("a");
  world.declare_queue("b");
  CHECK(world.apply(SetVhostLimits{"/", {std::nullopt, 2u}}).size() == 1);
  CHECK(world.apply(SetVhostLimits{"/", {std::nullopt, 2u}}).empty());
  CHECK(world.expect_error(DeclareQueue{world.queue_definition("c", {})}).text ==
        "cannot declare queue 'c': queue limit in vhost '/' (2) is reached");
  CHECK(world.apply(DeclareQueue{world.queue_definition("a", {})}).empty());
  world.apply(SetVhostLimits{"/", {}});
  world.declare_queue("c");
  CHECK(world.catalog().queue_count(world.vhost()) == 3);
  CHECK(world.expect_error(SetVhostLimits{"nowhere", {}}).text == "Virtual host 'nowhere' does not exist");
}

}  // namespace warren::broker
