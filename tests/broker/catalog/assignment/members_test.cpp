#include "broker/catalog/assignment/members.hpp"

#include "base/limits.hpp"
#include "broker/catalog/assignment/invariants.hpp"
#include "tests/broker/catalog/assignment/mirrored_world.hpp"

namespace warren::broker {
namespace {

// The nodes a, b and c, and the queue "q", which a owns.
struct MembersFixture {
  explicit MembersFixture(QueueType type = QueueType::quorum, std::uint8_t size = 0, amqp::Table arguments = {}) {
    apply(AddVhost{"/"});
    for (const char node : std::string_view("abc")) add_node(node);
    QueueDefinition wanted;
    wanted.vhost = catalog.find_vhost("/")->id;
    wanted.name = "q";
    wanted.durable = true;
    wanted.arguments = std::move(arguments);
    wanted.owner = node_id('a');
    wanted.type = type;
    wanted.group.edit().wanted_size = size;
    apply(DeclareQueue{wanted});
  }

  void apply(const Command& command) {
    REQUIRE(catalog.apply(command).ok());
    check_assignments(catalog);
  }
  void add_node(char node) {
    apply(AddNode{std::string(1, node), NodeKind::disc, "h", 1, 0, kFeatureLevel});
    start(node);
  }
  // Declares a queue like "q", which change(QueueDefinition&) may alter first.
  template <class Change>
  const QueueDefinition& declare(const std::string& name, const Change& change) {
    QueueDefinition wanted;
    wanted.vhost = queue().vhost;
    wanted.name = name;
    wanted.durable = true;
    wanted.owner = node_id('a');
    wanted.type = queue().type;
    change(wanted);
    apply(DeclareQueue{wanted});
    return *catalog.find_queue(wanted.vhost, name);
  }
  void start(char node) { apply(NodeUp{node_id(node), ++last_incarnation, "h", 1, {}, kFeatureLevel}); }
  void kill(char node) { apply(NodeDown{node_id(node), catalog.node(node_id(node))->incarnation}); }
  void set_in_sync(char node, bool on = true) {
    apply(SetInSync{queue().ref.id, queue().ref.epoch, queue().mirrors_version, node_id(node), on});
  }
  void change(ChangeMembers::Kind kind, NodeId node = {}) {
    apply(ChangeMembers{queue().ref, queue().mirrors_version, kind, node});
  }
  void admit(char node) { change(ChangeMembers::Kind::add, node_id(node)); }
  void dismiss(char node) { change(ChangeMembers::Kind::remove, node_id(node)); }
  void concede_to(char node) { apply(TransferOwner{queue().ref.id, queue().ref.epoch, node_id(node), true}); }
  void set_health(char node, NodeHealth health) {
    apply(SetNodeHealth{node_id(node), catalog.node(node_id(node))->incarnation, health});
  }
  SetMember member(char node, bool on) const { return {queue().ref.id, node_id(node), on}; }
  void recover_on_c(bool is_by_operator) {
    catalog.start_generation({.founder = node_id('c'),
                              .id = 7,
                              .excluded_nodes = {node_id('a'), node_id('b')},
                              .is_by_operator = is_by_operator});
  }

  const QueueDefinition& queue() const { return *catalog.find_queue(catalog.find_vhost("/")->id, "q"); }
  bool serves() const { return has_majority(catalog, queue()); }
  // "a:Bc+" means: owned by a; b is in sync; c is joining.
  std::string roles() const {
    std::string text{node_letter(queue().owner), ':'};
    for (const char node : std::string_view("abcd")) {
      if (!queue().mirrored_by(node_id(node))) continue;
      text += contains(queue().in_sync, node_id(node)) ? static_cast<char>(std::toupper(node)) : node;
      if (contains(queue().group->joining, node_id(node))) text += '+';
    }
    return text;
  }

