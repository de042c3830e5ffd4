#include "cluster/netsplit/pause_rule.hpp"

#include <doctest/doctest.h>

namespace warren::pause_rule_test {

using namespace warren::cluster;

namespace {

std::vector<MemberView> members_with_reachability(const std::vector<bool>& seen) {
  std::vector<MemberView> members;
  for (std::uint32_t number = 1; number <= seen.size(); ++number)
    members.push_back({NodeId(number), "n" + std::to_string(number), seen[number - 1]});
  return members;
}

const NetsplitHandling kMinority{NetsplitMode::pause_minority};

}  // namespace

TEST_CASE("half of the members is no majority, so both of two nodes pause") {
  CHECK(PauseRule().update(kMinority, members_with_reachability({true, false}), false, 0));
  CHECK(PauseRule().update(kMinority, members_with_reachability({true, true, false, false}), false, 0));
  CHECK_FALSE(PauseRule().update(kMinority, members_with_reachability({true, true, false}), false, 0));
  CHECK_FALSE(PauseRule().update(kMinority, members_with_reachability({true}), false, 0));
}

TEST_CASE("a pause ends when the majority has been back for a short time") {
  PauseRule rule;
  CHECK(rule.update(kMinority, members_with_reachability({true, false, false}), false, 0));
  CHECK(rule.update(kMinority, members_with_reachability({true, true, false}), false, 100));
  CHECK(rule.update(kMinority, members_with_reachability({true, false, false}), false, 200));
  CHECK(rule.update(kMinority, members_with_reachability({true, true, false}), false, 300));
  CHECK_FALSE(
      rule.update(kMinority, members_with_reachability({true, true, false}), false, 300 + PauseRule::kReachableFor_ms));
}

TEST_CASE("a lasting partial partition pauses a node until all members are back; a majority is not enough") {
  PauseRule rule;
  const std::vector<MemberView> majority = members_with_reachability({true, true, false});
  CHECK_FALSE(rule.update(kMinority, majority, true, 0));
  CHECK_FALSE(rule.update(kMinority, majority, false, 500));
  CHECK_FALSE(rule.update(kMinority, majority, true, 600));
  CHECK(rule.update(kMinority, majority, true, 600 + partial_for_ms({})));
  CHECK(rule.update(kMinority, majority, false, 5000));
  CHECK(rule.update(kMinority, members_with_reachability({true, true, true}), false, 6000));
  CHECK_FALSE(
      rule.update(kMinority, members_with_reachability({true, true, true}), false, 6000 + PauseRule::kReachableFor_ms));
}

TEST_CASE("a node that reaches a listed node, or is one itself, keeps running") {
  const NetsplitHandling handling{NetsplitMode::pause_if_all_down, {"n1", "n2"}};
  CHECK_FALSE(PauseRule().update(handling, members_with_reachability({true, false, false}), false, 0));
  CHECK_FALSE(PauseRule().update(handling, members_with_reachability({false, true, true}), false, 0));
  CHECK(PauseRule().update(handling, members_with_reachability({false, false, true, true, true}), false, 0));
  CHECK_FALSE(PauseRule().update(handling, members_with_reachability({true, false, false}), true, 5000));
}

TEST_CASE("without a member on the list no node pauses, and neither in other modes") {
  const std::vector<MemberView> alone = members_with_reachability({true, false, false});
  CHECK_FALSE(PauseRule().update({NetsplitMode::pause_if_all_down, {}}, alone, false, 0));
  CHECK_FALSE(PauseRule().update({NetsplitMode::pause_if_all_down, {"n7"}}, alone, false, 0));
  CHECK_FALSE(PauseRule().update({NetsplitMode::automatic}, alone, true, 5000));
}

}  // namespace warren::pause_rule_test
