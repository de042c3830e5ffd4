#include "registry/node/inbox.hpp"

#include <doctest/doctest.h>

namespace warren::registry::testing {

TEST_CASE("clients of the registry take turns, and the inputs of each keep their order") {
  Inbox inbox;
  for (const Input& input : {Input(Request{1, 1}), Input(Request{1, 2}), Input(ClientGone{1}), Input(Request{2, 3})})
    inbox.add(input);
  for (const std::uint64_t id : {1, 3, 2}) CHECK(std::get<Request>(inbox.take()).id == id);
  CHECK(std::holds_alternative<ClientGone>(inbox.take()));
  CHECK(inbox.empty());
}

TEST_CASE("a full inbox refuses only further requests of a client that has some") {
  Inbox inbox;
  for (std::size_t i = 0; i < Inbox::kRequestsMax; ++i) inbox.add(Request{1, i});
  CHECK(inbox.add(Request{1}).value().outcome.error().status == Status::unavailable);
  CHECK_FALSE(inbox.add(Request{2}));
  CHECK_FALSE(inbox.add(ClientGone{1}));
}

}  // namespace warren::registry::testing
