#include "broker/catalog/codec/command_codec.hpp"

#include <doctest/doctest.h>

#include <initializer_list>
#include <set>

#include "base/record_tags.hpp"
#include "base/rng.hpp"
#include "tests/base/hex.hpp"
#include "tests/broker/catalog/random_commands.hpp"

namespace warren::broker {
namespace {

QueueDefinition some_queue() {
  QueueDefinition queue;
  queue.vhost = VhostId(1);
  queue.name = "q";
  queue.durable = true;
  queue.auto_delete = true;
  queue.exclusive_owner = {SessionId(9), NodeId(2), 3};
  queue.arguments = table({{"n", std::int32_t{5}}});
  queue.owner = NodeId(2);
  queue.declared_on = 3;
  return queue;
}

ExchangeDefinition some_exchange() {
  return {.id = {},
          .vhost = VhostId(1),
          .name = "x",
          .type = "topic",
          .durable = true,
          .auto_delete = true,
          .internal = true,
          .arguments = table({{"a", true}})};
}

Bind some_bind() { return {VhostId(1), "s", DestinationKind::exchange, "d", "k", table({{"a", true}})}; }

struct Golden {
  Command command;
  std::string bytes;
};

// Commands for mirrored queues.
std::vector<Golden> golden_mirror_commands() {
  return {
      {NodeDown{NodeId(2), 5, true}, "1201000000040000000202000000080000000000000005030000000101"},
      {NodeDown{NodeId(2), 5, false, true}, "1201000000040000000202000000080000000000000005040000000101"},
      {SetInSync{QueueId(7), Epoch(2), 5, NodeId(3), true},
       "1c0100000008000000000000000702000000080000000000000002"
       "030000000400000003040000000101"
       "05000000080000000000000005"},
      {ReassignMirrors{VhostId(1), QueueId(2), QueueId(3)},
       "280100000004000000010200000008000000000000000203000000080000000000000003"},
      {SyncMirrors{QueueId(7), true}, "1e01000000080000000000000007020000000101"},
      {TransferOwner{QueueId(7), Epoch(2), NodeId(3)},
       "1d0100000008000000000000000702000000080000000000000002"
       "030000000400000003"},
      {TransferOwner{QueueId(7), Epoch(2), NodeId(3), true},
       "1d0100000008000000000000000702000000080000000000000002"
       "030000000400000003040000000101"},
      {ChangeMembers{{QueueId(7), Epoch(2)}, 5, ChangeMembers::Kind::remove, NodeId(3)},
       "310100000008000000000000000702000000080000000000000002"
       "03000000080000000000000005040000000101050000000400000003"},
  };
}

std::vector<Golden> golden_partition_commands() {
  return {
      {SetPartitions{QueueId(7), 3}, "290100000008000000000000000702000000020003"},
      {MoveSlots{QueueId(7), 1, 2, 3}, "2a01000000080000000000000007020000000200010300000002000204000000020003"},
      {EndHandOver{{QueueId(7), Epoch(2)}, 5, 6, {1, 2}},
       "2b0100000008000000000000000702000000080000000000000002"
       "0300000008000000000000000504000000080000000000000006"
       "050000000400010002"},
      {SetRetained{{QueueId(7), Epoch(2)},
                   0,
                   {{NodeId(3)}, {{NodeId(2), UnmergedReplica::WinnerVersion{Epoch(1), 0}, {4, 5}}}}},
       "390100000008000000000000000702000000080000000000000002040000000400000003"
       "050000002b01000000040000000202000000080000000000000001040000001000000000000000040000000000000005"},
      {VetoDeletion{{QueueId(7), Epoch(2)}}, "380100000008000000000000000702000000080000000000000002"},
      {MoveQueue{QueueId(7), {NodeId(3), NodeId(2), true}, 0},
       "3301000000080000000000000007020000000400000003030000000400000002040000000101"
       "05000000080000000000000001"},
      {StartRebalance{{QueueType::classic, "v", "q", true}, {QueueId(7)}},
       "34010000001b010000000400000001020000000176030000000171040000000101"
       "02000000080000000000000007"},
      {EndRebalance{Revision(7)}, "3501000000080000000000000007"},
      {SetDecommissioning{NodeId(3), true}, "36010000000400000003020000000101"},
      {SetMember{QueueId(7), NodeId(3), true}, "2d01000000080000000000000007020000000400000003030000000101"},
      {ConvertQueue{QueueId(7), QueueType::quorum}, "2e01000000080000000000000007020000000101"},
      {UpdateQueue{QueueId(7), {{{"a", amqp::Void()}}}}, "3a010000000800000000000000070200000003016156"},
      {SetPaused{QueueId(7), 5}, "3b0100000008000000000000000702000000080000000000000005"},
  };
}

// Commands for nodes.
std::vector<Golden> golden_node_commands() {
  return {
      {AddNode{"n", NodeKind::ram, "h", 258}, "1001000000016e02000000010203000000016804000000020102"},
      {AddNode{"n", NodeKind::ram, "h", 258, 5},
       "1001000000016e02000000010203000000016804000000020102"
       "05000000080000000000000005"},
      {NodeUp{NodeId(2), 5, "h", 258},
       "11010000000400000002020000000800000000000000050300000001680400000002"
       "0102"},
      {NodeUp{NodeId(2), 5, "", 0, {}, 3},
       "1101000000040000000202000000080000000000000005"
       "06000000020002"},
      {NodeDown{NodeId(2), 5}, "1201000000040000000202000000080000000000000005"},
      {RemoveNode{NodeId(2)}, "13010000000400000002"},
      {RemoveNode{NodeId(2), 5}, "1301000000040000000202000000080000000000000005"},
      {SetNodeHealth{NodeId(2), 5, NodeHealth::failed_disk},
       "3201000000040000000202000000080000000000000005030000000103"},
      {SetDraining{NodeId(2), true}, "14010000000400000002020000000101"},
      {SetDraining{NodeId(2), true, 5}, "1401000000040000000202000000010103000000080000000000000005"},
  };
}

// Commands for what RabbitMQ's definitions have besides.
std::vector<Golden> golden_parameter_commands() {
  return {
      {SetVhostMetadata{"v", {"d", {"t"}, "classic"}},
       "1f010000000176020000000164030000000174"
       "0400000007636c6173736963"},
      {SetUserLimits{"u", {0u, 5u}},
       "20010000000175020000000800000000000000010300000008000000000000000"
       "6"},
      {SetParameter{"v", "c", "n", "1"}, "2101000000017602000000016303000000016e040000000131"},
      {SetProgress{"v", "c", "n", 7, {{"m", 3}}, true},
       "2f01000000017602000000016303000000016e04000000080000000000000007"
       "050000001301000000016d02000000080000000000000003060000000101"},
      {ClearParameter{"v", "c", "n"}, "2201000000017602000000016303000000016e"},
  };
}

// One command of every other kind, with every field set.
std::vector<Golden> golden_commands() {
  std::vector<Golden> all = golden_mirror_commands();
  for (Golden& one : golden_parameter_commands()) all.push_back(std::move(one));
  for (Golden& one : golden_partition_commands()) all.push_back(std::move(one));
  const std::initializer_list<Golden> others{
      {AddVhost{"v"}, "01010000000176"},
      {DeleteVhost{"v"}, "02010000000176"},
      {PutUser{{"u", "h", {"a", "bc"}}},
       "03010000000175020000000168030000000161030000000262"
       "63"},
      {DeleteUser{"u"}, "04010000000175"},
      {SetPermission{"v", "u", "c", "w", "r"}, "05010000000176020000000175030000000163040000000177050000000172"},
      {DeclareExchange{some_exchange()},
       "06010000003401000000040000000102000000017803000000"
       "05746f706963"
       "040000000101050000000101060000000101"
       "070000000401617401"},
      {DeleteExchange{VhostId(1), "x", true},
       "070100000004000000010200000001780300000001"
       "01"},
      {DeclareQueue{some_queue()},
       "080100000054010000000400000001020000000171"
       "0400000001010500000001010600000007016e4900000005"
       "07000000040000000208000000020003"
       "090000000800000000000000090a00000004000000020b000000020003"},
      {DeleteQueue{QueueId(7)}, "0901000000080000000000000007"},
      {DeleteQueue{QueueId(7), 2}, "090100000008000000000000000702000000080000000000000002"},
      {DeleteOwnedQueue{{QueueId(7), Epoch(2)}, 5, DeletionCause::expiry},
       "300100000008000000000000000702000000080000000000000002"
       "03000000080000000000000005040000000102"},
      {DeleteExclusiveQueues{{SessionId(9), NodeId(2), 3}},
       "0a01000000080000000000000009020000000400000002"
       "03000000020003"},
      {some_bind(),
       "0b010000000400000001020000000173030000000101040000000164"
       "05000000016b060000000401617401"},
      {Unbind{some_bind()},
       "0c010000000400000001020000000173030000000101040000000164"
       "05000000016b060000000401617401"},
      {ClearPermission{"v", "u"}, "0d010000000176020000000175"},
      {SetUserTags{"u", {"a"}}, "0e010000000175020000000161"},
      {SetPassword{"u", "h"}, "0f010000000175020000000168"},
      {SetClusterName{"c"}, "15010000000163"},
      {SetTopicPermission{"v", "u", "x", "w", "r"}, "16010000000176020000000175030000000178040000000177050000000172"},
      {ClearTopicPermission{"v", "u", "x"}, "17010000000176020000000175030000000178"},
      {SetVhostLimits{"v", {0u, 5u}},
       "18010000000176020000000800000000000000010300000008000000000000000"
       "6"},
      {SetPolicy{"v", {{}, PolicyKind::operators, "p", "q", ApplyTo::queues, 2, table({{"n", std::int32_t{5}}})}},
       "1a010000000176020000000101030000000170"
       "0400000025"
       "010000000171020000000101030000000800000000000000020400000007016e4900000005"},
      {EndLogin{"u", 5}, "3701000000017502000000080000000000000005"},
      {ClearPolicy{"v", PolicyKind::operators, "p"}, "1b010000000176020000000101030000000170"},
  };
  all.insert(all.end(), others.begin(), others.end());
  const std::vector<Golden> of_nodes = golden_node_commands();
  all.insert(all.end(), of_nodes.begin(), of_nodes.end());
  return all;
}

bool round_trips(const Command& command) {
  Command read;
  return decode(encode(command), read) && read.index() == command.index() && encode(read) == encode(command);
}

bool is_rejected(const Command& command) {
  Command read;
  return !decode(encode(command), read);
}

std::string long_name(std::size_t bytes) { return std::string(bytes, 'n'); }

}  // namespace

TEST_CASE("the encoding of every command does not change") {
  std::set<std::size_t> kinds;
  for (const Golden& one : golden_commands()) {
    CAPTURE(one.command.index());
    CHECK(hex(encode(one.command)) == one.bytes);
    CHECK(round_trips(one.command));
    kinds.insert(one.command.index());
  }
  CHECK_MESSAGE(kinds.size() == std::variant_size_v<CommandVariant>, "every kind has its bytes here");
}

TEST_CASE("a decoded command has the fields of the encoded one") {
  Command read;
  REQUIRE(decode(encode(DeclareQueue{some_queue()}), read));
  const QueueDefinition& queue = std::get<DeclareQueue>(read).queue;
  CHECK(queue.exclusive_owner == SessionRef{SessionId(9), NodeId(2), 3});
  CHECK(queue.arguments == some_queue().arguments);
  CHECK(queue.owner == NodeId(2));
  CHECK(queue.auto_delete);
  REQUIRE(decode(encode(Unbind{some_bind()}), read));
  const Bind& bind = std::get<Unbind>(read).binding;
  CHECK(bind.kind == DestinationKind::exchange);
  CHECK(bind.destination == "d");
  CHECK(bind.arguments == some_bind().arguments);
  REQUIRE(decode(encode(AddNode{"n", NodeKind::witness, "h", 258}), read));
  CHECK(std::get<AddNode>(read).kind == NodeKind::witness);
  CHECK(std::get<AddNode>(read).cluster_port == 258);
  REQUIRE(decode(encode(PutUser{{"u", "h", {"a", "", "bc"}}}), read));
  CHECK(std::get<PutUser>(read).user.tags == Names{"a", "", "bc"});
}

TEST_CASE("decoded random commands have the same effect on a catalog") {
  Catalog direct;
  Catalog by_wire;
  RandomCommands commands(1);
  for (int i = 0; i < 3000; ++i) {
    const Command command = commands.next();
    Command read;
    REQUIRE(decode(encode(command), read));
    CHECK(direct.apply(command).ok() == by_wire.apply(read).ok());
    REQUIRE(direct.revision() == by_wire.revision());
  }
}

TEST_CASE("names are limited in length") {
  for (const std::size_t bytes : {255, 256}) {
    const std::string name = long_name(bytes);
    ExchangeDefinition exchange = some_exchange();
    exchange.name = name;
    ExchangeDefinition typed = some_exchange();
    typed.type = name;
    QueueDefinition queue = some_queue();
    queue.name = name;
    Bind source = some_bind();
    source.source = name;
    Bind key = some_bind();
    key.routing_key = name;
    for (const Command& command :
         {Command(AddVhost{name}), Command(DeclareExchange{exchange}), Command(DeclareExchange{typed}),
          Command(DeclareQueue{queue}), Command(DeleteExchange{VhostId(1), name, false}), Command(source),
          Command(Unbind{key}), Command(SetPermission{name, "u", "", "", ""}),
          Command(AddNode{name, NodeKind::disc, "h", 1}), Command(NodeUp{NodeId(1), 1, name, 1}),
          Command(SetClusterName{name}), Command(SetTopicPermission{"v", "u", name, "", ""}),
          Command(ClearTopicPermission{name, "u", ""})}) {
      CAPTURE(command.index());
      CHECK(is_rejected(command) == (bytes > 255));
    }
  }
  CHECK(round_trips(PutUser{{long_name(128), "", {}}}));
  for (const Command& command :
       {Command(PutUser{{long_name(129), "", {}}}), Command(DeleteUser{long_name(129)}),
        Command(SetPermission{"v", long_name(129), "", "", ""}), Command(ClearPermission{"v", long_name(129)}),
        Command(SetUserTags{long_name(129), {}}), Command(SetPassword{long_name(129), ""})})
    CHECK(is_rejected(command));
}

TEST_CASE("tags beyond their limits cannot be proposed, but a log of version 0.5.0 that contains them can be read") {
  for (const Command& command : {Command(SetUserTags{"u", Names(65, "t")}), Command(PutUser{{"u", "", Names(65, "t")}}),
                                 Command(SetUserTags{"u", {std::string(256, 't')}})}) {
    CHECK(check_decodable(command).has_value());
    CHECK(round_trips(command));
  }
}

TEST_CASE("invalid commands are rejected") {
  for (const Command& command :
       {Command(AddNode{"n", NodeKind::none, "h", 1}), Command(AddNode{"", NodeKind::disc, "h", 1}),
        Command(NodeUp{NodeId(), 1, "h", 1}), Command(NodeUp{NodeId(1), 0, "h", 1}),
        Command(DeleteExclusiveQueues{{SessionId(), NodeId(1), 0}})})
    CHECK(is_rejected(command));
  Command read;
  CHECK_FALSE(decode("", read));
  CHECK_FALSE(decode(std::string_view("\0", 1), read));
  CHECK_FALSE(decode("\x7e", read));
  CHECK_FALSE(decode("\xff\x01", read));
  std::string kind_beyond = encode(AddNode{"n", NodeKind::witness, {}, 0});
  kind_beyond.back() = 4;
  CHECK_FALSE(decode(kind_beyond, read));
}

TEST_CASE("unknown fields are skipped") {
  std::string bytes = encode(AddVhost{"v"});
  bytes.append("\x07\0\0\0\x01z", 6);
  Command read;
  REQUIRE(decode(bytes, read));
  CHECK(std::get<AddVhost>(read).name == "v");
}

TEST_CASE("truncated, altered and random bytes are decoded safely") {
  Rng rng(1);
  for (const Golden& one : golden_commands()) {
    const std::string whole = encode(one.command);
    Command read;
    for (std::size_t size = 0; size < whole.size(); ++size) {
      // Input that ends between two fields is a command with fewer fields. Any other truncation is invalid.
      if (decode(whole.substr(0, size), read)) CHECK(encode(read).size() <= size);
    }
    for (int i = 0; i < 3000; ++i) {
      std::string altered = whole;
      for (std::uint64_t times = 1 + rng.below(3); times > 0; --times)
        altered[rng.below(altered.size())] = static_cast<char>(rng.next());
      if (decode(altered, read)) CHECK(round_trips(read));
    }
  }
  for (int i = 0; i < 20000; ++i) {
    std::string made_up(rng.below(40), '\0');
    for (char& byte : made_up) byte = static_cast<char>(rng.one_in(2) ? rng.below(12) : rng.next());
    Command read;
    if (decode(made_up, read)) CHECK(round_trips(read));
  }
}

}  // namespace warren::broker
