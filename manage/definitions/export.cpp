#include "manage/definitions/export.hpp"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "amqp/emulated_release.hpp"
#include "base/password.hpp"
#include "broker/queue/queue_types.hpp"
#include "manage/access/access_rows.hpp"
#include "manage/core/catalog_slices.hpp"
#include "manage/core/columns.hpp"
#include "manage/core/sorted_runs.hpp"
#include "manage/protocol/names.hpp"
#include "manage/registry/registry_export.hpp"
#include "manage/topology/policy_rows.hpp"
#include "registry/node/registry.hpp"
#include "shovel/definitions/definitions.hpp"

namespace warren::manage {
namespace {

using broker::Catalog;
using broker::VhostDefinition;

JsonList list_of_texts(const std::vector<std::string>& texts) {
  JsonList list;
  for (const std::string& text : texts) list.emplace_back(text);
  return list;
}

// About a millisecond of work each.
constexpr std::size_t kCollectedPerStep = 2000;
constexpr std::size_t kWrittenPerStep = 200;

// A definition of a list that may be long, with what decides its position.
struct Entry {
  std::size_t vhost = 0;     // among those of the file
  std::uint64_t number = 0;  // of a binding
  std::string text;          // the name, or the written binding

  friend auto operator<=>(const Entry&, const Entry&) = default;
};

// Writes one definition after the other, so that only one exists as a JSON value at any time. Queues, exchanges and
// bindings may be many: first their positions are collected in steps, and then they are written in steps.
class Exporter final : public TextSource {
 public:
  // With `only`, writes the definitions of that vhost without its name.
  Exporter(const Catalog& catalog, std::string only)
      : only_(std::move(only)), last_binding_(catalog.counters().binding) {
    catalog.for_each_vhost([&](const VhostDefinition& vhost) {
      if (only_.empty() || vhost.name == only_) vhosts_.push_back(vhost.name);
    });
    if (only_.empty()) catalog.for_each_user([&](const broker::UserDefinition& user) { users_.push_back(user.name); });
  }

  TextProgress step(Rows, const AdminContext& context, std::string& text) override {
    if (context.node_registry != nullptr) store_ = &context.node_registry->store();
    return write_part(context.catalog, text) ? TextProgress(TextContinues{}) : TextEnds{};
  }

  std::string write_selected(const Catalog& catalog, const registry::RegistryStore* store, ExportFilter& filter) {
    store_ = store;
    filter_ = &filter;
    std::string text;
    while (write_part(catalog, text)) {}
    return text;
  }

 private:
  template <class Definition>
  bool is_wanted(const Definition& definition) const {
    return filter_ == nullptr || filter_->wants(definition);
  }

  // False: that was the last part.
  bool write_part(const Catalog& catalog, std::string& text) {
    catalog_ = &catalog;
    out_ = &text;
    switch (section_) {
      case Section::start: write_start(); break;
      case Section::users:
      case Section::vhosts:
      case Section::permissions:
      case Section::topic_permissions:
      case Section::global_parameters:
        if (!only_.empty()) break;
        [[fallthrough]];
      case Section::parameters:
      case Section::policies:
        if (!write_by_name()) return true;
        break;
      case Section::queues:
      case Section::exchanges:
      case Section::bindings:
        if (!is_collected_) {
          collect();
          return true;
        }
        if (!write_some()) return true;
        break;
      case Section::registry:
        if (store_ != nullptr && !write_registry()) return true;
        break;
      case Section::end: *out_ += "}\n"; return false;
    }
    section_ = static_cast<Section>(static_cast<int>(section_) + 1);
    return true;
  }

  enum class Section : std::uint8_t {
    start,
    users,
    vhosts,
    permissions,
    topic_permissions,
    global_parameters,
    parameters,
    policies,
    queues,
    exchanges,
    bindings,
    registry,
    end
  };

  std::string_view list_name() const {
    constexpr std::string_view kNames[] = {
        "users",    "vhosts", "permissions", "topic_permissions", "global_parameters", "parameters",
        "policies", "queues", "exchanges",   "bindings",          names::kRegistryList};
    return kNames[static_cast<int>(section_) - static_cast<int>(Section::users)];
  }

  void write_start() {
    *out_ += "{\"rabbit_version\":";
    write_json(JsonValue(kEmulatedRelease), *out_);
    if (only_.empty()) {
      *out_ += ",\"rabbitmq_version\":";
      write_json(JsonValue(kEmulatedRelease), *out_);
      *out_ += ",\"product_name\":\"Warren\",\"product_version\":";
      write_json(JsonValue(kEmulatedRelease), *out_);
    }
  }

  // ---- the lists of users and vhosts ----

