#include "shard/backup/survey.hpp"

#include <doctest/doctest.h>

namespace warren::survey_test {

using namespace warren::shard;

constexpr QueueId kQueue{7};
constexpr Epoch kEpoch{67};
const WantedQueue kWanted{.ref = {kQueue, kEpoch}};

Survey with(Epoch epoch, QueueRole role, std::shared_ptr<const broker::SlotMap> slots = {}) {
  Survey survey;
  survey.queues[kQueue] = {epoch, role, std::move(slots)};
  return survey;
}

TEST_CASE("a backup takes a queue only from a node that owns it in one epoch from the mark to the cut") {
  const Survey owner = with(kEpoch, QueueRole::owner);
  CHECK(why_missing(kWanted, owner, owner).empty());
  CHECK(why_missing(kWanted, with(Epoch(1), QueueRole::none), owner) == "the owner is changing");
  CHECK(why_missing(kWanted, owner, with(Epoch(133), QueueRole::owner)) == "the owner is changing");
  CHECK(why_missing(kWanted, owner, with(kEpoch, QueueRole::none)) == "the owner is changing");
  CHECK(why_missing(kWanted, with(kEpoch, QueueRole::candidate), owner).starts_with("the election has not finished"));
}

TEST_CASE("a queue that is declared or deleted during a backup does not stop it") {
  const WantedQueue declared{.ref = {kQueue, Epoch(1)}};
  CHECK(why_missing(declared, {}, with(Epoch(1), QueueRole::owner)).empty());
  CHECK(why_missing(declared, {}, {}).empty());
  CHECK(why_missing(kWanted, with(kEpoch, QueueRole::owner), {}).empty());
  CHECK(why_missing(kWanted, {}, with(kEpoch, QueueRole::owner)) == "the owner is changing");
}

TEST_CASE("a backup takes a partition only while its slot map stays the same") {
  const auto slots = std::make_shared<const broker::SlotMap>(broker::SlotMap::even(2));
  const Survey same = with(kEpoch, QueueRole::owner, slots);
  const Survey moved = with(kEpoch, QueueRole::owner, std::make_shared<const broker::SlotMap>(slots->moved(0, 9, 1)));
  const WantedQueue partition{.ref = kWanted.ref, .slots_digest = digest_of(slots.get())};
  CHECK(why_missing(partition, same, same).empty());
  CHECK(why_missing(partition, moved, same) == "slots are moving between partitions");
  CHECK(why_missing(partition, same, moved) == "slots are moving between partitions");
}

}  // namespace warren::survey_test
