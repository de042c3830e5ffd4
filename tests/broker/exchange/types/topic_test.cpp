#include "broker/exchange/types.hpp"

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "base/rng.hpp"
#include "tests/broker/catalog/world.hpp"
#include "tests/broker/exchange/whole_route.hpp"

namespace warren::broker {
namespace {

struct TopicRow {
  std::string pattern;
  std::vector<std::string> matching;
  std::vector<std::string> others;
};

// Patterns and keys, with the results that RabbitMQ gives.
const std::vector<TopicRow> kTopicTable{
    {"#", {"", "a", "a.b"}, {}},
    {"*", {"a"}, {"", "a.b"}},
    {"a.*", {"a.", "a.b"}, {"a", "a.."}},
    {"a.#", {"a", "a.", "a.b.c"}, {"ab"}},
    {"*.#.*", {"a.b", "a.b.c"}, {"a"}},
    {"#.#", {"", "a", "a.b"}, {}},
    {"a.#.b", {"a.b", "a.x.b", "a.b.b", "a.x.y.b"}, {"ab"}},
    {"", {""}, {".", "a"}},
    {"..", {".."}, {".", "..."}},
    {"a*", {"a*"}, {"ab"}},
    {"#.a", {"a", "b.a", ".a"}, {}},
    {"*.", {"a.", "."}, {"a.b"}},
};

std::vector<std::string> split(const std::string& key) {
  std::vector<std::string> words;
  if (key.empty()) return words;
  std::size_t from = 0;
  for (std::size_t dot; (dot = key.find('.', from)) != std::string::npos; from = dot + 1)
    words.push_back(key.substr(from, dot - from));
  words.push_back(key.substr(from));
  return words;
}

// The rules of topic matching, as a simple reference.
bool plain_match(const std::vector<std::string>& pattern, std::size_t p, const std::vector<std::string>& key,
                 std::size_t k) {
  if (p == pattern.size()) return k == key.size();
  if (pattern[p] == "#") {
    for (std::size_t skipped = k; skipped <= key.size(); ++skipped)
      if (plain_match(pattern, p + 1, key, skipped)) return true;
    return false;
  }
  if (k == key.size()) return false;
  return (pattern[p] == "*" || pattern[p] == key[k]) && plain_match(pattern, p + 1, key, k + 1);
}

std::string random_text(Rng& rng, const std::vector<std::string>& words, std::uint64_t length_max) {
  std::string text;
  const std::uint64_t length = rng.below(length_max + 1);
  for (std::uint64_t i = 0; i < length; ++i) text += (i == 0 ? "" : ".") + words[rng.below(words.size())];
  return text;
}

}  // namespace

TEST_CASE("each row of the topic table matches as written, alone and together with all other rows") {
  CatalogFixture all;
  all.declare_exchange("t", "topic");
  for (const TopicRow& row : kTopicTable) {
    all.declare_queue("q" + row.pattern);
    all.bind("t", "q" + row.pattern, row.pattern);
  }
  for (const TopicRow& row : kTopicTable) {
    CAPTURE(row.pattern);
    CatalogFixture alone;
    alone.declare_exchange("t", "topic");
    alone.declare_queue("q");
    alone.bind("t", "q", row.pattern);
    const auto among_all = [&](const std::string& key) {
      const Names names = all.route("t", key);
      return std::ranges::find(names, "q" + row.pattern) != names.end();
    };
    for (const std::string& key : row.matching) {
      CAPTURE(key);
      CHECK(alone.route("t", key) == Names{"q"});
      CHECK(among_all(key));
    }
    for (const std::string& key : row.others) {
      CAPTURE(key);
      CHECK(alone.route("t", key).empty());
      CHECK_FALSE(among_all(key));
    }
  }
}

TEST_CASE("two matching patterns of one queue deliver one message") {
  CatalogFixture world;
  world.declare_exchange("t", "topic");
  world.declare_queue("q");
  world.bind("t", "q", "a.*");
  world.bind("t", "q", "#");
  CHECK(world.route("t", "a.b") == Names{"q"});
}

TEST_CASE("wildcards in a routing key are literal") {
  CatalogFixture world;
  world.declare_exchange("t", "topic");
  world.declare_queue("q");
  world.bind("t", "q", "a.b");
  CHECK(world.route("t", "a.*").empty());
  CHECK(world.route("t", "#").empty());
}

TEST_CASE("a topic exchange ignores binding arguments") {
  CatalogFixture world;
  world.declare_exchange("t", "topic");
  world.declare_queue("q");
  world.bind("t", "q", "a", table({{"x", 1}}));
  CHECK(world.route("t", "a") == Names{"q"});
}

TEST_CASE("the trie matches like the reference implementation while bindings are added and removed") {
  Rng rng(11);
  CatalogFixture world;
  world.declare_exchange("t", "topic");
  constexpr int kPatterns = 60;
  for (int i = 0; i < kPatterns; ++i) world.declare_queue("q" + std::to_string(i));
  std::vector<std::string> bound(kPatterns);
  std::vector<bool> is_bound(kPatterns);
  for (int step = 0; step < 3000; ++step) {
    const auto i = rng.below(kPatterns);
    const std::string queue = "q" + std::to_string(i);
    if (is_bound[i]) {
      world.apply(Unbind{world.queue_binding("t", queue, bound[i])});
    } else {
      bound[i] = random_text(rng, {"a", "b", "*", "#", "", "#"}, 6);
      world.bind("t", queue, bound[i]);
    }
    is_bound[i] = !is_bound[i];
    const std::string key = random_text(rng, {"a", "b", "", "c"}, 7);
    CAPTURE(key);
    Names expected;
    for (int q = 0; q < kPatterns; ++q)
      if (is_bound[q] && plain_match(split(bound[q]), 0, split(key), 0)) expected.push_back("q" + std::to_string(q));
    REQUIRE(world.route("t", key) == expected);
  }
}

TEST_CASE("a route that takes many steps is the same as one that takes a single step" * doctest::test_suite("long")) {
  Rng rng(12);
  CatalogFixture world;
  world.declare_exchange("t", "topic");
  constexpr int kPatterns = 40;
  for (int i = 0; i < kPatterns; ++i) {
    world.declare_queue("q" + std::to_string(i));
    world.bind("t", "q" + std::to_string(i), random_text(rng, {"a", "b", "*", "#", "#"}, 8));
  }
  Router router(world.catalog());
  for (int round = 0; round < 200; ++round) {
    std::vector<std::string> keys;
    for (int i = 0; i < 5; ++i) keys.push_back(random_text(rng, {"a", "b", "c"}, 12));
    const std::vector<std::string_view> more_keys(keys.begin() + 1, keys.end());
    const auto route = whole_route(router, world.exchange_record("t"), keys[0], {.more_keys = more_keys}, world.rng());
    const std::vector<QueueRef> expected(route.begin(), route.end());
    WorkBudget spent;
    spent.refill();
    spent.spend(WorkBudget::kStepUnits);
    auto found = router.route(world.exchange_record("t"), keys[0], {.more_keys = more_keys}, world.rng(), spent);
    REQUIRE_FALSE(found);
    const std::unique_ptr<RouteWalk> walk = router.take_interrupted();
    int steps = 1;
    for (; !found; ++steps) {
      // Other messages and changed bindings do not disturb the walk.
      whole_route(router, world.exchange_record("t"), "x." + std::to_string(steps), {}, world.rng());
      if (steps == 7) {
        world.bind("t", "q0", "never.matches");
        world.apply(Unbind{world.queue_binding("t", "q0", "never.matches")});
      }
      found = router.resume(*walk, world.rng(), spent);
    }
    CHECK(steps > 3);
    REQUIRE(std::vector<QueueRef>(found->begin(), found->end()) == expected);
  }
}

TEST_CASE("an interrupted route does not continue in the exchanges of an earlier one") {
  CatalogFixture world;
  for (const char* name : {"first", "second"}) {
    world.declare_exchange(name, "topic");
    world.declare_queue(name);
    world.bind(name, name, "#.c");
  }
  Router router(world.catalog());
  for (const char* name : {"first", "second"}) {
    WorkBudget spent;
    spent.refill(0);
    auto found = router.route(world.exchange_record(name), "a.b.c", {}, world.rng(), spent);
    REQUIRE_FALSE(found);
    const std::unique_ptr<RouteWalk> walk = router.take_interrupted();
    while (!found) found = router.resume(*walk, world.rng(), spent);
    REQUIRE(found->size() == 1);
    CHECK(world.catalog().queue(found->front().id)->name == name);
  }
}

TEST_CASE("the work of a match is bounded by words times live nodes, and wildcards in a row are one node each") {
  CatalogFixture world;
  world.declare_exchange("t", "topic");
  world.declare_queue("q");
  // Patterns of '*' and '#' in any order have only 24 different meanings.
  for (int i = 0; i < 2000; ++i) {
    std::string pattern = "#";
    for (int bit = 0; bit < 22; ++bit) pattern += (i * 7919 >> (bit % 13) & 1) != 0 ? ".*" : ".#";
    world.bind("t", "q", pattern);
  }
  std::string key = "a";
  for (int i = 0; i < 100; ++i) key += ".a";
  Router router(world.catalog());
  constexpr std::uint64_t kAllowed = 101 * 50 + 2 * 2000 + 10;
  WorkBudget work;
  work.refill();
  work.spend(WorkBudget::kStepUnits - kAllowed);
  REQUIRE(router.route(world.exchange_record("t"), key, {}, world.rng(), work)->size() == 1);
  CHECK_FALSE(work.spent());
}

TEST_CASE("many '#' in one pattern do not make a long key slow") {
  CatalogFixture world;
  world.declare_exchange("t", "topic");
  world.declare_queue("q");
  std::string pattern = "#";
  for (int i = 0; i < 20; ++i) pattern += ".a.#";
  world.bind("t", "q", pattern + ".b");
  std::string key = "a";
  for (int i = 0; i < 120; ++i) key += ".a";
  // Trying each split would exceed the test's timeout.
  CHECK(world.route("t", key).empty());
  CHECK(world.route("t", key + ".b") == Names{"q"});
}

}  // namespace warren::broker
