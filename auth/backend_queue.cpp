#include "auth/backend_queue.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <utility>
#include <variant>

namespace warren::auth {
namespace {

using access::BackendReply;

const access::BackendReplyPtr& overdue_reply() {
  static const access::BackendReplyPtr kReply =
      std::make_shared<BackendReply>(BackendReply{BackendReply::Status::overdue});
  return kReply;
}

std::size_t waiting_bytes(const access::BackendRequest& request) {
  // With its askers, and the line that the queue may have to make for it.
  constexpr std::size_t kJobBytes = 1200;
  if (const auto* login = std::get_if<access::UserQuestion>(&request.question))
    return kJobBytes + login->name.size() + (login->password ? login->password->reveal().size() : 0);
  return kJobBytes + std::get<access::AccessQuestion>(request.question).question.footprint_bytes();
}

const std::string& source_of(const access::BackendRequest& request) {
  const auto* asked = std::get_if<access::AccessQuestion>(&request.question);
  return asked == nullptr ? request.address : asked->user->account();
}

}  // namespace

void BackendQueue::add(const RequestKey& key, access::BackendRequest request, Asker asker, bool is_backend_down,
                       Instant now) {
  if (const auto equal = joinable_.find(key);
      equal != joinable_.end() && equal->second->askers.size() < kAskersPerJobMax) {
    if (equal->second->is_overdue) asker.on_reply(overdue_reply());
    return equal->second->askers.push_back(std::move(asker));
  }
  const JobPtr job = std::make_shared<Job>(Job{key, std::move(request), now});
  if (std::holds_alternative<access::UserQuestion>(job->request.question)) {
    job->is_overdue = is_backend_down;
    if (job->is_overdue)
      asker.on_reply(overdue_reply());
    else
      patient_.push_back({job, now + kOverdueAfter_ms});
  }
  job->askers.push_back(std::move(asker));
  joinable_[key] = job.get();
  for (const JobPtr& surplus : waiting_.push(source_of(job->request), job, waiting_bytes(job->request)))
    drop(*surplus, {BackendReply::Status::busy, "too many requests are waiting for this backend"});
}

BackendQueue::JobPtr BackendQueue::start_next(Instant now) {
  const auto has_left = [](const Asker& one) { return one.has_left && one.has_left(); };
  const auto has_room = [this](const std::string& source) {
    const auto running = running_by_source_.find(source);
    return running == running_by_source_.end() || 2 * running->second < limits_.running_max;
  };
  while (running_ < limits_.running_max) {
    JobPtr job = waiting_.pop_if(has_room).value_or(nullptr);
    if (job == nullptr) break;
    if (now - job->asked_at >= limits_.timeout_ms || std::ranges::all_of(job->askers, has_left)) {
      drop(*job, BackendReply::failure(
                     fmt::format("timed out after waiting {} ms behind earlier requests", now - job->asked_at)));
      continue;
    }
    ++running_;
    ++running_by_source_[source_of(job->request)];
    return job;
  }
  return nullptr;
}

void BackendQueue::finish(Job& job, const access::BackendReplyPtr& reply) {
  --running_;
  if (const auto source = running_by_source_.find(source_of(job.request)); --source->second == 0)
    running_by_source_.erase(source);
  end(job, reply);
}

void BackendQueue::tick(Instant now) {
  for (; deadline() <= now; patient_.pop_front())
    if (const JobPtr job = patient_.front().job.lock()) {
      job->is_overdue = true;
      for (const Asker& asker : job->askers) asker.on_reply(overdue_reply());
    }
}

void BackendQueue::end(Job& job, const access::BackendReplyPtr& reply) {
  if (const auto found = joinable_.find(job.key); found != joinable_.end() && found->second == &job)
    joinable_.erase(found);
  for (const Asker& asker : std::exchange(job.askers, {})) asker.on_reply(reply);
}

void BackendQueue::drop(Job& job, BackendReply reply) {
  ++dropped_;
  end(job, std::make_shared<BackendReply>(std::move(reply)));
}

}  // namespace warren::auth
