#include "server/backup/part_server.hpp"

#include <utility>

#include "base/records.hpp"

namespace warren::server {

bool PartServer::accepts(std::string_view request) {
  return request.starts_with(static_cast<char>(shard::BackupRequest::kTag));
}

void PartServer::post(std::string request, Reply reply) {
  const std::lock_guard lock(mutex_);
  if (is_stopped_) return;
  calls_.push_back({std::move(request), std::move(reply)});
  if (!thread_.joinable()) thread_ = std::thread([this] { serve(); });
  wake_.notify_one();
}

void PartServer::stop() {
  {
    const std::lock_guard lock(mutex_);
    is_stopped_ = true;
  }
  wake_.notify_one();
  if (thread_.joinable()) thread_.join();
}

void PartServer::serve() {
  while (const std::optional<Call> call = next_call())
    call->reply(write_message(shard::BackupMessage(answer(call->request))));
  part_.reset();
}

std::optional<PartServer::Call> PartServer::next_call() {
  const auto has_work = [this] { return is_stopped_ || !calls_.empty(); };
  std::unique_lock lock(mutex_);
  if (part_ != nullptr && !wake_.wait_until(lock, abandoned_at_, has_work)) {
    // Freeing its messages takes time, and a shard's thread may want to post meanwhile.
    lock.unlock();
    part_.reset();
    lock.lock();
  }
  wake_.wait(lock, has_work);
  if (is_stopped_) return std::nullopt;
  Call call = std::move(calls_.front());
  calls_.pop_front();
  return call;
}

shard::BackupResponse PartServer::answer(std::string_view bytes) {
  shard::BackupMessage message;
  const auto* request = read_message(bytes, message) ? std::get_if<shard::BackupRequest>(&message) : nullptr;
  if (request == nullptr) return {.error = "it does not understand the request"};
  // A node runs one attempt at a time, so its mark shows that the end of its last one was lost.
  if (request->step == shard::BackupStep::mark && (part_ == nullptr || request->writer == writer_)) {
    part_ = std::make_unique<BackupPart>(node_);
    writer_ = request->writer;
    attempt_ = request->attempt;
  }
  if (part_ == nullptr) return {.error = "it restarted, or timed out waiting for the next backup step"};
  if (request->attempt != attempt_) return {.error = "another backup is in progress"};
  const bool is_end = request->step == shard::BackupStep::end;
  shard::BackupResponse response = is_end ? shard::BackupResponse() : part_->run(*request);
  if (is_end || response.is_last_piece || !response.error.empty() || !response.missing.empty())
    part_.reset();
  else
    abandoned_at_ = BackupNode::Clock::now() + part_->patience();
  return response;
}

}  // namespace warren::server
