#include "server/admin/registry_calls.hpp"

#include <doctest/doctest.h>

#include "registry/node/outbox.hpp"

namespace warren::registry_calls_test {

using namespace registry;

struct Caller {
  // Answers the requests so far.
  void answer(const Outcome& outcome) {
    std::vector<Output> outputs;
    for (const Request& request : std::exchange(requests, {})) outputs.emplace_back(Response{0, request.id, outcome});
    calls.take_responses(outputs);
  }

  std::vector<Request> requests;
  server::RegistryCalls calls{[this](Request request) { requests.push_back(std::move(request)); }};
};

TEST_CASE("a call has the permissions of its user, and takes only its own response from the registry's outputs") {
  Caller caller;
  int answers = 0;
  caller.calls.run(CheckLogin{}, access::Principal::of_local_user("app"), [&](const Outcome&) { ++answers; });
  const Request& request = caller.requests.front();
  CHECK((request.credentials.user->account() == "app" && !request.credentials.is_operator()));
  std::vector<Output> outputs{Response{5, request.id, Answer()}, Response{0, request.id, Answer()}, Evict{5}};
  caller.calls.take_responses(outputs);
  CHECK(answers == 1);
  CHECK(outputs.size() == 2);
}

TEST_CASE("a series of calls to the registry has one batch pending, and stops at an error") {
  Caller caller;
  std::vector<MaybeError> ends;
  caller.calls.run_all(std::deque<Call>(1000, CheckLogin{}), [&](const MaybeError& error) { ends.push_back(error); });
  caller.answer(Answer());
  CHECK(caller.requests.size() == Outbox::kBatchCommandsMax);
  caller.answer(Error{Status::full, "full"});
  CHECK(caller.requests.empty());
  REQUIRE(ends.size() == 1);
  CHECK(ends.front().value_or(Error()).text == "full");
}

}  // namespace warren::registry_calls_test
