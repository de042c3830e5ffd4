#include "auth/backend_queue.hpp"

#include <doctest/doctest.h>

#include <set>

#include "auth/answer_cache.hpp"

namespace warren::auth::backend_queue_test {
namespace {

using access::BackendReply;
using Status = BackendReply::Status;
using Statuses = std::vector<Status>;

access::BackendRequest login_of(std::string name, std::optional<Secret> password = "secret",
                                std::string address = "10.0.0.1") {
  return {0, {access::Backend::http}, std::move(address), access::UserQuestion{std::move(name), std::move(password)}};
}

access::BackendReplyPtr reply_with(Status status) { return std::make_shared<BackendReply>(BackendReply{status}); }

struct Waiting {
  void add(const access::BackendRequest& request, bool is_down = false, std::function<bool()> has_left = nullptr) {
    const std::string name = std::get<access::UserQuestion>(request.question).name;
    const auto on_reply = [this, name](const access::BackendReplyPtr& reply) {
      replies[name].push_back(reply->status);
    };
    queue.add(key_of(request, "key"), request, {on_reply, std::move(has_left)}, is_down, now);
  }

  BackendQueue queue{{.running_max = 1, .timeout_ms = 5000}};
  Instant now = 0;
  std::map<std::string, Statuses> replies;
};

}  // namespace

TEST_CASE("requests have the same key only if the backend would get the same") {
  std::set<RequestKey> keys;
  for (const auto& request : {login_of("ab", "c"), login_of("a", "bc"), login_of("ab", ""),
                              login_of("ab", std::nullopt), login_of("ab", "d")})
    CHECK(keys.insert(key_of(request, "key")).second);
  CHECK(keys.contains(key_of(login_of("ab", "c", "10.0.0.2"), "key")));
  CHECK_FALSE(keys.contains(key_of(login_of("ab", "c"), "another key")));
}

TEST_CASE_FIXTURE(Waiting, "equal requests are asked once, and only until their answer") {
  add(login_of("ann"));
  const BackendQueue::JobPtr job = queue.start_next(now);
  add(login_of("ann"));
  queue.finish(*job, reply_with(Status::granted));
  CHECK(replies["ann"] == Statuses{Status::granted, Status::granted});
  CHECK(queue.start_next(now) == nullptr);
  add(login_of("ann"));
  CHECK(queue.start_next(now) != nullptr);
}

TEST_CASE_FIXTURE(Waiting, "a login is overdue once: after two seconds, or at once while the backend is down") {
  add(login_of("ann"));
  add(login_of("bob"), true);
  CHECK(replies["ann"].empty());
  CHECK(replies["bob"] == Statuses{Status::overdue});
  CHECK(queue.deadline() == BackendQueue::kOverdueAfter_ms);
  queue.tick(BackendQueue::kOverdueAfter_ms);
  CHECK(replies["ann"] == Statuses{Status::overdue});
  CHECK(replies["bob"] == Statuses{Status::overdue});
  CHECK(queue.deadline() == kNever);
}

TEST_CASE_FIXTURE(Waiting, "a request that has waited too long, or whose client has left, never reaches the backend") {
  add(login_of("late"));
  now = 4000;
  add(login_of("gone"), false, [] { return true; });
  add(login_of("ann"));
  CHECK(std::get<access::UserQuestion>(queue.start_next(5000)->request.question).name == "ann");
  CHECK(replies["late"] == Statuses{Status::failed});
  CHECK(queue.dropped() == 2);
}

TEST_CASE_FIXTURE(Waiting, "a flood from one address is bounded in bytes, and delays another address by one request") {
  const std::string long_password(60'000, 'x');
  for (int i = 0; i < 400; ++i) add(login_of(std::to_string(i), long_password));
  add(login_of("ann", "secret", "10.0.0.2"));
  CHECK(queue.size() <= BackendQueue::kWaitingBytesMax / long_password.size());
  CHECK(replies["399"] == Statuses{Status::busy});
  for (int i = 0; i < 2; ++i) queue.finish(*queue.start_next(now), reply_with(Status::granted));
  CHECK(replies["ann"] == Statuses{Status::granted});
}

TEST_CASE("requests of one source that hang leave room for those of another") {
  BackendQueue queue({.running_max = 4, .timeout_ms = 5000});
  const auto add = [&queue](const access::BackendRequest& request) {
    queue.add(key_of(request, "key"), request, {[](const access::BackendReplyPtr&) {}}, false, 0);
  };
  for (int i = 0; i < 10; ++i) add(login_of(std::to_string(i)));
  const BackendQueue::JobPtr first = queue.start_next(0);
  const BackendQueue::JobPtr second = queue.start_next(0);
  CHECK(queue.start_next(0) == nullptr);
  add(login_of("ann", "secret", "10.0.0.2"));
  const BackendQueue::JobPtr other = queue.start_next(0);
  CHECK((other != nullptr && other->request.address == "10.0.0.2"));
  queue.finish(*first, reply_with(Status::failed));
  CHECK(queue.start_next(0) != nullptr);
}

TEST_CASE("the cache keeps grants for their time, refusals only if asked to, and failures never") {
  for (const bool keeps_refusals : {false, true}) {
    AnswerCache cache({1000, keeps_refusals});
    for (const Status status : {Status::granted, Status::refused, Status::failed, Status::busy}) {
      const RequestKey key{static_cast<unsigned char>(status)};
      cache.add(key, reply_with(status), 0);
      CHECK((cache.find(key, 0) != nullptr) ==
            (status == Status::granted || (status == Status::refused && keeps_refusals)));
    }
    CHECK(cache.find({}, 999) != nullptr);
    CHECK(cache.find({}, 1000) == nullptr);
  }
}

TEST_CASE("the cache drops its oldest answers beyond its limit") {
  AnswerCache cache({});
  const auto large =
      std::make_shared<BackendReply>(BackendReply{Status::granted, std::string(AnswerCache::kBytesMax / 10, 'x')});
  for (unsigned char i = 0; i < 11; ++i) cache.add({i}, large, 0);
  CHECK(cache.find({0}, 0) == nullptr);
  CHECK(cache.find({10}, 0) != nullptr);
}

}  // namespace warren::auth::backend_queue_test
