#include "base/regex.hpp"

#include <doctest/doctest.h>

#include <string>
#include <string_view>

#include "base/work_budget.hpp"

namespace warren::regex_test {

namespace {

bool matches_in(std::string_view text, std::string_view name) {
  const auto pattern = Regex::parse(text);
  INFO(text);
  REQUIRE(pattern.ok());
  return pattern->matches(name);
}

std::string error_of(std::string_view text) {
  const auto pattern = Regex::parse(text);
  return pattern.ok() ? "" : pattern.error();
}

std::string times(int count, std::string_view text) {
  std::string all;
  for (int i = 0; i < count; ++i) all += text;
  return all;
}

}  // namespace

TEST_CASE("an empty pattern matches every name, also if neither has an address") {
  CHECK(matches_in({}, "queue"));
  CHECK(matches_in({}, {}));
}

TEST_CASE("an expression matches anywhere in the name") {
  CHECK(matches_in("", "anything"));
  CHECK(matches_in(".*", ""));
  CHECK(matches_in("log", "catalog"));
  CHECK_FALSE(matches_in("^log", "catalog"));
  CHECK(matches_in("log$", "catalog"));
  CHECK_FALSE(matches_in("cat$", "catalog"));
  CHECK_FALSE(matches_in("^$", "q"));
}

TEST_CASE("typical permission patterns match as in PCRE") {
  CHECK(matches_in("^(amq\\.gen.*|amq\\.default)$", "amq.gen-xyz"));
  CHECK(matches_in("^(amq\\.gen.*|amq\\.default)$", "amq.default"));
  CHECK_FALSE(matches_in("^(amq\\.gen.*|amq\\.default)$", "amqXdefault"));
  CHECK(matches_in("^bob-.*", "bob-mail"));
  CHECK_FALSE(matches_in("^bob-.*", "alice-bob-mail"));
  CHECK(matches_in("^(?!secret).*$", "public"));
  CHECK_FALSE(matches_in("^(?!secret).*$", "secret.plans"));
  CHECK(matches_in("(?i)^ORDERS", "orders.eu"));
  CHECK(matches_in("^(?i:ord)ers", "ORDers"));
  CHECK_FALSE(matches_in("^(?i:ord)ers", "ORDERS"));
  CHECK(matches_in("^[a-c]+-[^0-9]{2,3}$", "abc-xyz"));
  CHECK_FALSE(matches_in("^[a-c]+-[^0-9]{2,3}$", "abc-x1z"));
}

TEST_CASE("quantifiers limit the number of repetitions") {
  CHECK(matches_in("^a{3}$", "aaa"));
  CHECK_FALSE(matches_in("^a{3}$", "aa"));
  CHECK_FALSE(matches_in("^a{3}$", "aaaa"));
  CHECK(matches_in("^(ab){1,2}$", "abab"));
  CHECK_FALSE(matches_in("^(ab){1,2}$", "ababab"));
  CHECK(matches_in("^x{0}y$", "y"));
  CHECK(matches_in("^a{2,}$", "aaaaa"));
  CHECK_FALSE(matches_in("^a{2,}$", "a"));
  CHECK(matches_in("^(a*)*b?", "aaab"));
  CHECK(matches_in("^a{x}$", "a{x}"));
  CHECK(matches_in("^ab*?c+?d??$", "abbc"));
}

TEST_CASE("character classes, escapes and word boundaries match as in PCRE") {
  CHECK(matches_in("^[]x]+$", "]x"));
  CHECK(matches_in("^[^]x]$", "y"));
  CHECK(matches_in("^[a\\-z]+$", "a-z"));
  CHECK(matches_in("^[\\d_-]+$", "1_-2"));
  CHECK(matches_in("^[[:alpha:]]+[[:^alpha:]]$", "abc9"));
  CHECK(matches_in("^\\x41\\x{42}\\.\\Q.*\\E$", "AB..*"));
  CHECK(matches_in("\\bcat\\b", "the cat sat"));
  CHECK_FALSE(matches_in("\\bcat\\b", "catalog"));
  CHECK(matches_in("cat\\B", "catalog"));
  CHECK(matches_in("\\Aq\\z", "q"));
  CHECK(matches_in("q$", "q\n"));
  CHECK_FALSE(matches_in("q\\z", "q\n"));
  CHECK_FALSE(matches_in("^.$", "\n"));
  CHECK(matches_in("(?s)^.$", "\n"));
  CHECK(matches_in("^\\w\\W\\s\\S\\D\\n$", "a. bc\n"));
}

TEST_CASE("lookahead and lookbehind consume nothing") {
  CHECK(matches_in("a(?=b)b", "ab"));
  CHECK_FALSE(matches_in("a(?=b)c", "ab"));
  CHECK(matches_in("(?<=dev\\.)queue", "dev.queue"));
  CHECK_FALSE(matches_in("(?<!dev\\.)queue", "dev.queue"));
  CHECK(matches_in("(?<!dev\\.)queue", "prod.queue"));
  CHECK(matches_in("^((?!tmp).)*$", "some.thing"));
  CHECK_FALSE(matches_in("^((?!tmp).)*$", "some.tmp.thing"));
  CHECK(matches_in("^(?=.*a)(?=.*b)", "xbxa"));
  CHECK_FALSE(matches_in("^(?=.*a)(?=.*b)", "xaxa"));
}

TEST_CASE("back references, atomic groups, possessive quantifiers and recursion match as in PCRE") {
  CHECK(matches_in("^(a|b)-\\1$", "b-b"));
  CHECK_FALSE(matches_in("^(a|b)-\\1$", "a-b"));
  CHECK_FALSE(matches_in("(?>a+)ab", "aaab"));
  CHECK_FALSE(matches_in("a++ab", "aaab"));
  CHECK(matches_in("^(a(?1)?b)$", "aabb"));
}

TEST_CASE("invalid expressions have error messages") {
  CHECK(error_of("*") == "quantifier does not follow a repeatable item");
  CHECK(error_of("(a") == "missing closing parenthesis");
  CHECK(error_of("a)") == "unmatched closing parenthesis");
  CHECK(error_of("[a") == "missing terminating ] for character class");
  CHECK(error_of("[z-a]") == "range out of order in character class");
  CHECK(error_of("[[:nope:]]") == "unknown POSIX class name");
  CHECK(error_of("a\\") == "\\ at end of pattern");
  CHECK(error_of("a{2,1}") == "numbers out of order in {} quantifier");
  CHECK(error_of("a{65536}") == "number too big in {} quantifier");
  CHECK(error_of(times(5000, "a")) == "regular expression is too large");
  CHECK(error_of("((a{100}){100}){100}") == "regular expression is too large");
  CHECK(error_of(times(300, "(") + times(300, ")")) == "parentheses are too deeply nested");
}

TEST_CASE("expressions that need exponentially many steps are rejected") {
  for (const std::string text : {"^(a+)+$", "^(a|a|aa)*$", "(x+x+)+y|z", "^(\\w+\\s?)*$", "^([a-z]+)*=", "^(.*,)*x$"}) {
    CAPTURE(text);
    CHECK(error_of(text) == "nested quantifiers would cause excessive backtracking");
  }
  for (const std::string text :
       {"^.*-.*-.*-[0-9]+$", "^.*\\..*\\..*\\.dlq$", "^((?!tmp).)*$", "^([a-z]+\\.)*[a-z]+$", "^(eu|us)-.*$"}) {
    CAPTURE(text);
    CHECK(error_of(text) == "");
  }
}

TEST_CASE("a search that exceeds its limits finds nothing") {
  constexpr std::string_view kCubic = "^.*-.*-.*-[0-9]+$|!$";
  CHECK(matches_in(kCubic, "eu-orders-high-17"));
  CHECK(matches_in(kCubic, times(30, "-") + "!"));
  CHECK_FALSE(matches_in(kCubic, times(1000, "-") + "!"));
  CHECK(matches_in(".", times(1024, "a")));
  CHECK_FALSE(matches_in(".", times(1025, "a")));
}

TEST_CASE("the work of a search is limited over all positions of the name, and counts against every budget") {
  const std::string name = times(250, "0") + "x";
  for (const std::string& text : {std::string(".{0,30}.{0,30}.{0,30}[yz]"), std::string("(0*)\\1\\1[yz]"),
                                  std::string("(?=0*0*0*[yz])0"), times(400, "(0?)") + "[yz]"}) {
    CAPTURE(text);
    const auto pattern = Regex::compile(text);
    WorkBudget smaller;
    WorkBudget larger;
    smaller.refill(Regex::kSearchUnitsMax);
    larger.refill(Regex::kSearchUnitsMax + 1000);
    CHECK_FALSE(pattern->matches(name));
    CHECK(smaller.spent());
    CHECK_FALSE(larger.spent());
  }
}

TEST_CASE("alternatives that are passed over, and the properties of a class, count as work") {
  const std::string name = times(250, "0") + "!";
  for (const std::string before : {"0", "0(?C1)\\Q\\E"}) {
    CAPTURE(before);
    CHECK(Regex::compile(before + "(?:" + times(100, "|") + "){0}[!?]")->matches(name));
    CHECK_FALSE(Regex::compile(before + "(?:" + times(3900, "|") + "){0}[!?]")->matches(name));
  }
  CHECK(matches_in("^[\\pL\\pN]+[!?]$", name));
  CHECK_FALSE(Regex::compile("^[^" + times(1000, "\\pL") + "]+$")->matches(name));
  std::string names = "^(queue0";
  for (int i = 1; i < 400; ++i) names += "|queue" + std::to_string(i);
  CHECK(matches_in(names + ")$", "queue399"));
}

TEST_CASE("a pattern cannot switch to Unicode, in which compiling one class takes milliseconds") {
  CHECK(error_of("(*UTF)a") == "using UTF is disabled by the application");
  CHECK(error_of("(*UCP)a") == "using UCP is disabled by the application");
  CHECK(matches_in("^gr\u00fc\u00dfe$", "gr\u00fc\u00dfe"));
}

TEST_CASE("the check of a pattern has limited work, however many bytes it tries") {
  std::string text = ".{0,9}.{0,9}[\\x01\\x02](?#";
  for (char byte = '0'; byte <= 'z'; ++byte) text += byte;
  const std::int64_t before = WorkBudget::spent_by_thread();
  CHECK(error_of(text + ")") == "");
  CHECK(WorkBudget::spent_by_thread() - before < 11 * Regex::kSearchUnitsMax);
}

}  // namespace warren::regex_test
