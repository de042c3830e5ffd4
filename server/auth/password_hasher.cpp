#include "server/auth/password_hasher.hpp"

#include <utility>
#include <variant>

#include "base/password.hpp"
#include "manage/secret/random.hpp"

namespace warren::server {

std::string* fast_hash_in(broker::Command& command) {
  std::string* hash = nullptr;
  if (auto* put = std::get_if<broker::PutUser>(&command)) hash = &put->user.password_hash;
  if (auto* set = std::get_if<broker::SetPassword>(&command)) hash = &set->password_hash;
  return hash != nullptr && is_fast_hash(*hash) ? hash : nullptr;
}

std::string new_slow_hash(const std::string& fast_hash) {
  return slow_hash_of(fast_hash, manage::random_value<SlowHashSalt>());
}

PasswordHasher::~PasswordHasher() {
  {
    const std::lock_guard lock(mutex_);
    is_stopping_ = true;
  }
  wake_.notify_one();
  if (thread_.joinable()) thread_.join();
}

void PasswordHasher::check(Check check, CheckHandler done) {
  if (const std::optional<bool> matches = cached_match(check)) return done(matches);
  const std::string source = check.source;
  add(source, [this, check = std::move(check), done = std::move(done)](bool is_dropped) {
    done(is_dropped ? std::nullopt : compute(check));
  });
}

void PasswordHasher::make_slow(std::string fast_hash, std::function<void(std::optional<std::string>)> done) {
  add({}, [fast_hash = std::move(fast_hash), done = std::move(done)](bool is_dropped) {
    done(is_dropped ? std::nullopt : std::optional(new_slow_hash(fast_hash)));
  });
}

PasswordHasher::Counts PasswordHasher::counts() const {
  const std::lock_guard lock(mutex_);
  return {jobs_.size(), dropped_};
}

std::optional<bool> PasswordHasher::cached_match(const Check& check) {
  const std::lock_guard lock(mutex_);
  const auto found = remembered_.find(check.hash);
  if (found == remembered_.end()) return std::nullopt;
  return password_matches(found->second, check.password.reveal());
}

std::optional<bool> PasswordHasher::compute(const Check& check) {
  if (check.is_abandoned && check.is_abandoned()) return std::nullopt;
  // Clients that connect together wait for the first one only.
  if (const std::optional<bool> matches = cached_match(check)) return matches;
  if (!password_matches(check.hash, check.password.reveal())) return false;
  std::string fast_hash = hash_password(check.password.reveal(), manage::random_value<std::uint32_t>());
  const std::lock_guard lock(mutex_);
  if (remembered_.size() >= kRememberedMax) remembered_.erase(remembered_.begin());
  remembered_[check.hash] = std::move(fast_hash);
  return true;
}

void PasswordHasher::add(const std::string& source, Job job) {
  std::unique_lock lock(mutex_);
  if (!thread_.joinable()) thread_ = std::thread([this] { run(); });
  const std::vector<Job> dropped = jobs_.push(source, std::move(job), 1);
  dropped_ += dropped.size();
  wake_.notify_one();
  lock.unlock();
  for (const Job& one : dropped) one(true);
}

void PasswordHasher::run() {
  while (true) {
    std::unique_lock lock(mutex_);
    wake_.wait(lock, [this] { return is_stopping_ || jobs_.size() != 0; });
    if (is_stopping_) return;
    const Job job = jobs_.pop();
    lock.unlock();
    job(false);
  }
}

}  // namespace warren::server
