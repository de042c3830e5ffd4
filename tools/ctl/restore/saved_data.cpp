#include "tools/ctl/restore/saved_data.hpp"

#include <fcntl.h>
#include <fmt/core.h>
#include <sys/file.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <system_error>
#include <utility>
#include <variant>

#include <charconv>
#include <set>
#include <sstream>
#include "base/text/utf8.hpp"
#include "broker/queue/arguments.hpp"
#include "broker/queue/storage/contents.hpp"
#include "manage/definitions/export.hpp"
#include "manage/protocol/names.hpp"
#include "persist/disk/backup.hpp"
#include "persist/disk/disk_file.hpp"
#include "persist/disk/guarded_open.hpp"
#include "persist/disk/read_only_directory.hpp"
#include "persist/store/file_store.hpp"
#include "shard/backup/backup_definitions.hpp"
#include "shard/storage/recovery.hpp"
#include "shard/storage/run_store_job.hpp"

namespace warren::ctl {
namespace {

// Empty if the file cannot be read.
std::istringstream read_small_file(const std::string& path) {
  constexpr std::size_t kBytesMax = 256 << 20;
  return std::istringstream(persist::read_guarded(path, kBytesMax).value_or(""));
}

std::set<std::string> read_line_set(const std::string& path) {
  std::set<std::string> lines;
  std::istringstream file = read_small_file(path);
  for (std::string line; std::getline(file, line);) lines.insert(line);
  return lines;
}

std::uint64_t count_messages(const broker::QueueContents& contents) {
  std::uint64_t count = contents.messages.size();
  contents.storage->chunks().for_each(
      [&](broker::Priority, Position, const broker::ChunkIndex::Chunk& chunk) { count += chunk.live; });
  return count;
}

// Returns false if `visit` did. A chunk never spans a message of the same priority that is stored elsewhere, so a
// chunk's first position determines its order among such messages.
bool visit_messages(QueueId queue, const broker::QueueContents& contents, persist::Store& store,
                    const SavedData::Visit& visit) {
  const broker::ChunkIndex& chunks = contents.storage->chunks();
  std::map<Position, broker::Priority> starts;
  chunks.for_each([&](broker::Priority priority, Position first, const auto&) { starts.emplace(first, priority); });
  auto outside = contents.messages.begin();
  const auto visit_outside = [&](Position end) {
    for (; outside != contents.messages.end() && outside->position < end; ++outside)
      if (!visit(outside->message)) return false;
    return true;
  };
  for (const auto& [first, priority] : starts) {
    if (!visit_outside(first)) return false;
    const shard::ChunkReply chunk = shard::read_chunk({{queue, {}}, priority, first}, store);
    for (const broker::StoredMessage& one : chunk.messages)
      if (one.message && chunks.find_holding(priority, one.position) && !visit(one.message)) return false;
  }
  return visit_outside(~Position{0});
}

}  // namespace

SavedIdentity read_saved_identity(const std::string& directory) {
  SavedIdentity identity;
  std::istringstream file = read_small_file(directory + "/node");
  for (std::string line; std::getline(file, line);) {
    const std::string key = line.substr(0, line.find(' '));
    const std::string value = line.substr(std::min(key.size() + 1, line.size()));
    if (key == "name") identity.name = value;
    if (key == "node") std::from_chars(value.data(), value.data() + value.size(), identity.id.value);
    if (key == "kind") identity.is_disc = value == "disc";
  }
  return identity;
}

bool is_in_use(const std::string& directory) {
  const persist::FileDescriptor lock(persist::open_guarded(directory + "/lock", O_RDONLY));
  return lock.is_open() && ::flock(lock.number(), LOCK_SH | LOCK_NB) != 0;
}

struct SavedData::State {
  explicit State(const std::string& directory)
      : lock(persist::open_guarded(directory + "/lock", O_RDONLY)), store_directory(directory + "/store") {}

  // The queue or its partitions.
  std::vector<QueueId> parts_of(const std::string& vhost, std::string_view name) const {
    const broker::QueueDefinition* queue = catalog->find_queue(catalog->find_vhost(vhost)->id, name);
    if (queue == nullptr) return {};
    return queue->is_partition() ? queue->partitioning->partitions : std::vector{queue->ref.id};
  }

