#include "registry/store/record_writer.hpp"

#include <fmt/core.h>

#include "base/bytes.hpp"
#include "base/fair_share.hpp"

namespace warren::registry {
namespace {

constexpr std::uint64_t kRecordBytes = 80;
constexpr std::uint64_t kLabelBytes = 15;

std::uint64_t size_of_name(const Name& name) {
  return kRecordBytes + name.vhost.size() + name.group.size() + name.name.size();
}

std::uint64_t size_of_metadata(const Metadata& metadata) {
  std::uint64_t bytes = 0;
  for (const Label& label : metadata) bytes += kLabelBytes + label.key.size() + label.value.size();
  return bytes;
}

std::uint64_t size_of_instance(const Instance& instance) {
  const Address& address = instance.address;
  return kRecordBytes + address.host.size() + address.cluster.size() + size_of_metadata(instance.metadata);
}

}  // namespace

std::string record_key(RecordId id) {
  std::string key(1 + sizeof id, static_cast<char>(RaftStateTag::registry));
  store_big(key.data() + 1, id);
  return key;
}

std::uint64_t size_of(const Registration& registration) {
  std::uint64_t bytes = size_of_name(registration.service);
  for (const Instance& instance : registration.instances) bytes += size_of_instance(instance);
  return bytes;
}

std::uint64_t size_of(const Override& values) {
  return size_of_name(values.service) + size_of_instance(values.instance);
}

std::uint64_t size_of(const ServiceSettings& settings) {
  return size_of_name(settings.service) + size_of_metadata(settings.metadata);
}

std::uint64_t size_of(const Value& value) {
  return size_of_name(value.name) + kRecordBytes + value.content.size() + value.application.size();
}

std::uint64_t size_of(const HistoryEntry& entry) { return kRecordBytes + size_of(entry.value); }

void RecordWriter::add_usage(const Name& name, const VhostUsage& added) {
  VhostUsage& usage = usage_by_vhost[name.vhost];
  bytes += added.bytes;
  usage.bytes += added.bytes;
  usage.value_bytes += added.value_bytes;
  usage.values += added.values;
  usage.instances += added.instances;
}

void RecordWriter::remove_usage(const Name& name, const VhostUsage& removed) {
  VhostUsage& usage = usage_by_vhost.at(name.vhost);
  bytes -= removed.bytes;
  usage.bytes -= removed.bytes;
  usage.value_bytes -= removed.value_bytes;
  usage.values -= removed.values;
  usage.instances -= removed.instances;
  if (usage.bytes == 0) usage_by_vhost.erase(name.vhost);
}

VhostUsage RecordWriter::usage_of(const Name& name) const {
  const auto found = usage_by_vhost.find(name.vhost);
  return found == usage_by_vhost.end() ? VhostUsage() : found->second;
}

MaybeError RecordWriter::check_limit(std::string_view setting, std::uint64_t own, std::uint64_t total,
                                     std::uint64_t limit) const {
  if (total > limit) return limit_error(setting, limit);
  if (has_several_vhosts && exceeds_fair_share(own, total, limit)) return share_error(setting, limit);
  return {};
}

MaybeError RecordWriter::check_room(const Name& name, std::uint64_t added_bytes, std::uint64_t freed_bytes) const {
  if (added_bytes <= freed_bytes) return {};
  const std::uint64_t growth = added_bytes - freed_bytes;
  return check_limit("registry.size_max", usage_of(name).bytes + growth, bytes + growth, limits.bytes);
}

Error share_error(std::string_view setting, std::uint64_t limit) {
  return {Status::full,
          fmt::format(
              "the registry is full for this vhost: {} is {}, and the last 20% is reserved for vhosts with low usage",
              setting, limit)};
}

Error limit_error(std::string_view setting, std::uint64_t limit) {
  return {Status::full, fmt::format("the registry is full: {} is {}", setting, limit)};
}

}  // namespace warren::registry
