#include "registry/node/outbox.hpp"

#include <doctest/doctest.h>

namespace warren::registry::testing {

TEST_CASE("one bounded batch of the registry is on its way at a time") {
  Outbox outbox;
  for (std::size_t i = 0; i <= Outbox::kBatchCommandsMax; ++i) CHECK(outbox.add(EndConnection{}, std::nullopt, i == 0));
  CHECK(outbox.has_checks());
  CHECK(outbox.take_batch(1)->commands.size() == Outbox::kBatchCommandsMax);
  CHECK_FALSE(outbox.take_batch(2));
  std::vector<Output> outputs;
  outbox.on_completed(1, {}, outputs);
  CHECK(outbox.take_batch(2)->commands.size() == 1);
  CHECK_FALSE(outbox.has_checks());
}

TEST_CASE("a request succeeds only if this node has seen its result and the controller confirms it") {
  Outbox outbox;
  const auto succeeds = [&](bool is_applied, const MaybeError& failure) {
    CHECK(outbox.add(EndConnection{}, Outbox::Requester{1, 2}));
    outbox.take_batch(1);
    if (is_applied) outbox.on_applied(1, {MaybeError()});
    std::vector<Output> outputs;
    outbox.on_completed(1, failure, outputs);
    return std::get<Response>(outputs.at(0)).outcome.ok();
  };
  CHECK(succeeds(true, {}));
  CHECK_FALSE(succeeds(false, {}));
  CHECK_FALSE(succeeds(true, Error{Status::unavailable, "no disc node"}));
}

TEST_CASE("a full outbox of the registry refuses commands") {
  Outbox outbox;
  const SetValue value{{.name = {}, .content = std::string(Outbox::kWaitingBytesMax, 'a')}};
  CHECK(outbox.add(value, std::nullopt));
  CHECK_FALSE(outbox.add(EndConnection{}, std::nullopt));
}

}  // namespace warren::registry::testing
