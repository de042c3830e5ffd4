#include "broker/catalog/assignment/assignment.hpp"

#include <doctest/doctest.h>

#include <set>
#include <string>
#include <string_view>

namespace warren::broker {
namespace {

using Mode = MirrorSpec::Mode;

// "abc" means nodes 1, 2 and 3.
std::vector<NodeId> nodes(std::string_view letters) {
  std::vector<NodeId> ids;
  for (const char letter : letters) ids.emplace_back(static_cast<std::uint32_t>(letter - 'a' + 1));
  return ids;
}

std::string assignment_letters(const QueueAssignment& assignment) {
  const auto letter = [](NodeId node) { return static_cast<char>('a' + node.value - 1); };
  std::string text{letter(assignment.owner)};
  text += ':';
  for (const NodeId node : assignment.mirrors) text += letter(node);
  return text;
}

std::string select(const MirrorSpec& spec, std::string_view mirrors, std::string_view in_sync,
                   std::string_view running = "abcd") {
  return assignment_letters(assign_queue(spec, {NodeId(1), nodes(mirrors), nodes(in_sync)}, nodes(running)));
}

MirrorSpec on_nodes(std::string_view letters) { return {Mode::nodes, 1, nodes(letters)}; }
MirrorSpec exactly(std::size_t replicas) { return {Mode::exactly, replicas, {}}; }

}  // namespace

TEST_CASE("8/53 the examples of the reference") {
  CHECK(select(on_nodes("abc"), "b", "b") == "a:bc");
  CHECK(select(on_nodes("abf"), "b", "b") == "a:b");
  CHECK(select(on_nodes("fgh"), "b", "b") == "a:");
  CHECK(select(on_nodes("bc"), "b", "") == "a:bc");
  CHECK(select(on_nodes("bc"), "b", "b") == "b:c");
  CHECK(select(on_nodes("cb"), "b", "b") == "b:c");
  CHECK(select(exactly(2), "cd", "cd") == "a:c");
  CHECK(select(exactly(3), "c", "c", "abcd") == "a:cb");
  CHECK(select(exactly(3), "c", "c", "acdb") == "a:cd");
}

TEST_CASE("mode \"all\" selects all running nodes, mode \"none\" no mirror") {
  CHECK(select({Mode::all, 1, {}}, "b", "b") == "a:bcd");
  CHECK(select({Mode::all, 1, {}}, "b", "b", "ac") == "a:c");
  CHECK(select({}, "bc", "bc") == "a:");
}

TEST_CASE("existing mirrors stay before new ones, and remain in sync") {
  CHECK(select({Mode::all, 1, {}}, "d", "") == "a:dbc");
  CHECK(select(on_nodes("abcd"), "cd", "") == "a:cdb");
  const QueueAssignment next = assign_queue(on_nodes("bcd"), {NodeId(1), nodes("dbc"), nodes("cb")}, nodes("abcd"));
  CHECK(next == QueueAssignment{NodeId(2), nodes("dc"), nodes("c")});
}

TEST_CASE("surplus mirrors are removed: first those that are not in sync, then the youngest") {
  CHECK(select(exactly(2), "bc", "c") == "a:c");
  CHECK(select(exactly(3), "bcd", "d") == "a:bd");
}

TEST_CASE("the preferred order differs between queues and does not depend on the order of the input") {
  std::set<std::vector<NodeId>> orders;
  for (std::uint64_t queue = 1; queue <= 60; ++queue) {
    orders.insert(preferred_order(QueueId(queue), nodes("abc")));
    CHECK(preferred_order(QueueId(queue), nodes("cab")) == preferred_order(QueueId(queue), nodes("abc")));
  }
  CHECK(orders.size() == 6);
}

TEST_CASE("a count above the number of nodes selects all nodes, and a count of one only the owner") {
  CHECK(select(exactly(9), "", "", "ab") == "a:b");
  CHECK(select(exactly(1), "bc", "bc") == "a:");
  CHECK(select(exactly(0), "bc", "bc") == "a:");
}

TEST_CASE("an owner that the policy does not name is replaced by an in-sync mirror, named or not") {
  CHECK(select(on_nodes("cd"), "b", "b") == "b:cd");
  CHECK(select(on_nodes("cd"), "bd", "bd") == "d:c");
  CHECK(select(on_nodes("ccb"), "b", "b") == "b:c");
}

}  // namespace warren::broker