  persist::FileDescriptor lock;  // see persist::DirectoryLock; a backup has none
  persist::ReadOnlyDirectory store_directory;
  std::unique_ptr<persist::FileStore> store;
  std::unique_ptr<broker::Catalog> catalog;
  std::map<QueueId, broker::QueueContents> queues;  // each is in the catalog
  std::vector<std::string> damage;
  SavedIdentity identity;          // without a node: the data is that of a cluster
  std::set<std::string> contents;  // the lines in which a backup describes itself
};

SavedData::SavedData(std::unique_ptr<State> state) : state_(std::move(state)) {}
SavedData::~SavedData() = default;

Result<std::unique_ptr<SavedData>, std::string> SavedData::open(const std::string& directory) {
  std::error_code error;
  if (!std::filesystem::is_directory(directory + "/store", error)) {
    if (const persist::IoResult single = persist::refuse_parent_of_backups(directory); !single)
      return single.error().message;
    if (error != std::errc::no_such_file_or_directory || !std::filesystem::exists(directory, error))
      return fmt::format("cannot read {}: {}", directory, error ? error.message() : "there is no such directory");
    return fmt::format("{} is neither a backup nor a data directory", directory);
  }
  for (const char* part : {"/store", "/journal"})
    if (persist::may_be_planted_symlink(directory + part))
      return fmt::format("{}{} is a symbolic link, which root does not follow", directory, part);
  auto state = std::make_unique<State>(directory);
  if (state->lock.is_open() && ::flock(state->lock.number(), LOCK_SH | LOCK_NB) != 0)
    return fmt::format("a node is running in {}: stop it, or make a copy with 'backup --node-only'", directory);
  auto store = persist::FileStore::open(state->store_directory, directory + "/store", {.read_only = true});
  if (!store) return store.error().message;
  state->store = std::move(*store);

  // The backup of a cluster has no directory for WALs, and none among its files.
  const bool has_wals = std::filesystem::exists(directory + "/journal", error);
  persist::ReadOnlyDirectory wals(has_wals ? directory + "/journal" : directory);
  auto disk = shard::read_disk(wals, *state->store);
  if (!disk) return disk.error().message;
  state->catalog = std::move(disk->catalog);
  state->damage = std::move(disk->damage);
  state->contents = read_line_set(directory + "/contents");
  state->identity = read_saved_identity(directory);
  for (auto& [id, recovered] : disk->queues)
    if (const broker::QueueDefinition* queue = state->catalog->queue(id))
      state->queues[id] =
          broker::load_contents(std::move(recovered), broker::settings_of(*queue, nullptr).levels(), {});
  return std::unique_ptr<SavedData>(new SavedData(std::move(state)));
}

const SavedIdentity& SavedData::identity() const { return state_->identity; }

const broker::Catalog& SavedData::catalog() const { return *state_->catalog; }

const std::vector<std::string>& SavedData::damage() const { return state_->damage; }

std::optional<JsonMap> SavedData::definitions(const std::string& vhost) const {
  const broker::Catalog& catalog = *state_->catalog;
  if (catalog.find_vhost(vhost) == nullptr) return std::nullopt;
  const auto source = manage::export_source(catalog, vhost);
  std::string text;
  while (std::holds_alternative<manage::TextContinues>(source->step(
      {}, {catalog, std::make_shared<manage::RequestUser>(access::Principal::of_operator()), {}}, text))) {}
  auto value = read_trusted_json(text);
  if (!value) return std::nullopt;
  catalog.for_each_queue(catalog.find_vhost(vhost)->id, [&](const broker::QueueDefinition& queue) {
    if (!manage::names::is_reserved(queue.name) || !queue.survives_restart()) return;
    value->at("queues").as_array().push_back(
        JsonMap{{"name", queue.name}, {"durable", true}, {"auto_delete", false}, {"arguments", JsonMap()}});
  });
  return std::move(value->as_object());
}

bool SavedData::is_incomplete(const std::string& vhost, std::string_view queue) const {
  shard::PlacedQueue named;
  named.vhost = printable_text(vhost);
  named.name = printable_text(queue);
  if (state_->contents.contains("  " + named.text())) return true;  // see shard::Obstacles::text()
  const NodeId node = state_->identity.id;
  // A backup names only the first few skipped queues, but has a row for every other queue; see shard::queue_table().
  const auto has_line = [this](const std::string& prefix) {
    const auto line = state_->contents.lower_bound(prefix);
    return line != state_->contents.end() && line->starts_with(prefix);
  };
  if (!node && has_line("  and ") && !has_line(fmt::format("{}\t{}\t", vhost, queue))) return true;
  return node && std::ranges::any_of(state_->parts_of(vhost, queue), [&](QueueId id) {
           const broker::QueueDefinition* part = state_->catalog->queue(id);
           // A node that shuts down cleanly loses its role, but keeps its replica together with a replica version.
           const auto replica = state_->queues.find(id);
           const bool has_caught_up = replica != state_->queues.end() && replica->second.replica.version.epoch;
           return !has_caught_up && (part == nullptr || (part->owner != node && !contains(part->in_sync, node)));
         });
}

std::uint64_t SavedData::delayed_count(const std::string& vhost) const {
  const VhostId wanted = state_->catalog->find_vhost(vhost)->id;
  std::uint64_t count = 0;
  for (const auto& [id, contents] : state_->queues)
    if (const broker::QueueDefinition* queue = state_->catalog->queue(id);
        queue->vhost == wanted && queue->is_delayed())
      count += count_messages(contents);
  return count;
}

std::uint64_t SavedData::message_count(const std::string& vhost, std::string_view queue) const {
  std::uint64_t count = 0;
  for (const QueueId id : state_->parts_of(vhost, queue))
    if (state_->queues.contains(id)) count += count_messages(state_->queues.at(id));
  return count;
}

void SavedData::read_messages(const std::string& vhost, std::string_view queue, const Visit& visit) const {
  for (const QueueId id : state_->parts_of(vhost, queue))
    if (state_->queues.contains(id) && !visit_messages(id, state_->queues.at(id), *state_->store, visit)) return;
}

}  // namespace warren::ctl