  Catalog catalog;
  std::uint64_t last_incarnation = 0;
};

}  // namespace

TEST_CASE_FIXTURE(MembersFixture, "members that are down leave the in-sync set, and any majority serves") {
  kill('c');
  CHECK(roles() == "a:Bc");
  kill('b');
  CHECK(roles() == "a:bc");
  CHECK_FALSE(serves());
  start('c');
  CHECK(serves());
  set_in_sync('c');
  CHECK(roles() == "a:bC");
}

TEST_CASE_FIXTURE(MembersFixture, "a member that is not in sync becomes a candidate only when a majority runs") {
  for (const char node : std::string_view("cba")) kill(node);
  start('c');
  CHECK(roles() == "a:bc");
  start('b');
  CHECK((roles() == "b:ac" || roles() == "c:ab"));
  CHECK(serves());
}

TEST_CASE_FIXTURE(MembersFixture, "a member that is down when it joins the in-sync set gives the owner a new version") {
  kill('c');
  const std::uint64_t before = queue().mirrors_version;
  set_in_sync('c');
  CHECK(roles() == "a:Bc");
  CHECK(queue().mirrors_version > before);
}

TEST_CASE_FIXTURE(MembersFixture, "a candidate concedes to a member that need not be in sync, and leaves the set") {
  set_in_sync('c', false);
  const Epoch before = queue().ref.epoch;
  CHECK_FALSE(catalog.apply(TransferOwner{queue().ref.id, before, node_id('c')}).ok());
  concede_to('c');
  CHECK(roles() == "c:aB");
  CHECK(queue().ref.epoch > before);
}

TEST_CASE_FIXTURE(MembersFixture, "a candidate that concedes to a member that is down begins another election") {
  kill('c');
  const Epoch before = queue().ref.epoch;
  concede_to('c');
  CHECK(roles() == "a:Bc");
  CHECK(queue().ref.epoch > before);
}

TEST_CASE_FIXTURE(MembersFixture, "a node whose disk has failed stays a member, but neither the owner nor in sync") {
  set_health('b', NodeHealth::failed_disk);
  CHECK(roles() == "a:bC");
  set_health('a', NodeHealth::failed_disk);
  CHECK(roles() == "c:ab");
}

TEST_CASE_FIXTURE(MembersFixture, "an owner whose disk has failed keeps its queue if no healthy member is in sync") {
  set_in_sync('b', false);
  set_health('c', NodeHealth::slow_disk);
  set_health('a', NodeHealth::failed_disk);
  CHECK(roles() == "a:bC");
}

TEST_CASE_FIXTURE(MembersFixture, "an owner with a slow disk is asked to transfer its queue, and gets no new one") {
  set_health('b', NodeHealth::partly_reachable);
  set_health('a', NodeHealth::slow_disk);
  CHECK(roles() == "a:BC");
  CHECK(catalog.preferred_owner(queue().ref.id) == node_id('c'));
  CHECK(declare("new", [](QueueDefinition&) {}).owner == node_id('c'));
}

TEST_CASE_FIXTURE(MembersFixture, "the health of a node ends with its process") {
  const SetNodeHealth verdict{node_id('c'), catalog.node(node_id('c'))->incarnation, NodeHealth::slow_disk};
  apply(verdict);
  start('c');
  CHECK(catalog.node(node_id('c'))->health == NodeHealth::healthy);
  apply(verdict);
  CHECK(catalog.node(node_id('c'))->health == NodeHealth::healthy);
}

TEST_CASE("a new member counts once the owner has admitted it, and the last one cannot leave") {
  MembersFixture world(QueueType::quorum, 1);
  world.apply(world.member('b', true));
  CHECK(majority_of(world.queue()) == 1);
  CHECK_FALSE(world.catalog.apply(world.member('a', false)).ok());
  world.set_in_sync('b');
  CHECK(world.roles() == "a:b+");
  world.admit('b');
  CHECK(majority_of(world.queue()) == 2);
  world.apply(world.member('a', false));
  REQUIRE(world.catalog.preferred_owner(world.queue().ref.id) == node_id('b'));
  world.apply(TransferOwner{world.queue().ref.id, world.queue().ref.epoch, node_id('b')});
  CHECK(world.roles() == "b:a");
  world.dismiss('a');
  CHECK(world.roles() == "b:");
}

TEST_CASE_FIXTURE(MembersFixture, "a member leaves only when the owner proposes that with the present version") {
  dismiss('b');
  CHECK(roles() == "a:BC");
  const ChangeMembers outdated{queue().ref, queue().mirrors_version, ChangeMembers::Kind::remove, node_id('b')};
  apply(member('b', false));
  apply(outdated);
  CHECK(roles() == "a:BC");
  dismiss('b');
  CHECK(roles() == "a:C");
}

TEST_CASE_FIXTURE(MembersFixture, "the seat of a removed node counts until the owner gives it up") {
  kill('c');
  apply(RemoveNode{node_id('c')});
  CHECK(roles() == "a:B");
  CHECK(seats_of(queue()) == 3);
  change(ChangeMembers::Kind::remove_seats);
  CHECK(seats_of(queue()) == 2);
}

TEST_CASE_FIXTURE(MembersFixture, "a member that is down is not replaced, and one with a new disk must catch up") {
  kill('c');
  SUBCASE("another node") {
    add_node('d');
    CHECK(roles() == "a:Bc");
  }
  SUBCASE("the same name") {
    apply(AddNode{"c", NodeKind::disc, "h", 1, catalog.node(node_id('c'))->incarnation, kFeatureLevel});
    CHECK(roles() == "a:Bd+");
    CHECK(seats_of(queue()) == 3);
    start('d');
    admit('d');
    CHECK(roles() == "a:BD");
    CHECK(seats_of(queue()) == 3);
  }
}

TEST_CASE_FIXTURE(MembersFixture, "after a forced recovery the members stay until a majority of the nodes has joined") {
  recover_on_c(false);
  CHECK(roles() == "a:BC");
  CHECK_FALSE(catalog.apply(member('a', false)).ok());
  start('a');
  CHECK(roles() == "a:bc");
  CHECK(serves());
}

TEST_CASE_FIXTURE(MembersFixture, "force_boot lets a member continue alone only if it is in sync") {
  bool is_in_sync = true;
  SUBCASE("in sync") {}
  SUBCASE("behind") { set_in_sync('c', is_in_sync = false); }
  recover_on_c(true);
  CHECK(roles() == (is_in_sync ? "c:a+b+" : "a:bc"));
  CHECK(serves() == is_in_sync);
}

TEST_CASE("a conversion keeps owner and epoch") {
  MembersFixture world(QueueType::classic, 0, table({{"x-queue-mode", "lazy"}}));
  const QueueRef before = world.queue().ref;
  world.apply(ConvertQueue{before.id, QueueType::quorum});
  CHECK(world.roles() == "a:b+c+");
  world.apply(ConvertQueue{before.id, QueueType::classic});
  CHECK(world.roles() == "a:");
  CHECK(world.queue().ref == before);
}

TEST_CASE_FIXTURE(MembersFixture, "a quorum queue is converted only while all its members are in sync") {
  const ConvertQueue convert{queue().ref.id, QueueType::classic};
  set_in_sync('c', false);
  CHECK_FALSE(catalog.apply(convert).ok());
  set_in_sync('c');
  CHECK(catalog.apply(convert).ok());
}

TEST_CASE("a mirrored queue whose owner has restarted is converted only when a mirror is in sync") {
  MembersFixture world(QueueType::classic);
  world.apply(SetPolicy{"/", {.vhost = {}, .name = "ha", .pattern = "q", .definition = table({{"ha-mode", "all"}})}});
  const ConvertQueue convert{world.queue().ref.id, QueueType::quorum};
  for (const char node : std::string_view("bcd"))
    if (world.catalog.node(node_id(node)) != nullptr) world.kill(node);
  world.start('a');
  CHECK_FALSE(world.catalog.apply(convert).ok());
  world.start('b');
  CHECK_FALSE(world.catalog.apply(convert).ok());
  world.set_in_sync('b');
  CHECK(world.catalog.apply(convert).ok());
}

TEST_CASE("a queue with an argument that the other type lacks is not converted") {
  MembersFixture world(QueueType::classic, 0, table({{"x-max-priority", std::int64_t{3}}}));
  CHECK_FALSE(world.catalog.apply(ConvertQueue{world.queue().ref.id, QueueType::quorum}).ok());
}

TEST_CASE("a queue is not converted while that would take its dead-letter exchange or its overflow") {
  MembersFixture world(QueueType::classic, 0, table({{"x-max-length", std::int64_t{3}}}));
  amqp::Table keys = table({{"dead-letter-exchange", "dead"}});
  SUBCASE("dead letters") {}
  SUBCASE("overflow") { keys = table({{"overflow", "reject-publish"}}); }
  PolicyDefinition mirrored{.vhost = {}, .name = "mirrored", .pattern = "q", .priority = 1, .definition = keys};
  mirrored.definition.set("ha-mode", "all");
  world.apply(SetPolicy{"/", mirrored});
  const ConvertQueue convert{world.queue().ref.id, QueueType::quorum};
  CHECK_FALSE(world.catalog.apply(convert).ok());
  world.apply(SetPolicy{"/", {.vhost = {}, .name = "plain", .pattern = "q", .definition = keys}});
  world.apply(convert);
  CHECK(world.catalog.policy_of(convert.queue)->user == "plain");
}

TEST_CASE("a classic queue has no members, and becomes neither a stream nor an auto-delete quorum queue") {
  MembersFixture world(QueueType::classic);
  CHECK_FALSE(world.catalog.apply(world.member('b', true)).ok());
  CHECK_FALSE(world.catalog.apply(ConvertQueue{world.queue().ref.id, QueueType::stream}).ok());
  const QueueId temporary = world.declare("t", [](QueueDefinition& queue) { queue.auto_delete = true; }).ref.id;
  CHECK_FALSE(world.catalog.apply(ConvertQueue{temporary, QueueType::quorum}).ok());
}

TEST_CASE("an argument sets the initial number of members") {
  const MembersFixture world(QueueType::quorum, 0, table({{"x-quorum-initial-group-size", std::int64_t{2}}}));
  CHECK(world.queue().mirrors.size() == 1);
}

TEST_CASE_FIXTURE(MembersFixture, "a witness never becomes a member, nor does a node that is down on request") {
  SUBCASE("a witness") {
    apply(AddNode{"d", NodeKind::witness, "h", 1, 0, kFeatureLevel});
    start('d');
    CHECK(declare("large", [](QueueDefinition& queue) { queue.group.edit().wanted_size = 4; }).mirrors.size() == 2);
  }
  SUBCASE("a node that is down") {
    add_node('d');
    kill('d');
  }
  CHECK_FALSE(catalog.apply(member('d', true)).ok());
}

TEST_CASE("a node without a replica neither leaves nor joins again") {
  MembersFixture world(QueueType::quorum, 1);
  const Revision before = world.catalog.revision();
  world.apply(world.member('b', false));
  world.apply(SetMember{world.queue().ref.id, node_id('b'), true, true});
  CHECK(world.catalog.revision() == before);
}

TEST_CASE_FIXTURE(MembersFixture, "an owner that stays a member is not asked to transfer its queue") {
  CHECK_FALSE(catalog.preferred_owner(queue().ref.id));
}

TEST_CASE("a queue whose only member has lost its disk gets no owner from a node that joins it") {
  MembersFixture world(QueueType::quorum, 1);
  world.kill('a');
  world.apply(AddNode{"a", NodeKind::disc, "h", 1, world.catalog.node(node_id('a'))->incarnation, kFeatureLevel});
  world.apply(world.member('b', true));
  CHECK(world.roles() == "a:b+");
  CHECK_FALSE(world.serves());
}

TEST_CASE_FIXTURE(MembersFixture, "a member that must wait before it leaves is a change of the catalog") {
  set_in_sync('c', false);
  const Revision before = catalog.revision();
  apply(member('b', false));
  CHECK(catalog.revision() > before);
}

TEST_CASE_FIXTURE(MembersFixture, "a draining member becomes the owner only if no other one can") {
  const NodeId first = queue().in_sync.front();
  const NodeId second = queue().in_sync.back();
  apply(SetDraining{first, true});
  kill('a');
  CHECK(queue().owner == second);
  kill(node_letter(second));
  CHECK(queue().owner == first);
}

TEST_CASE("a node with a new disk returns only to the queues of which it was a member") {
  MembersFixture world(QueueType::quorum, 1);
  world.kill('c');
  world.apply(AddNode{"c", NodeKind::disc, "h", 1, world.catalog.node(node_id('c'))->incarnation, kFeatureLevel});
  CHECK(world.roles() == "a:");
}

TEST_CASE("a partition that moves to a node without a replica leaves its former owner") {
  MembersFixture world(QueueType::quorum, 1, table({{"x-partitions", std::int64_t{2}}}));
  const QueueId id = world.queue().ref.id;
  world.apply(MoveQueue{id, {node_id('c'), node_id('a'), true}});
  world.admit('c');
  world.apply(TransferOwner{id, world.queue().ref.epoch, node_id('c')});
  world.dismiss('a');
  CHECK(world.roles() == "c:");
}

TEST_CASE_FIXTURE(MembersFixture, "the source of a move begins to leave only when the destination counts") {
  add_node('d');
  apply(MoveQueue{queue().ref.id, {node_id('d'), node_id('b')}});
  CHECK(roles() == "a:BCd+");
  CHECK(queue().group->leaving.empty());
  admit('d');
  CHECK(queue().group->leaving == std::vector{node_id('b')});
  CHECK_FALSE(queue().move.to);
  dismiss('b');
  CHECK(roles() == "a:CD");
}

TEST_CASE_FIXTURE(MembersFixture, "a move that does not arrive leaves the members as they were") {
  add_node('d');
  apply(MoveQueue{queue().ref.id, {node_id('d'), node_id('a'), true}});
  SUBCASE("it is cancelled") { apply(MoveQueue{queue().ref.id, {}}); }
  SUBCASE("all moves are cancelled") { apply(EndRebalance{}); }
  SUBCASE("its destination goes down") { kill('d'); }
  SUBCASE("its destination is decommissioned") { apply(SetDecommissioning{node_id('d'), true}); }
  CHECK(roles() == "a:BC");
  CHECK(queue().move == QueueMove{});
  CHECK(queue().group->leaving.empty());
}

TEST_CASE_FIXTURE(MembersFixture, "a move takes a member away without a successor only for a decommission") {
  const MoveQueue removal{queue().ref.id, {{}, node_id('b')}};
  CHECK(catalog.apply(removal).error().text.ends_with("it would lose a member"));
  apply(SetDecommissioning{node_id('b'), true});
  apply(removal);
  CHECK(queue().group->leaving == std::vector{node_id('b')});
  CHECK(wanted_members(queue()) == 3);
}

TEST_CASE_FIXTURE(MembersFixture, "operators change the wanted number of members, and lost nodes do not") {
  add_node('d');
  apply(member('d', true));
  CHECK(wanted_members(queue()) == 4);
  admit('d');
  kill('c');
  apply(RemoveNode{node_id('c')});
  CHECK(wanted_members(queue()) == 4);
  apply(member('b', false));
  CHECK(wanted_members(queue()) == 2);
}

TEST_CASE_FIXTURE(MembersFixture, "a stream wants as many members as the cluster had nodes at its declaration") {
  add_node('d');
  CHECK(wanted_members(declare("s", [](QueueDefinition& wanted) { wanted.type = QueueType::stream; })) == 4);
}

TEST_CASE_FIXTURE(MembersFixture, "a node that is down leaves many queues with members in several commands") {
  for (std::size_t number = 0; number < limits::kReassignedPerCommandMax; ++number) {
    QueueDefinition wanted;
    wanted.vhost = queue().vhost;
    wanted.name = std::to_string(number);
    wanted.durable = true;
    wanted.owner = node_id('a');
    wanted.type = QueueType::quorum;
    REQUIRE(catalog.apply(DeclareQueue{wanted}).ok());
  }
  char node = 'a';
  SUBCASE("their owner") {}
  SUBCASE("an in-sync mirror") { node = 'b'; }
  kill(node);
  CHECK(catalog.node_running(node_id(node)));
  kill(node);
  CHECK_FALSE(catalog.node_running(node_id(node)));
}

TEST_CASE_FIXTURE(MembersFixture, "force_boot leaves a queue its members if a majority of them runs") {
  const Epoch before = queue().ref.epoch;
  catalog.start_generation(
      {.founder = node_id('c'), .id = 7, .excluded_nodes = {node_id('b')}, .is_by_operator = true});
  CHECK(roles() == "a:bC");
  CHECK(queue().ref.epoch > before);
}

TEST_CASE_FIXTURE(MembersFixture, "a queue that resumes under the same owner begins a new epoch") {
  catalog.start_generation({.founder = node_id('a'), .id = 7, .excluded_nodes = {node_id('b'), node_id('c')}});
  const Epoch suspended = queue().ref.epoch;
  start('b');
  CHECK(queue().owner == node_id('a'));
  CHECK(queue().ref.epoch > suspended);
}

TEST_CASE_FIXTURE(MembersFixture, "a node that has never started does not keep queues from resuming") {
  apply(AddNode{"d", NodeKind::disc, "h", 1, 0, kFeatureLevel});
  catalog.start_generation({.founder = node_id('a'), .id = 7, .excluded_nodes = {node_id('b'), node_id('c')}});
  REQUIRE(are_members_suspended(catalog));
  start('b');
  CHECK_FALSE(are_members_suspended(catalog));
}

TEST_CASE("the last replica of a queue does not leave when the other members are removed") {
  MembersFixture world(QueueType::quorum, 2);
  const NodeId other = world.queue().mirrors.front();
  world.apply(world.member('a', false));
  world.kill(node_letter(other));
  world.apply(RemoveNode{other});
  CHECK(world.roles() == "a:");
  CHECK(world.queue().group->leaving.empty());
}

TEST_CASE("a mirror that loses its place is retained until it has one again, is released, or its node is removed") {
  MembersFixture f(QueueType::classic);
  PolicyDefinition policy;
  policy.name = policy.pattern = "q";
  policy.definition.set("ha-mode", "all");
  f.apply(SetPolicy{"/", policy});
  f.start('c');  // A node that starts becomes a mirror at once, without a later ReassignMirrors.
  REQUIRE(f.queue().mirrored_by(node_id('c')));
  const SetRetained outdated{f.queue().ref, f.queue().mirrors_version};
  f.kill('c');
  f.apply(outdated);
  CHECK(f.queue().retained->former_mirrors == std::vector{node_id('c')});
  SUBCASE("it returns") { f.start('c'); }
  SUBCASE("it is released") { f.apply(SetRetained{f.queue().ref, f.queue().mirrors_version}); }
  SUBCASE("it is removed") { f.apply(RemoveNode{node_id('c')}); }
  CHECK(f.queue().retained->empty());
}

TEST_CASE("the removal of a node releases its retained replicas in parts") {
  MembersFixture f(QueueType::classic);
  PolicyDefinition policy;
  policy.name = policy.pattern = "q";
  policy.definition.set("ha-mode", "all");
  f.apply(SetPolicy{"/", policy});
  QueueDefinition wanted;
  wanted.vhost = f.queue().vhost;
  wanted.durable = true;
  wanted.owner = node_id('a');
  for (std::size_t number = 0; number < limits::kReassignedPerCommandMax + 10; ++number) {
    wanted.name = "q" + std::to_string(number);
    REQUIRE(f.catalog.apply(DeclareQueue{wanted}).ok());
  }
  while (f.catalog.node_running(node_id('c'))) f.kill('c');
  const auto retaining = [&] {
    std::size_t count = 0;
    f.catalog.for_each_queue(wanted.vhost, [&](const QueueDefinition& queue) { count += !queue.retained->empty(); });
    return count;
  };
  const std::size_t before = retaining();
  REQUIRE(before > limits::kReassignedPerCommandMax);

  const Command removal = RemoveNode{node_id('c')};
  f.apply(removal);
  CHECK(retaining() == before - limits::kReassignedPerCommandMax);
  REQUIRE(f.catalog.rest_of(removal));
  f.apply(removal);
  CHECK(retaining() == 0);
  CHECK(f.catalog.node(node_id('c')) == nullptr);
}

}  // namespace warren::broker