  // Writes the definitions of the next users or vhosts. Returns whether the list is complete.
  bool write_by_name() {
    if (next_name_ == 0) begin_list();
    const std::size_t count = section_ == Section::global_parameters ? 1
                              : section_ == Section::users           ? users_.size()
                                                                     : vhosts_.size();
    for (const std::size_t end = written_ + kWrittenPerStep; next_name_ < count && written_ < end; ++next_name_) {
      if (section_ == Section::global_parameters) {
        write_global_parameters();
      } else if (section_ == Section::users) {
        if (const broker::UserDefinition* user = catalog_->find_user(users_[next_name_])) write_user(*user);
      } else if (const VhostDefinition* vhost = catalog_->find_vhost(vhosts_[next_name_])) {
        if (section_ == Section::vhosts) write_vhost(*vhost);
        if (section_ == Section::permissions) write_permissions(*vhost);
        if (section_ == Section::topic_permissions) write_topic_permissions(*vhost);
        if (section_ == Section::parameters) write_parameters(*vhost);
        if (section_ == Section::policies) write_policies(*vhost);
      }
    }
    if (next_name_ < count) return false;
    next_name_ = 0;
    end_list();
    return true;
  }

  // ---- queues, exchanges and bindings ----

  void collect() {
    std::vector<Entry> found;
    const VhostDefinition* vhost = vhost_ < vhosts_.size() ? catalog_->find_vhost(vhosts_[vhost_]) : nullptr;
    if (vhost != nullptr) {
      if (!slices_) slices_.emplace(catalog_->queue_count(vhost->id) + catalog_->exchange_count(), kCollectedPerStep);
      if (section_ != Section::exchanges)
        catalog_->for_each_queue(vhost->id, [&](const broker::QueueDefinition& queue) {
          if (!slices_->contains(queue)) return;
          if (section_ == Section::queues) return found.push_back({vhost_, 0, queue.name});
          for (const broker::Binding& binding : catalog_->bindings_of(queue.ref.id)) collect_binding(binding, found);
        });
      if (section_ != Section::queues)
        catalog_->for_each_exchange(vhost->id, [&](const broker::Exchange& exchange) {
          if (!slices_->contains(exchange)) return;
          if (section_ == Section::exchanges) return found.push_back({vhost_, 0, exchange.definition.name});
          for (const broker::Binding& binding : exchange.incoming) collect_binding(binding, found);
        });
    }
    entries_.add(std::move(found), SIZE_MAX);
    if (vhost != nullptr && slices_->advance()) return;
    slices_.reset();
    is_collected_ = ++vhost_ >= vhosts_.size();
    if (!is_collected_) return;
    vhost_ = 0;
    begin_list();
  }

  // Leaves out bindings that are newer than the lists of queues and exchanges.
  void collect_binding(const broker::Binding& binding, std::vector<Entry>& found) const {
    if (binding.number > last_binding_ || (binding.queue != nullptr && !is_exported(binding.queue->definition))) return;
    if (is_wanted(binding)) found.push_back({vhost_, binding.number, binding_text(binding)});
  }

  // Returns whether the list is complete.
  bool write_some() {
    for (std::size_t i = 0; i < kWrittenPerStep && !entries_.empty(); ++i) {
      const Entry entry = entries_.take();
      const VhostDefinition* vhost = catalog_->find_vhost(vhosts_[entry.vhost]);
      if (vhost == nullptr) continue;
      if (section_ == Section::bindings) {
        add_text(entry.text);
      } else if (section_ == Section::queues) {
        const broker::QueueDefinition* queue = catalog_->find_queue(vhost->id, entry.text);
        if (queue != nullptr && is_exported(*queue) && is_wanted(*queue)) write_queue(*queue, *vhost);
      } else {
        const broker::Exchange* exchange = catalog_->find_exchange(vhost->id, entry.text);
        if (exchange != nullptr && !exchange->is_default() && !names::is_reserved(exchange->definition.name) &&
            is_wanted(exchange->definition))
          write_exchange(exchange->definition, *vhost);
      }
    }
    if (!entries_.empty()) return false;
    end_list();
    is_collected_ = false;
    return true;
  }

  // Returns whether the list is complete. An empty one is left out, so the file is that of RabbitMQ.
  bool write_registry() {
    const bool is_complete = registry_.write_some(*store_, [this](JsonMap definition, const std::string& vhost) {
      if (!std::ranges::binary_search(vhosts_, vhost)) return;
      if (!std::exchange(has_registry_list_, true)) begin_list();
      if (only_.empty()) definition["vhost"] = vhost;
      add(std::move(definition));
    });
    if (is_complete && has_registry_list_) end_list();
    return is_complete;
  }

