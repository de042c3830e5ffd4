#include "shard/storage/run_store_job.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "shard/storage/store_codec.hpp"

namespace warren::shard {

using persist::IoError;
using persist::IoErrorKind;
using persist::StoreTable;

namespace {

IoError corrupt_error(std::string_view what) { return {IoErrorKind::corrupt, std::string(what)}; }

}  // namespace

persist::IoResult run_store_job(const StoreJob& job, persist::Store& store) {
  persist::StoreBatch batch;
  add_to_batch(job, batch);
  return store.commit(batch);
}

void add_to_batch(const StoreJob& job, persist::StoreBatch& batch) {
  for (const broker::ChunkKey& key : job.erased_chunks) {
    batch.erases.push_back({StoreTable::chunks, chunk_key(key)});
    batch.erases.push_back({StoreTable::bodies, chunk_key(key)});
  }
  for (const QueueId queue : job.erased_queues) {
    batch.erases.push_back({StoreTable::queues, queue_meta_key(queue)});
    batch.erases.push_back({StoreTable::queues, replica_state_key(queue)});
  }
  for (const BodyId body : job.erased_bodies) batch.erases.push_back({StoreTable::bodies, body_key(body)});
  for (const BodyWrite& write : job.bodies) {
    SplicedBytes value;
    if (write.message->has_large_body())
      value.splice(write.message->large_body());
    else
      value.buffer().append(write.message->body());
    batch.puts.push_back({StoreTable::bodies, body_key(write.body), std::move(value)});
  }
  for (const std::vector<broker::ChunkWrite>* writes : {&job.writes, &job.rewrites})
    for (const broker::ChunkWrite& write : *writes)
      batch.puts.push_back({StoreTable::bodies, chunk_key(write.key), encode(write.messages)});
  for (const KeyBlockId& block : job.erased_key_blocks)
    batch.erases.push_back({StoreTable::bodies, key_block_key(block)});
  for (const KeyBlockWrite& write : job.key_blocks) {
    ByteBuffer value;
    value.append(write.keys);
    batch.puts.push_back({StoreTable::bodies, key_block_key(write.id), std::move(value)});
  }
  for (const StoredReplicaState& stored : job.replica_states)
    batch.puts.push_back({StoreTable::queues, replica_state_key(stored.queue), encode(stored.state)});
  for (const broker::ChunkMeta& meta : job.chunk_metas)
    batch.puts.push_back({StoreTable::chunks, chunk_key(meta.key), encode(meta)});
  for (const broker::QueueMeta& meta : job.queue_metas)
    batch.puts.push_back({StoreTable::queues, queue_meta_key(meta.queue), encode(meta)});
  for (const broker::DefinitionWrite& write : job.definitions) {
    if (write.erased) {
      batch.erases.push_back({StoreTable::catalog, write.key});
      continue;
    }
    ByteBuffer value;
    value.append(write.value);
    batch.puts.push_back({StoreTable::catalog, write.key, std::move(value)});
  }
  for (const Checkpoint& checkpoint : job.checkpoints)
    batch.puts.push_back({StoreTable::meta, checkpoint_key(checkpoint.shard), encode(checkpoint)});
  for (const WalProgress& progress : job.progress)
    batch.puts.push_back({StoreTable::meta, progress_key(progress.shard), encode(progress)});
  if (job.damaged_through)
    batch.puts.push_back({StoreTable::meta, std::string(kDamageKey), encode_damage(job.damaged_through)});
}

ChunkReply read_chunk(const broker::ChunkRequest& load, persist::Store& store) {
  ChunkReply read{load, {}, {}};
  ByteBuffer value;
  const auto found = store.get(StoreTable::bodies, chunk_key({load.queue.id, load.priority, load.first}), value);
  if (!found || !*found) {
    read.error = found ? corrupt_error("a chunk is missing from the store") : found.error();
    return read;
  }
  std::optional<IoError> body_error;
  const auto fetch = [&](BodyId body, ByteBuffer& bytes) {
    // After an error other than corruption the whole chunk is read again later.
    if (body_error && body_error->kind != IoErrorKind::corrupt) return false;
    const auto fetched = store.get(StoreTable::bodies, body_key(body), bytes);
    if (fetched && *fetched) return true;
    body_error = fetched ? corrupt_error("a message body is missing from the store") : fetched.error();
    return false;
  };
  if (!decode_messages(value.view(), read.messages, fetch, load.filter.get(), load.due_until))
    read.error = body_error ? *body_error : corrupt_error("a chunk in the store cannot be decoded");
  if (read.error && read.error->kind != IoErrorKind::corrupt) read.messages.clear();
  return read;
}

}  // namespace warren::shard
