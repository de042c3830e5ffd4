#include "tests/sim/cluster/overload/queue_backup.hpp"

#include <string_view>
#include <utility>

#include "broker/catalog/codec/definition_writes.hpp"
#include "shard/backup/queue_export.hpp"
#include "shard/backup/record_stream.hpp"
#include "shard/storage/store_codec.hpp"
#include "tests/persist/memory_store.hpp"

namespace warren::sim::multi_node {
namespace {

shard::WantedQueue wanted_queue(const broker::Catalog& catalog, QueueId id) {
  return shard::backup_definitions(broker::all_definition_writes(catalog)).queues.at(id).wanted;
}

Result<std::vector<std::string>, std::string> bodies_in(const persist::StoreBatch& batch) {
  persist::MemoryStore backup;
  std::vector<broker::StoredMessage> messages;
  const auto decode = [&](std::string_view, std::string_view chunk) { return shard::decode_messages(chunk, messages); };
  if (!backup.commit(batch) || !backup.scan(persist::StoreTable::bodies, {}, decode))
    return std::string("the backup is unreadable");
  std::vector<std::string> bodies;
  for (const broker::StoredMessage& one : messages) bodies.emplace_back(one.message->body());
  return bodies;
}

}  // namespace

QueueBackup::QueueBackup(Member& owner, QueueId queue)
    : owner_(owner), wanted_(wanted_queue(owner.shard->catalog(), queue)), at_mark_(survey()) {
  owner.storage->pause_store(true);
  for (ShardIndex index = 0; index < owner.shards; ++index)
    windows_.push_back({.mark_lsn = owner.storage->wal(index).next_lsn()});
}

shard::Survey QueueBackup::survey() const {
  shard::Survey all;
  for (ShardIndex index = 0; index < owner_.shards; ++index)
    all.merge(shard::survey_shard(*owner_.threads[index].shard, index, owner_.shards));
  return all;
}

Result<std::vector<std::string>, std::string> QueueBackup::cut(std::size_t piece_bytes) {
  Storage& storage = *owner_.storage;
  // No simulated time passes in this function, so the store does not commit before the export is complete.
  storage.pause_store(false);
  if (const std::string_view why = shard::why_missing(wanted_, at_mark_, survey()); !why.empty())
    return std::string(why);
  persist::FileEnds ends;
  for (ShardIndex index = 0; index < owner_.shards; ++index) {
    ends.merge(shard::written_files(storage.wal(index)));
    windows_[index].cut_lsn = storage.wal(index).next_lsn();
  }
  persist::CutDirectory wals(storage.wal_directory(), std::move(ends));
  auto read = shard::read_cut(wals, storage.store(), windows_, {&wanted_, 1});
  if (!read) return read.error().message;
  if (!read->missing.empty()) return read->missing.front().reason;
  const auto batch = export_queues(std::move(read->queues), piece_bytes);
  if (!batch) return batch.error();
  return bodies_in(*batch);
}

Result<persist::StoreBatch, std::string> QueueBackup::export_queues(std::vector<shard::CutQueue> queues,
                                                                    std::size_t piece_bytes) {
  shard::QueueExport source(std::move(queues), [this](std::string_view key, ByteBuffer& value) -> persist::IoResult {
    const auto found = owner_.storage->store().get(persist::StoreTable::bodies, key, value);
    if (!found) return found.error();
    if (!*found) return persist::IoError{persist::IoErrorKind::corrupt, "no such body"};
    return Done{};
  });
  shard::RecordStreamReader reader;
  persist::StoreBatch batch;
  while (!source.is_finished()) {
    const auto piece = source.next_piece(piece_bytes);
    if (!piece) return piece.error().reason;
    if (const auto parsed = reader.read(*piece, source.is_finished(), batch); !parsed) return parsed.error();
  }
  return batch;
}

}  // namespace warren::sim::multi_node
