#include "shard/queues/queue_paging.hpp"

namespace warren::shard {
namespace {

// Recovery leaves chunks without live messages in the index. New chunks may overlap them, so the same job erases them.
void erase_empty_chunks(broker::QueueMessages& messages, StoreJob& job) {
  if (const broker::ChunkIndex* chunks = messages.chunks(); chunks != nullptr && chunks->has_erased())
    messages.take_changed_chunks(job.chunk_metas, job.erased_chunks);
}

}  // namespace

void QueuePaging::page_out_largest(broker::PagingList& list, std::size_t kept, PageOut page_out, std::size_t bytes,
                                   const Now& now, StoreJob& job) {
  for (std::size_t taken = 0; taken < bytes;) {
    broker::PagingList::Entry* entry = list.largest();
    if (entry == nullptr || entry->size <= kept) return;
    broker::QueueMessages& messages = entry->owner->messages;
    const std::size_t first_write = job.writes.size();
    const std::size_t first_meta = job.chunk_metas.size();
    const std::size_t repeated_before = job.repeated_bytes;
    std::size_t more = (messages.*page_out)(bytes - taken, settings_.chunk_bytes, now, job.writes);
    if (more == 0 && must_evict()) more = messages.evict(bytes - taken, settings_.chunk_bytes, now, job.writes);
    erase_empty_chunks(messages, job);
    add_chunk_metas(messages, first_write, first_meta, job);
    lists_.update(*entry->owner);
    if (more == 0) list.skip(*entry);
    // A shared body leaves memory only with its last queue, and the other ones do not write it.
    const std::size_t repeated = job.repeated_bytes - repeated_before;
    taken += repeated == 0 ? more : std::max(more - std::min(more, repeated), kept_bytes() + 1);
  }
}

void QueuePaging::add_chunk_metas(const broker::QueueMessages& messages, std::size_t first_write,
                                  std::size_t first_meta, StoreJob& job) {
  bodies_.assign_bodies(job, first_write);
  for (std::size_t i = first_write; i < job.writes.size(); ++i)
    job.chunk_metas.push_back(messages.chunks()->meta(job.writes[i].key));
  for (std::size_t i = first_meta; i < job.chunk_metas.size(); ++i) bodies_.set_bodies(job.chunk_metas[i]);
}

void QueuePaging::flush_direct(broker::QueueMessages& messages, const broker::WalRecordWriter::DirectRun& run,
                               const Now& now, StoreJob& job) {
  const std::size_t first_write = job.writes.size();
  const std::size_t first_meta = job.chunk_metas.size();
  messages.flush_to_chunks(run.first, run.last, ~std::size_t{0}, settings_.chunk_bytes, now, job.writes);
  erase_empty_chunks(messages, job);
  add_chunk_metas(messages, first_write, first_meta, job);
}

bool QueuePaging::flush_range(broker::QueueMessages& messages, const SegmentRange& span, std::size_t bytes_max,
                              const Now& now, StoreJob& job) {
  const std::size_t first_write = job.writes.size();
  const std::size_t first_meta = job.chunk_metas.size();
  const bool all = span.first == 0 ||
                   messages.flush_to_chunks(span.first, span.last, bytes_max, settings_.chunk_bytes, now, job.writes);
  messages.take_changed_chunks(job.chunk_metas, job.erased_chunks);
  add_chunk_metas(messages, first_write, first_meta, job);
  job.queue_metas.push_back(messages.meta());
  return all;
}

}  // namespace warren::shard
