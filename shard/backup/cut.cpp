#include "shard/backup/cut.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "broker/queue/storage/contents.hpp"
#include "persist/wal/format.hpp"
#include "persist/wal/reader.hpp"
#include "shard/storage/recovered_queues.hpp"
#include "shard/storage/store_codec.hpp"

namespace warren::shard {
namespace {

class CutReader {
 public:
  explicit CutReader(std::span<const WantedQueue> wanted) {
    for (const WantedQueue& queue : wanted) wanted_[queue.ref.id] = queue;
  }

  persist::IoResult read_store(persist::Store& store);
  persist::IoResult read_wal(persist::Directory& wals, std::uint32_t shard, WalWindow window);
  CutQueues take();

 private:
  using ReadRecord = std::function<bool(std::string_view key, std::string_view value)>;  // false: cannot be decoded
  static persist::IoResult scan(persist::Store& store, persist::StoreTable table, const ReadRecord& read);
  bool apply(const broker::WalRecord& record, bool is_after_mark, bool is_stored);

  std::map<QueueId, WantedQueue> wanted_;
  std::map<std::uint32_t, Checkpoint> checkpoints_;
  std::map<std::uint32_t, WalProgress> progress_;
  RecoveredQueues contents_;
  std::set<QueueId> unstored_;  // may lack messages that a former owner has confirmed
};

persist::IoResult CutReader::scan(persist::Store& store, persist::StoreTable table, const ReadRecord& read) {
  bool is_decoded = true;
  const auto lost = store.scan(table, {}, [&](std::string_view key, std::string_view value) {
    is_decoded = read(key, value);
    return is_decoded;
  });
  if (!lost) return lost.error();
  if (!is_decoded || *lost != 0)
    return persist::IoError{persist::IoErrorKind::corrupt, "the index of the store is damaged"};
  return Done{};
}

persist::IoResult CutReader::read_store(persist::Store& store) {
  const auto read_wal_state = [this](std::string_view key, std::string_view value) {
    if (const std::optional<Checkpoint> checkpoint = decode_checkpoint(key, value))
      checkpoints_[checkpoint->shard] = *checkpoint;
    if (const std::optional<WalProgress> progress = decode_progress(key, value)) progress_[progress->shard] = *progress;
    return true;
  };
  const auto read_chunk_meta = [this](std::string_view key, std::string_view value) {
    std::optional<broker::ChunkMeta> meta = decode_chunk_meta(key, value);
    if (!meta) return false;
    if (wanted_.contains(meta->key.queue)) contents_.add(*std::move(meta));
    return true;
  };
  const auto read_queue_meta = [this](std::string_view key, std::string_view value) {
    if (is_replica_state_key(key)) return true;
    std::optional<broker::QueueMeta> meta = decode_queue_meta(key, value);
    if (!meta) return false;
    contents_.add(*std::move(meta));
    return true;
  };
  persist::IoResult outcome = scan(store, persist::StoreTable::meta, read_wal_state);
  if (outcome) outcome = scan(store, persist::StoreTable::chunks, read_chunk_meta);
  if (outcome) outcome = scan(store, persist::StoreTable::queues, read_queue_meta);
  contents_.sort_chunks();
  return outcome;
}

persist::IoResult CutReader::read_wal(persist::Directory& wals, std::uint32_t shard, WalWindow window) {
  const Checkpoint& checkpoint = checkpoints_[shard];
  persist::WalStart start(checkpoint.segment, checkpoint.position);
  // All of it was written, so each gap is damage.
  start.durable_lsn = window.cut_lsn;
  const std::uint64_t stored_lsn = progress_[shard].stored_lsn;
  bool is_valid = true;
  broker::EarlierMessages earlier;
  const auto report =
      persist::read_wal(wals, shard, start, [&](persist::BatchLocation place, std::string_view payload) {
        broker::WalRecordReader reader(payload, place.lsn - persist::batch_bytes(payload.size()), earlier);
        while (const broker::WalRecord* record = reader.next())
          is_valid &= apply(*record, place.lsn > window.mark_lsn, place.lsn <= stored_lsn);
        is_valid &= reader.ok();
      });
  if (!report) return report.error();
  if (!is_valid || !report->damage.empty())
    return persist::IoError{persist::IoErrorKind::corrupt, fmt::format("the WAL of shard {} is damaged", shard)};
  return Done{};
}

// The records of other queues are applied too, because a message that went to several queues is in only one record.
bool CutReader::apply(const broker::WalRecord& record, bool is_after_mark, bool is_stored) {
  using broker::RecordTag;
  // A backup contains no deduplication keys.
  if (record.tag == RecordTag::definition || record.tag == RecordTag::keys) return true;
  const auto found = wanted_.find(record.queue);
  if (found == wanted_.end()) return contents_.apply(record, is_stored);
  const WantedQueue& queue = found->second;
  // No message moves from a stream to another queue, and its offsets must fit its messages.
  if (record.tag == RecordTag::removed && is_after_mark && !queue.is_stream) return true;
  // An owner confirms a message that bypasses its WAL only when its store has it. A former owner did not wait for that.
  if (record.tag == RecordTag::enqueue_direct && !is_stored && broker::epoch_of(record.first) < queue.ref.epoch)
    unstored_.insert(record.queue);
  return contents_.apply(record, is_stored);
}

CutQueues CutReader::take() {
  CutQueues cut;
  for (const QueueId id : unstored_) cut.missing.push_back({id, "the new owner has not stored all messages yet"});
  contents_.take([&](broker::RecoveredQueue queue) {
    const auto found = wanted_.find(queue.meta.queue);
    if (found != wanted_.end())
      cut.queues.push_back({std::move(queue), std::max<std::size_t>(found->second.levels, 1)});
  });
  return cut;
}

}  // namespace

persist::FileEnds written_files(const persist::WalWriter& wal) {
  persist::FileEnds ends;
  const std::vector<persist::SegmentFile>& files = wal.live_files();
  for (std::size_t i = 0; i < files.size(); ++i) {
    const std::uint64_t end = i + 1 < files.size() ? files[i + 1].first_lsn : wal.next_lsn();
    ends[files[i].name] = persist::offset_in_segment(files[i].first_lsn, std::max(end, files[i].first_lsn));
  }
  return ends;
}

Result<CutQueues, persist::IoError> read_cut(persist::Directory& wals, persist::Store& store,
                                             std::span<const WalWindow> windows, std::span<const WantedQueue> wanted) {
  CutReader reader(wanted);
  persist::IoResult outcome = reader.read_store(store);
  for (std::uint32_t shard = 0; outcome && shard < windows.size(); ++shard)
    outcome = reader.read_wal(wals, shard, windows[shard]);
  if (!outcome) return std::move(outcome.error());
  return reader.take();
}

}  // namespace warren::shard
