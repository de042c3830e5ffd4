#include "registry/store/store.hpp"

#include <algorithm>
#include <variant>

#include "base/bytes.hpp"
#include "base/work_budget.hpp"

namespace warren::registry {
namespace {

constexpr std::uint64_t kCommandUnits = 300;

using AnyRecord = std::variant<Counters, Registration, Override, ServiceSettings, Value, HistoryEntry>;

// The name under which the command adds something, or null.
const Name* added_name(const Command& command) {
  if (const auto* added = std::get_if<Register>(&command)) return &added->registration.service;
  if (const auto* added = std::get_if<SetService>(&command)) return &added->settings.service;
  const auto* added = std::get_if<SetValue>(&command);
  return added == nullptr ? nullptr : &added->value.name;
}

}  // namespace

std::vector<MaybeError> Store::apply(const Batch& batch, std::vector<Command> commands,
                                     const broker::Catalog& catalog) {
  writer_.limits = batch.limits;
  writer_.counters.time_ms = std::max(writer_.counters.time_ms + 1, batch.time_ms);
  WorkBudget::spend_from_all(kCommandUnits * commands.size());
  if (batch.renews_lists) services_.renew_lists(writer_);
  std::vector<MaybeError> results;
  for (Command& command : commands) {
    if (const Name* name = added_name(command); name != nullptr && catalog.find_vhost(name->vhost) == nullptr) {
      results.emplace_back(Error{Status::forbidden, "the vhost of the namespace does not exist"});
      continue;
    }
    const auto apply = [this](auto& any) {
      if constexpr (requires { values_.apply(any, writer_); })
        return values_.apply(std::move(any), writer_);
      else
        return services_.apply(std::move(any), writer_);
    };
    results.push_back(std::visit(apply, command));
  }
  writer_.changes.writes.push_back({record_key(0), encode_record(writer_.counters), false});
  return results;
}

void Store::drop_vhost(const std::string& vhost) {
  if (writer_.counters.time_ms == 0) return;
  ++writer_.counters.time_ms;  // for the lists that become empty
  writer_.changes.writes.push_back({record_key(0), encode_record(writer_.counters), false});
  services_.drop_vhost(vhost, writer_);
  values_.drop_vhost(vhost, writer_);
}

bool Store::restore(std::string_view bytes) {
  AnyRecord record;
  if (!read_message(bytes, record)) return false;
  if (const auto* one = std::get_if<Registration>(&record); one != nullptr && one->instances.empty()) return false;
  const auto insert = [this](auto& any) {
    if constexpr (requires { values_.insert(any, writer_); })
      values_.insert(std::move(any), writer_);
    else if constexpr (requires { services_.insert(any, writer_); })
      services_.insert(std::move(any), writer_);
    else
      writer_.counters = any;
  };
  std::visit(insert, record);
  writer_.changes = {};
  return true;
}

template <class Visit>
void Store::for_each_record(Visit&& visit) const {
  if (writer_.counters.time_ms == 0) return;
  visit(0, writer_.counters);
  for (const auto& [name, service] : services_.all()) {
    if (service.settings) visit(service.settings->id, *service.settings);
    for (const auto& [registrant, registration] : service.registrations) visit(registration->id, *registration);
    for (const auto& [address, values] : service.overrides) visit(values.id, values);
  }
  for (const auto& [name, value] : values_.all()) visit(value->id, *value);
  for (const auto& [id, entry] : values_.history()) visit(id, *entry);
}

// A snapshot has each record after its length, a u32.
std::string Store::snapshot() const {
  std::string bytes;
  bytes.reserve(writer_.bytes + values_.history_bytes());
  for_each_record([&]<class Record>(RecordId, const Record& record) {
    const std::size_t start = bytes.size();
    bytes.append(sizeof(std::uint32_t), '\0').push_back(static_cast<char>(Record::kTag));
    NumberedWriter writer(bytes);
    visit_fields(record, writer);
    store_big(bytes.data() + start, static_cast<std::uint32_t>(bytes.size() - start - sizeof(std::uint32_t)));
  });
  return bytes;
}

bool Store::read_snapshot(std::string_view snapshot) {
  while (snapshot.size() >= sizeof(std::uint32_t)) {
    const auto bytes = load_big<std::uint32_t>(snapshot.data());
    snapshot.remove_prefix(sizeof bytes);
    if (bytes > snapshot.size() || !restore(snapshot.substr(0, bytes))) return false;
    snapshot.remove_prefix(bytes);
  }
  return snapshot.empty();
}

std::vector<broker::DefinitionWrite> Store::all_writes() const {
  std::vector<broker::DefinitionWrite> writes;
  for_each_record([&](RecordId id, const auto& record) { writes.push_back({record_key(id), encode_record(record), false}); });
  return writes;
}

}  // namespace warren::registry