  // ---- parts of the text ----

  void begin_list() {
    *out_ += ",\n\"";
    out_->append(list_name()).append("\":[");
    is_first_ = true;
  }
  void end_list() { *out_ += is_first_ ? "]" : "\n]"; }
  void add_text(std::string_view definition) {
    *out_ += is_first_ ? "\n" : ",\n";
    is_first_ = false;
    *out_ += definition;
    ++written_;
  }
  void add(JsonMap definition) {
    const bool is_selected = section_ == Section::queues || section_ == Section::exchanges;
    if (filter_ == nullptr || is_selected || filter_->wants(list_name(), definition)) add_text(to_json(definition));
  }
  // Adds the name of the vhost, unless the file is for one vhost.
  void add(JsonMap definition, const VhostDefinition& vhost) {
    if (only_.empty()) definition["vhost"] = vhost.name;
    add(std::move(definition));
  }

  void write_user(const broker::UserDefinition& user) {
    const std::string_view algorithm = hashing_algorithm(user.password_hash);
    add(JsonMap{{"name", user.name},
                {"password_hash", user.password_hash},
                {"hashing_algorithm", algorithm.empty() ? kPasswordSha256 : algorithm},
                {"tags", list_of_texts(user.tags)},
                {"limits", limits_map(user.limits)}});
  }

  void write_vhost(const VhostDefinition& vhost) {
    const broker::VhostMetadata& metadata = vhost.metadata;
    JsonMap values{{"description", metadata.description}, {"tags", list_of_texts(metadata.tags)}};
    if (!metadata.default_queue_type.empty()) values["default_queue_type"] = metadata.default_queue_type;
    if (metadata.is_protected) values["protected_from_deletion"] = true;
    // RabbitMQ 3.11 reads the outer values, and later versions those in `metadata`.
    JsonMap written{{"name", vhost.name}};
    for (const auto& [name, value] : values) written[name] = value;
    written["metadata"] = std::move(values);
    if (metadata.tracing) written["tracing"] = true;
    add(std::move(written));
  }

  void write_permissions(const VhostDefinition& vhost) {
    catalog_->for_each_permission(vhost.id, [&](const broker::PermissionDefinition& permission) {
      if (!is_exported(permission.user)) return;
      add(JsonMap{{"user", permission.user},
                  {"vhost", vhost.name},
                  {"configure", permission.configure},
                  {"write", permission.write},
                  {"read", permission.read}});
    });
  }

  void write_topic_permissions(const VhostDefinition& vhost) {
    catalog_->for_each_topic_permission(vhost.id, [&](const broker::TopicPermissionDefinition& permission) {
      if (!is_exported(permission.user)) return;
      add(JsonMap{{"user", permission.user},
                  {"vhost", vhost.name},
                  {"exchange", permission.exchange},
                  {"write", permission.write},
                  {"read", permission.read}});
    });
  }

  void write_global_parameters() {
    if (!catalog_->cluster_name().empty())
      add(JsonMap{{"name", names::kClusterName}, {"value", catalog_->cluster_name()}});
    for (const auto& [key, parameter] : catalog_->parameters(VhostId()))
      add(JsonMap{{"name", parameter.name}, {"value", value_of_text(parameter.value)}});
  }

  void write_parameters(const VhostDefinition& vhost) {
    for (JsonValue& row : parameter_rows(*catalog_, vhost.id)) {
      JsonMap& parameter = row.get_object();
      parameter["value"] = value_of_text(std::string(text_of(parameter, "value")));
      add(std::move(parameter), vhost);
    }
  }

  void write_policies(const VhostDefinition& vhost) {
    catalog_->for_each_policy(vhost.id, [&](const broker::PolicyDefinition& policy) {
      if (policy.kind != broker::PolicyKind::user) return;
      JsonMap written = policy_map(policy);
      written["name"] = policy.name;
      if (!policy.author.empty()) written["author"] = policy.author;
      add(std::move(written), vhost);
    });
  }

  void write_queue(const broker::QueueDefinition& queue, const VhostDefinition& vhost) {
    JsonValue arguments = value_of(queue.arguments);
    // The importing cluster may have another default.
    arguments.as_object()["x-queue-type"] = broker::queue_type_name(queue.type);
    JsonMap values{{"name", queue.name},
                   {"durable", queue.durable},
                   {"auto_delete", queue.auto_delete},
                   {"arguments", std::move(arguments)}};
    // The arguments stay as clients declare them. Slots are not exported: an empty queue starts with equal ranges.
    if (queue.is_partition()) values["partitions"] = queue.partitioning->count;
    if (queue.group->has_default_type) values["has_default_type"] = true;
    if (queue.is_paused()) values["paused_since"] = queue.controls->paused_at_s;
    if (!queue.controls->former_arguments.empty())
      values["former_arguments"] = value_of(queue.controls->former_arguments);
    add(std::move(values), vhost);
  }

