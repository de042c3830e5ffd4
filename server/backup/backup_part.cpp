#include "server/backup/backup_part.hpp"

#include <utility>

#include "server/shard_thread.hpp"

namespace warren::server {
namespace {

constexpr std::chrono::seconds kShardTimeout{5};
// Both are longer than the other node waits between two steps (cluster_backup.cpp).
constexpr std::chrono::seconds kPausedPatience{15};
constexpr std::chrono::seconds kReadingPatience{60};
constexpr std::size_t kPieceBytes = 4 << 20;

struct ShardState {
  std::string error = {};
  shard::Survey survey = {};
  persist::FileEnds wal_files = {};
  std::uint64_t wal_end = 0;
};

// Runs on the shard's thread.
ShardState state_of_shard(const ShardThread& thread, ShardIndex index, ShardIndex count) {
  if (thread.wal().error()) return {.error = thread.wal().error()->message};
  if (index == shard::kControllerShard && !thread.shard().serving()) return {.error = "its broker is not running"};
  return {.survey = shard::survey_shard(thread.shard(), index, count),
          .wal_files = shard::written_files(thread.wal()),
          .wal_end = thread.wal().next_lsn()};
}

shard::BackupResponse disk_failure(const persist::IoError& error) {
  return {.error = error.message, .is_damaged = error.kind == persist::IoErrorKind::corrupt};
}

}  // namespace

shard::BackupResponse BackupPart::run(const shard::BackupRequest& request) {
  if (request.step == shard::BackupStep::mark && hold_ == nullptr) return mark();
  if (request.step == shard::BackupStep::cut && at_mark_) return cut(request.queues);
  if (request.step == shard::BackupStep::read && export_) return read();
  return {.error = "the backup steps arrived out of order"};
}

std::chrono::seconds BackupPart::patience() const { return export_ ? kReadingPatience : kPausedPatience; }

Result<BackupPart::ShardStates, std::string> BackupPart::ask_shards() const {
  const auto count = static_cast<ShardIndex>(node_.shards.size());
  std::vector<std::future<ShardState>> answers;
  for (ShardIndex index = 0; index < count; ++index) {
    ShardThread& thread = *node_.shards[index];
    answers.push_back(
        run_on(thread.context(), [&thread, index, count] { return state_of_shard(thread, index, count); }));
  }
  const auto deadline = BackupNode::Clock::now() + kShardTimeout;
  ShardStates states;
  for (std::future<ShardState>& answer : answers) {
    std::optional<ShardState> state = node_.await(std::move(answer), deadline);
    if (!state) return std::string("a worker thread is not responding");
    if (!state->error.empty()) return std::move(state->error);
    states.survey.merge(std::move(state->survey));
    states.wal_files.merge(state->wal_files);
    states.wal_ends.push_back(state->wal_end);
  }
  return states;
}

// The store pauses first, so that it has no removal from after the mark.
shard::BackupResponse BackupPart::mark() {
  auto hold = StoreHold::take(node_);
  if (!hold) return {.error = hold.error()};
  hold_ = std::move(*hold);
  auto states = ask_shards();
  if (!states) return {.error = states.error()};
  at_mark_ = std::move(*states);
  return {.has_divergent_messages = at_mark_->survey.has_divergent_messages};
}

shard::BackupResponse BackupPart::cut(std::span<const shard::WantedQueue> wanted) {
  auto at_cut = ask_shards();
  if (!at_cut) return {.error = at_cut.error()};
  shard::BackupResponse response{.has_divergent_messages = at_cut->survey.has_divergent_messages};
  for (const shard::WantedQueue& queue : wanted)
    if (const std::string_view why = shard::why_missing(queue, at_mark_->survey, at_cut->survey); !why.empty())
      response.missing.push_back({queue.ref.id, std::string(why)});
  if (!response.missing.empty()) return response;

  std::vector<shard::WalWindow> windows;
  for (std::size_t index = 0; index < at_cut->wal_ends.size(); ++index)
    windows.push_back({at_mark_->wal_ends[index], at_cut->wal_ends[index]});
  persist::CutDirectory wals(node_.wal_directory, std::move(at_cut->wal_files));
  auto queues = shard::read_cut(wals, node_.store, windows, wanted);
  if (!queues) return disk_failure(queues.error());
  auto bodies = node_.store.body_locations();
  if (!bodies) return disk_failure(bodies.error());
  hold_->resume();
  at_mark_.reset();

  response.missing = std::move(queues->missing);
  export_.emplace(std::move(queues->queues),
                  [&store = node_.store, locations = std::move(*bodies)](std::string_view key, ByteBuffer& value) {
                    return store.read_pinned(locations, key, value);
                  });
  return response;
}

shard::BackupResponse BackupPart::read() {
  auto piece = export_->next_piece(kPieceBytes);
  if (!piece) return {.missing = {piece.error()}, .is_damaged = true};
  return {.piece = std::move(*piece), .is_last_piece = export_->is_finished()};
}

}  // namespace warren::server
