#include "broker/catalog/codec/catalog_snapshot.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <utility>

#include "base/bytes.hpp"
#include "broker/catalog/codec/catalog_image.hpp"
#include "broker/catalog/codec/definition_records.hpp"

namespace warren::broker {
namespace {

constexpr char kVersion = 1;
constexpr std::size_t kNumberBytes = sizeof(std::uint32_t);
// Reading and writing one record, in units of WorkBudget.
constexpr std::uint64_t kReadRecordUnits = 150;
constexpr std::uint64_t kWrittenRecordUnits = 30;

void put_number(std::string& out, std::size_t number) {
  const std::size_t at = out.size();
  out.resize(at + kNumberBytes);
  store_big(out.data() + at, static_cast<std::uint32_t>(number));
}

void put(std::string& out, std::string_view bytes) {
  put_number(out, bytes.size());
  out.append(bytes);
}

// Both remove a value from the front. They return nullopt if the input is too short.
std::optional<std::uint32_t> take_number(std::string_view& bytes) {
  if (bytes.size() < kNumberBytes) return {};
  const auto number = load_big<std::uint32_t>(bytes.data());
  bytes.remove_prefix(kNumberBytes);
  return number;
}

std::optional<std::string_view> take_text(std::string_view& bytes) {
  const std::optional<std::uint32_t> size = take_number(bytes);
  if (!size || *size > bytes.size()) return {};
  const std::string_view piece = bytes.substr(0, *size);
  bytes.remove_prefix(*size);
  return piece;
}

}  // namespace

std::string catalog_snapshot(const Catalog& catalog) {
  const std::vector<DefinitionWrite> records = all_definition_writes(catalog);
  std::size_t bytes = sizeof kVersion + kNumberBytes;
  for (const DefinitionWrite& record : records) bytes += 2 * kNumberBytes + record.key.size() + record.value.size();
  std::string snapshot;
  snapshot.reserve(bytes);
  snapshot.push_back(kVersion);
  put_number(snapshot, records.size());
  for (const DefinitionWrite& record : records) {
    put(snapshot, record.key);
    put(snapshot, record.value);
  }
  return snapshot;
}

SnapshotBuilder::SnapshotBuilder(const Catalog& catalog) : catalog_(catalog) {
  catalog.for_each_user([this](const UserDefinition& user) { users_.push_back(user.name); });
  catalog.for_each_vhost([this](const VhostDefinition& vhost) {
    vhosts_.push_back(vhost.id);
    catalog_.for_each_queue_and_partition(vhost.id,
                                          [this](const QueueDefinition& queue) { queues_.push_back(queue.ref.id); });
    catalog_.for_each_exchange(vhost.id, [this](const Exchange& one) { exchanges_.push_back(one.definition.id); });
  });
}

void SnapshotBuilder::set(std::string key, std::string value) {
  bytes_ += 2 * kNumberBytes + key.size() + value.size();
  records_.insert_or_assign(std::move(key), std::move(value));
}

void SnapshotBuilder::on_applied(const CatalogChanges& applied) {
  if (has_read_all_) return;
  std::vector<DefinitionWrite> writes;
  definition_writes(catalog_, applied, writes);
  set_all(std::move(writes));
}

void SnapshotBuilder::set_all(std::vector<DefinitionWrite> writes) {
  for (DefinitionWrite& write : writes) {
    if (write.erased)
      records_.erase(write.key);
    else
      set(std::move(write.key), std::move(write.value));
  }
}

bool SnapshotBuilder::read_exchange(const Exchange& exchange, WorkBudget& work) {
  for (const Binding& binding : exchange.outgoing) {
    if (binding.number <= last_binding_) continue;
    set(binding_key(binding.number), encode(binding.definition));
    last_binding_ = binding.number;
    work.spend(kReadRecordUnits);
    if (work.spent()) return false;
  }
  set(exchange_key(exchange.definition.id), encode(exchange.definition));
  return true;
}

void SnapshotBuilder::read_some(WorkBudget& work) {
  for (; !queues_.empty() && !work.spent(); queues_.pop_back(), work.spend(kReadRecordUnits))
    if (const QueueDefinition* queue = catalog_.queue(queues_.back())) set(queue_key(queue->ref.id), encode(*queue));
  for (; !users_.empty() && !work.spent(); users_.pop_back(), work.spend(kReadRecordUnits))
    if (const UserDefinition* user = catalog_.find_user(users_.back())) set(user_key(user->name), encode(*user));
  for (; !vhosts_.empty() && !work.spent(); vhosts_.pop_back()) {
    std::vector<DefinitionWrite> writes;
    if (const VhostDefinition* vhost = catalog_.vhost(vhosts_.back())) add_vhost_writes(catalog_, *vhost, writes);
    work.spend(kReadRecordUnits * writes.size());
    set_all(std::move(writes));
  }
  for (; !exchanges_.empty() && !work.spent(); exchanges_.pop_back(), work.spend(kReadRecordUnits)) {
    const Exchange* exchange = catalog_.exchange(exchanges_.back());
    if (exchange != nullptr && !read_exchange(*exchange, work)) return;
    last_binding_ = 0;
  }
  if (!queues_.empty() || !users_.empty() || !vhosts_.empty() || !exchanges_.empty()) return;
  std::vector<DefinitionWrite> writes;
  add_global_writes(catalog_, writes);
  set_all(std::move(writes));
  has_read_all_ = true;
  snapshot_.reserve(sizeof kVersion + kNumberBytes + bytes_);
  snapshot_.push_back(kVersion);
  put_number(snapshot_, records_.size());
}

bool SnapshotBuilder::write_some(WorkBudget& work) {
  for (; !records_.empty() && !work.spent(); records_.erase(records_.begin()), work.spend(kWrittenRecordUnits)) {
    put(snapshot_, records_.begin()->first);
    put(snapshot_, records_.begin()->second);
  }
  return records_.empty();
}

bool CatalogImage::read_snapshot(std::string_view snapshot) {
  if (snapshot.empty() || snapshot.front() != kVersion) return false;
  snapshot.remove_prefix(sizeof kVersion);
  const std::optional<std::uint32_t> count = take_number(snapshot);
  std::map<std::string, std::string, std::less<>> records;
  for (std::uint32_t left = count.value_or(0); left > 0; --left) {
    const std::optional<std::string_view> key = take_text(snapshot);
    const std::optional<std::string_view> value = key ? take_text(snapshot) : std::nullopt;
    if (!value || (!records.empty() && *key <= records.rbegin()->first)) return false;
    records.emplace_hint(records.end(), *key, *value);
  }
  if (!snapshot.empty() || !records.contains(counters_key())) return false;
  records_ = std::move(records);
  reserved_ = {};
  return true;
}

}  // namespace warren::broker