  void write_exchange(const broker::ExchangeDefinition& exchange, const VhostDefinition& vhost) {
    add(JsonMap{{"name", exchange.name},
                {"type", exchange.type},
                {"durable", exchange.durable},
                {"auto_delete", exchange.auto_delete},
                {"internal", exchange.internal},
                {"arguments", value_of(exchange.arguments)}},
        vhost);
  }

  // Bindings are in the order of their creation, in which the import creates them again.
  std::string binding_text(const broker::Binding& binding) const {
    const bool to_queue = binding.queue != nullptr;
    JsonMap written{{"source", binding.source->definition.name},
                    {"destination", to_queue ? binding.queue->definition.name : binding.exchange->definition.name},
                    {"destination_type", to_queue ? "queue" : "exchange"},
                    {"routing_key", binding.definition.routing_key},
                    {"arguments", value_of(binding.definition.arguments)}};
    if (only_.empty()) written["vhost"] = vhosts_[vhost_];
    return to_json(written);
  }

  // The import would refuse a permission of a user that is newer than the list of users.
  bool is_exported(const std::string& user) const { return std::ranges::binary_search(users_, user); }
  static bool is_exported(const broker::QueueDefinition& queue) {
    return !queue.exclusive() && !names::is_reserved(queue.name);
  }
  // The catalog does not check that a parameter is JSON.
  static JsonValue value_of_text(const std::string& json) {
    Result<JsonValue, std::string> value = read_trusted_json(json);
    return value ? *std::move(value) : JsonValue(json);
  }

  const std::string only_;  // empty: all vhosts
  const std::uint64_t last_binding_;
  std::vector<std::string> vhosts_;   // of the file, by name
  std::vector<std::string> users_;    // likewise
  const Catalog* catalog_ = nullptr;  // during a step
  std::string* out_ = nullptr;        // during a step
  Section section_ = Section::start;
  std::size_t next_name_ = 0;            // in users_ or vhosts_, for write_by_name()
  std::size_t written_ = 0;              // definitions so far
  bool is_collected_ = false;            // the entries of the current section
  std::size_t vhost_ = 0;                // being collected
  std::optional<CatalogSlices> slices_;  // of that vhost; none: not begun
  SortedRuns<Entry, std::less<>> entries_{std::less<>()};
  const registry::RegistryStore* store_ = nullptr;  // null: there is none
  ExportFilter* filter_ = nullptr;                  // null: everything is wanted
  RegistryExport registry_;
  bool has_registry_list_ = false;
  bool is_first_ = true;  // the current list is empty so far
};

}  // namespace

std::shared_ptr<TextSource> export_source(const Catalog& catalog, std::string vhost) {
  return std::make_shared<Exporter>(catalog, std::move(vhost));
}

std::string export_selected(const Catalog& catalog, const registry::RegistryStore* store, ExportFilter& filter) {
  return Exporter(catalog, {}).write_selected(catalog, store, filter);
}

JsonList parameter_rows(const Catalog& catalog, VhostId vhost) {
  JsonList rows;
  if (!vhost && !catalog.cluster_name().empty())
    rows.emplace_back(JsonMap{{"name", "cluster_name"}, {"value", to_json(JsonValue(catalog.cluster_name()))}});
  const auto add = [&rows](std::string_view component, std::string_view name, const JsonMap& value) {
    rows.emplace_back(JsonMap{{"component", component}, {"name", name}, {"value", to_json(value)}});
  };
  if (const broker::VhostDefinition* found = vhost ? catalog.vhost(vhost) : nullptr) {
    if (found->limits != broker::VhostLimits{}) add(names::kVhostLimits, names::kLimits, limits_map(found->limits));
    catalog.for_each_policy(vhost, [&add](const broker::PolicyDefinition& policy) {
      if (policy.kind == broker::PolicyKind::operators) add(names::kOperatorPolicy, policy.name, policy_map(policy));
    });
  }
  for (const auto& [key, parameter] : catalog.parameters(vhost)) {
    if (parameter.component == shovel::kMigrationComponent) continue;
    JsonMap row;
    if (vhost) row["component"] = parameter.component;
    row["name"] = parameter.name;
    row["value"] = parameter.value;
    if (shovel::has_restricted_author(parameter, catalog)) row["author"] = parameter.author;
    rows.emplace_back(std::move(row));
  }
  return rows;
}

}  // namespace warren::manage
