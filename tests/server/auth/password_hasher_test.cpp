#include "server/auth/password_hasher.hpp"

#include <doctest/doctest.h>

#include <future>
#include <vector>

#include "base/password.hpp"

namespace warren::server::password_hasher_test {
namespace {

using Matches = std::optional<bool>;

struct HasherFixture {
  std::future<Matches> check(std::string source, const char* password, std::function<bool()> is_abandoned = nullptr) {
    const auto result = std::make_shared<std::promise<Matches>>();
    hasher.check({std::move(source), hash, password, std::move(is_abandoned)},
                 [result](Matches matches) { result->set_value(matches); });
    return result->get_future();
  }
  // Keeps the hasher's thread busy until `release` is set.
  void occupy() {
    check("first", "", [this] {
      is_occupied.set_value();
      release.get_future().wait();
      return true;
    });
    is_occupied.get_future().wait();
  }

  const std::string hash = slow_hash_of(hash_password("right", 1), {}, 1);
  std::promise<void> is_occupied;
  std::promise<void> release;
  PasswordHasher hasher;
};

bool is_ready(const std::future<Matches>& result) {
  return result.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
}

}  // namespace

TEST_CASE_FIXTURE(HasherFixture, "once a password has matched, checks against its hash need no work") {
  CHECK(check("a", "wrong").get() == false);
  CHECK(check("a", "right").get() == true);
  const auto is_abandoned = [] { return true; };
  CHECK(check("a", "right", is_abandoned).get() == true);
  CHECK(check("a", "wrong", is_abandoned).get() == false);
}

TEST_CASE_FIXTURE(HasherFixture, "the password of a client that has left is not checked") {
  CHECK_FALSE(check("a", "right", [] { return true; }).get().has_value());
}

TEST_CASE_FIXTURE(HasherFixture, "a flood of guesses loses its own checks, and another source gets the next turn") {
  occupy();
  int guesses_before = 0;
  std::vector<std::future<Matches>> guesses;
  for (std::size_t i = 0; i < PasswordHasher::kPendingMax + 10; ++i)
    guesses.push_back(check("flood", "wrong", [&] { return ++guesses_before, false; }));
  int turn = -1;
  std::future<Matches> other = check("other", "right", [&] { return turn = guesses_before, false; });
  CHECK(std::ranges::count_if(guesses, is_ready) == 11);
  CHECK(hasher.counts().dropped == 11);
  CHECK(hasher.counts().waiting == PasswordHasher::kPendingMax);
  release.set_value();
  CHECK(other.get() == true);
  CHECK(turn == 1);
  for (std::future<Matches>& guess : guesses) CHECK(guess.get() != true);
}

}  // namespace warren::server::password_hasher_test
