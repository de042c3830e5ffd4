#include "registry/store/store.hpp"

#include <algorithm>
#include <variant>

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

std::vector<MaybeError> RegistryStore::apply(const Batch& batch, std::vector<Command> commands,
                                             const broker::Catalog& catalog) {
  writer_.limits = batch.limits;
  writer_.has_several_vhosts = catalog.vhost_count() > 1;
  writer_.ended_instances = 0;
  writer_.counters.time_ms = std::max(writer_.counters.time_ms + 1, batch.time_ms);
  WorkBudget::spend_from_all(kCommandUnits * commands.size());
  if (batch.renews_lists) services_.renew_lists(writer_);
  std::vector<MaybeError> results;
  for (Command& command : commands) {
    if (const Name* name = added_name(command); name != nullptr && catalog.find_vhost(name->vhost) == nullptr) {
      results.emplace_back(Error{Status::forbidden, "the namespace's vhost does not exist"});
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
  writer_.changes.writes.push_back({record_key(Counters::id), encode_record(writer_.counters), false});
  return results;
}

void RegistryStore::drop_vhost(const std::string& vhost) {
  if (writer_.counters.time_ms == 0) return;
  ++writer_.counters.time_ms;  // for the lists that become empty
  writer_.changes.writes.push_back({record_key(Counters::id), encode_record(writer_.counters), false});
  services_.drop_vhost(vhost, writer_);
  values_.drop_vhost(vhost, writer_);
}

bool RegistryStore::restore(std::string_view bytes) {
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

std::string encode(const SharedRecord& record) {
  return std::visit([](const auto& any) { return encode_record(*any); }, record);
}

std::vector<SharedRecord> RegistryStore::records() const {
  if (writer_.counters.time_ms == 0) return {};
  std::vector<SharedRecord> all{std::make_shared<const Counters>(writer_.counters)};
  for (const auto& [name, service] : services_.all()) {
    if (service.settings) all.emplace_back(std::make_shared<const ServiceSettings>(*service.settings));
    for (const auto& [registrant, registration] : service.registrations) all.emplace_back(registration);
    for (const auto& [address, values] : service.overrides) all.emplace_back(std::make_shared<const Override>(values));
  }
  for (const auto& [name, value] : values_.all()) all.emplace_back(value);
  for (const auto& [id, entry] : values_.history()) all.emplace_back(entry);
  return all;
}

std::vector<std::string> RegistryStore::snapshot() const {
  std::vector<std::string> encoded;
  for (const SharedRecord& record : records()) encoded.push_back(encode(record));
  return encoded;
}

bool RegistryStore::read_snapshot(const std::vector<std::string>& records) {
  return std::ranges::all_of(records, [this](const std::string& record) { return restore(record); });
}

std::vector<broker::DefinitionWrite> RegistryStore::all_writes() const {
  std::vector<broker::DefinitionWrite> writes;
  for (const SharedRecord& record : records())
    writes.push_back({record_key(std::visit([](const auto& any) { return any->id; }, record)), encode(record), false});
  return writes;
}

}  // namespace warren::registry
