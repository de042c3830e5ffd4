#include "manage/definitions/import.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <deque>
#include <iterator>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "base/features.hpp"
#include "base/limits.hpp"
#include "base/password.hpp"
#include "base/work_budget.hpp"
#include "broker/catalog/assignment/partitions.hpp"
#include "broker/catalog/checks.hpp"
#include "broker/exchange/types.hpp"
#include "broker/exchange/types/delayed_exchange.hpp"
#include "broker/queue/arguments.hpp"
#include "broker/queue/former_arguments.hpp"
#include "broker/queue/queue_types.hpp"
#include "broker/queue/string_arguments.hpp"
#include "broker/session/checks/queue_defaults.hpp"
#include "manage/definitions/file_scope.hpp"
#include "manage/definitions/line_index.hpp"
#include "manage/definitions/object_reader.hpp"
#include "manage/protocol/limits.hpp"
#include "manage/protocol/names.hpp"
#include "manage/registry/registry_import.hpp"
#include "shovel/definitions/definitions.hpp"

namespace warren::manage {
namespace {

using broker::Command;
using broker::PolicyKind;

// Vhost and name.
using ObjectKey = std::pair<std::string, std::string>;

// Reasons for skipping a definition.
constexpr std::string_view kReservedName = "names that begin with 'amq.' are reserved";
constexpr std::string_view kRepeated = "it occurs more than once in the file";
constexpr const char* kExistsOtherwise = "it exists with other properties, and stays as it is: ";

// A later version of RabbitMQ may define further limits, which must not be dropped silently.
void refuse_other_limits(ObjectReader& object, const JsonValue& limits, std::string_view second_key) {
  if (!limits.is_object()) return;
  for (const auto& [key, value] : limits.get_object())
    if (key != "max-connections" && key != second_key)
      object.fail(fmt::format("unknown limit '{}'", std::string_view(key)));
}

}  // namespace

class ImportReader::Reader {
 public:
  Reader(std::string json, const ImportContext& context)
      : catalog_(context.catalog),
        salt_(context.salt),
        only_(context.only),
        user_(context.user),
        is_balanced_(context.is_balanced),
        rules_(context.rules),
        on_invalid_(context.on_invalid),
        json_(std::move(json)),
        registry_(context.catalog, context.node_registry) {}

  void parse() {
    lines_.write(json_);
    Result<JsonValue, std::string> value = read_trusted_json(std::exchange(json_, {}));
    if (!value)
      error_ = value.error();
    else if (value->if_object() == nullptr)
      error_ = "a definitions file must contain a single JSON object";
    else
      file_ = std::move(value->as_object());
    if (error_.empty()) check_file();
  }

  bool step() {
    constexpr std::uint64_t kDefinitionUnits = 1000;  // a vhost with its predeclared exchanges, which costs the most
    WorkBudget work;
    for (work.refill(limits::kStepUnits); !work.spent(); work.spend(kDefinitionUnits))
      if (!read_next()) return false;
    return true;
  }

  Result<std::vector<ImportCommand>, std::string> take_result() {
    if (!error_.empty()) return std::move(error_);
    std::vector<ImportCommand> all;
    for (std::deque<ImportCommand>& stage : commands_) std::ranges::move(stage, std::back_inserter(all));
    return all;
  }

  std::deque<registry::Call> take_registry_calls() { return registry_.take_calls(); }
  ImportReport take_report() { return std::move(report_); }

 private:
  struct ListKind {
    std::string_view name;
    std::string_view kind;  // of its definitions, for errors
    void (Reader::*read)(ObjectReader& object);
    bool in_vhost = false;  // also in files for one vhost
  };

  // Definitions follow those to which they refer.
  static constexpr std::size_t kLists = 11;
  static const std::array<ListKind, kLists>& lists() {
    static constexpr std::array<ListKind, kLists> kAll{
        {{"users", "user", &Reader::read_user},
         {"vhosts", "virtual host", &Reader::read_vhost},
         {"permissions", "permission of user", &Reader::read_permission},
         {"topic_permissions", "topic permission of user", &Reader::read_topic_permission},
         {"global_parameters", "global parameter", &Reader::read_global_parameter},
         {"policies", "policy", &Reader::read_policy, true},
         {"parameters", "parameter", &Reader::read_parameter, true},
         {"exchanges", "exchange", &Reader::read_exchange, true},
         {"queues", "queue", &Reader::read_queue, true},
         {"bindings", "binding of exchange", &Reader::read_binding, true},
         {names::kRegistryList, "registry entry", &Reader::read_registry, true}}};
    return kAll;
  }

  void check_file() {
    std::vector<DefinitionList> known;
    for (const ListKind& list : lists()) known.push_back({list.name, list.in_vhost});
    error_ = check_scope(file_, known, !only_.empty());
    for (const auto& [key, value] : file_) {
      const bool has_objects = value.is_array() && std::ranges::any_of(value.get_array(), &JsonValue::is_object);
      if (has_objects && std::ranges::count(known, std::string_view(key), &DefinitionList::name) == 0)
        report_.warn(fmt::format("'{}' was skipped: it is not a kind of definition", std::string_view(key)));
    }
  }

  // Counts the definition that is being read.
  void count(bool has_existed) { report_.count(lists()[list_].name, has_existed); }
  void skip(std::string_view kind, const ObjectKey& key, std::string_view reason) {
    report_.warn(fmt::format("{} '{}' in vhost '{}' was skipped: {}", kind, key.second, key.first, reason));
  }

  // Reads one definition, or ends a list. Returns false at the end of the file, and after an error.
  bool read_next() {
    if (!error_.empty() || list_ == kLists) return false;
    const ListKind& list = lists()[list_];
    const JsonValue* value = only_.empty() || list.in_vhost ? file_.if_contains(list.name) : nullptr;
    const JsonList* objects = value == nullptr ? nullptr : value->if_array();
    if (value != nullptr && !value->is_null() && objects == nullptr) {
      error_ = fmt::format("'{}' must be a list", list.name);
      return false;
    }
    if (objects == nullptr || next_ == objects->size()) {
      ++list_;
      next_ = 0;
      return true;
    }
    ObjectReader object((*objects)[next_++], list.kind);
    if (object.error().empty()) (this->*list.read)(object);
    if (object.error().empty()) return true;
    if (on_invalid_) {
      on_invalid_(list.name, next_ - 1, object.error());
      return true;
    }
    // In a file of one line the number would not help.
    const std::uint32_t line = lines_.line_of(list.name, next_ - 1);
    error_ = line > 1 ? fmt::format("{} (line {})", object.error(), line) : object.error();
    return false;
  }

  void add(ImportStage stage, Command command, std::string vhost = {}) {
    commands_[static_cast<std::size_t>(stage)].push_back({stage, std::move(vhost), std::move(command), is_balanced_});
  }

  // ---- references ----

  std::string read_vhost_of(ObjectReader& object) {
    if (!only_.empty()) return only_;
    if (!object.has("vhost")) {
      object.fail(
          "'vhost' is missing. To import a file exported from a single virtual host, specify the target virtual host");
      return std::string();
    }
    std::string vhost = object.text("vhost");
    if (!vhosts_.contains(vhost) && catalog_.find_vhost(vhost) == nullptr)
      object.fail("this virtual host does not exist and is not in the file");
    return vhost;
  }

  std::string read_user_of(ObjectReader& object) {
    std::string user = object.text("user");
    if (!users_.contains(user) && catalog_.find_user(user) == nullptr)
      object.fail("this user does not exist and is not in the file");
    return user;
  }

  // Null: it neither exists nor is in the file.
  const broker::ExchangeTypeInfo* type_of_exchange(const ObjectKey& key) const {
    if (const auto found = exchanges_.find(key); found != exchanges_.end()) return found->second;
    for (const broker::Catalog* catalog : {&catalog_, &new_vhosts_})
      if (const broker::VhostDefinition* vhost = catalog->find_vhost(key.first))
        if (const broker::Exchange* exchange = catalog->find_exchange(vhost->id, key.second))
          return exchange->type_info;
    return nullptr;
  }

  // None: the vhost does not exist yet.
  VhostId id_of(const std::string& vhost) const {
    const broker::VhostDefinition* existing = catalog_.find_vhost(vhost);
    return existing == nullptr ? VhostId() : existing->id;
  }

  const broker::QueueDefinition* find_queue(const ObjectKey& key) const {
    return catalog_.find_queue(id_of(key.first), key.second);
  }

  // ---- the queue limits of existing vhosts ----

  // A limit that the file replaces is lifted until its queues exist. Any other must leave room for them.
  void reserve_queue(ObjectReader& object, const std::string& name, std::size_t partitions = 1) {
    const broker::VhostDefinition* vhost = catalog_.find_vhost(name);
    if (vhost == nullptr || !vhost->limits.queues) return;
    const std::size_t added = added_queues_[name] += partitions;
    if (!limited_vhosts_.contains(name))
      return fail_if(object, broker::check_queue_room(catalog_, vhost->id, added, "import the queues of the file"));
    if (added == partitions)
      add(ImportStage::vhosts, broker::SetVhostLimits{name, {vhost->limits.connections, std::nullopt}});
  }

  // ---- one function per list of the file ----

  void read_user(ObjectReader& object) {
    broker::UserDefinition user;
    user.name = read_name(object, "name", warren::limits::kUserNameBytesMax);
    user.password_hash = object.text("password_hash", {});
    user.tags = object.words("tags");
    const std::string password = object.text("password", {});
    if (!user.password_hash.empty() && hashing_algorithm(user.password_hash).empty())
      object.fail("'password_hash' must be the base64 encoding of a salt followed by a SHA-256, SHA-512 or MD5 digest");
    // Every user gets another salt.
    if (user.password_hash.empty() && !password.empty()) {
      if (const auto reason = rules_.passwords.check(password)) object.fail(*reason);
      user.password_hash = hash_password(password, salt_ + static_cast<std::uint32_t>(users_.size()));
    }
    if (user.tags.size() > warren::limits::kUserTagsMax)
      object.fail(fmt::format("too many tags: the maximum is {}", warren::limits::kUserTagsMax));
    for (const std::string& tag : user.tags)
      if (tag.size() > warren::limits::kShortStringBytesMax) object.fail("a tag must be at most 255 bytes long");
    if (object.has("limits")) {
      ObjectReader limits(object.value("limits"), "limits");
      const std::string name = user.name;
      add(ImportStage::vhosts,
          broker::SetUserLimits{name, {read_limit(limits, "max-connections"), read_limit(limits, "max-channels")}});
      if (!limits.error().empty()) object.fail(limits.error());
      refuse_other_limits(object, object.value("limits"), "max-channels");
    }
    users_.insert(user.name);
    count(catalog_.find_user(user.name) != nullptr);
    add(ImportStage::users, broker::PutUser{std::move(user)});
  }

  void read_vhost(ObjectReader& object) {
    const std::string name = read_name(object, "name");
    ObjectReader nested(object.value("metadata"), "metadata");
    ObjectReader& fields = object.has("metadata") ? nested : object;
    const broker::VhostDefinition* existing = catalog_.find_vhost(name);
    const bool was_traced = existing != nullptr && existing->metadata.tracing;
    broker::VhostMetadata metadata{fields.text("description", {}), fields.words("tags"),
                                   fields.text("default_queue_type", {}), object.flag("tracing", was_traced)};
    // A file that does not name the protection must not end it.
    const bool was_protected = existing != nullptr && existing->metadata.is_protected;
    metadata.is_protected =
        fields.flag("protected_from_deletion", object.flag("protected_from_deletion", was_protected));
    // Exports have the type in the metadata, beside it, or in both places.
    const std::string type_beside = object.text("default_queue_type", {});
    fail_if(object, broker::check_vhost_metadata({.default_queue_type = type_beside}));
    if (metadata.default_queue_type.empty()) metadata.default_queue_type = type_beside;
    if (object.has("metadata") && !nested.error().empty()) object.fail(nested.error());
    fail_if(object, broker::check_vhost_metadata(metadata));
    vhosts_[name] = broker::default_type_of(metadata);
    count(existing != nullptr);
    if (existing == nullptr) {
      (void)new_vhosts_.apply(broker::AddVhost{name});
      add(ImportStage::vhosts, broker::AddVhost{name});
      // Limits, policies and permissions in the file follow, and replace these.
      for (Command& command : rules_.new_vhosts.commands_for(name)) {
        const bool is_limit = std::holds_alternative<broker::SetVhostLimits>(command);
        add(is_limit ? ImportStage::limits : ImportStage::settings, std::move(command));
      }
      if (!user_.empty()) add(ImportStage::settings, broker::SetPermission{name, user_, ".*", ".*", ".*"});
    }
    if (metadata != (existing == nullptr ? broker::VhostMetadata{} : existing->metadata))
      add(ImportStage::settings, broker::SetVhostMetadata{name, metadata});
  }

  void read_permission(ObjectReader& object) {
    const std::string vhost = read_vhost_of(object);
    const std::string user = read_user_of(object);
    count(catalog_.find_permission(id_of(vhost), user) != nullptr);
    add(ImportStage::settings, broker::SetPermission{vhost, user, read_pattern(object, "configure"),
                                                     read_pattern(object, "write"), read_pattern(object, "read")});
  }

  void read_topic_permission(ObjectReader& object) {
    const std::string vhost = read_vhost_of(object);
    const std::string user = read_user_of(object);
    const std::string exchange = object.text("exchange").empty() ? std::string() : read_name(object, "exchange");
    count(catalog_.has_topic_permission(id_of(vhost), user, exchange));
    add(ImportStage::settings,
        broker::SetTopicPermission{vhost, user, exchange, read_pattern(object, "write"), read_pattern(object, "read")});
  }

  void read_global_parameter(ObjectReader& object) {
    const std::string name = object.text("name");
    count(name == names::kClusterName ? !catalog_.cluster_name().empty()
                                      : broker::find_parameter(catalog_.parameters(VhostId()), {}, name) != nullptr);
    if (name == names::kClusterName)
      return add(ImportStage::settings, broker::SetClusterName{read_name(object, "value")});
    // The id of a cluster does not change.
    if (name == names::kClusterId && broker::find_parameter(catalog_.parameters(VhostId()), {}, name) != nullptr)
      return;
    add_parameter(object, {{}, {}, name, to_json(object.value("value"))});
  }

  void read_policy(ObjectReader& object) {
    const std::string vhost = read_vhost_of(object);
    add_policy(object, vhost, PolicyKind::user, object.text("name"));
  }

  // Limits and operator policies are parameters in RabbitMQ.
  void read_parameter(ObjectReader& object) {
    const std::string vhost = read_vhost_of(object);
    const std::string component = object.text("component");
    const std::string name = object.text("name");
    const JsonValue& value = object.value("value");
    if (component == names::kVhostLimits) {
      ObjectReader limits(value, "limits");
      count(id_of(vhost) && catalog_.vhost(id_of(vhost))->limits != broker::VhostLimits{});
      limited_vhosts_.insert(vhost);
      add(ImportStage::limits,
          broker::SetVhostLimits{vhost, {read_limit(limits, "max-connections"), read_limit(limits, "max-queues")}});
      if (!limits.error().empty()) object.fail(limits.error());
      refuse_other_limits(object, value, "max-queues");
    } else if (component == names::kOperatorPolicy || component == names::kPolicy) {
      ObjectReader policy(value, "value");
      add_policy(policy, vhost, component == names::kPolicy ? PolicyKind::user : PolicyKind::operators, name);
      if (!policy.error().empty()) object.fail(policy.error());
    } else {
      count(id_of(vhost) && broker::find_parameter(catalog_.parameters(id_of(vhost)), component, name) != nullptr);
      add_parameter(object, {vhost, component, name, to_json(value)});
    }
  }

  void add_parameter(ObjectReader& object, broker::SetParameter parameter) {
    fail_if(object, broker::check_parameter(parameter));
    if (object.error().empty() && shovel::is_link_component(parameter.component))
      if (const auto error = shovel::prepare_parameter(parameter, object.value("value"), catalog_, salt_);
          !error.empty())
        object.fail(error);
    // Without an author a link has an operator's permissions: a user who may import can define users too.
    if (shovel::is_link_component(parameter.component) && !object.text("author", "").empty())
      parameter.author = read_name(object, "author", warren::limits::kUserNameBytesMax);
    const bool is_link = shovel::is_link_component(parameter.component);
    add(is_link ? ImportStage::links : ImportStage::settings, std::move(parameter));
  }

  void add_policy(ObjectReader& fields, const std::string& vhost, PolicyKind kind, std::string name) {
    count(catalog_.find_policy(id_of(vhost), kind, name) != nullptr);
    broker::PolicyDefinition policy = read_policy_fields(fields, kind, std::move(name));
    if (!fields.text("author", "").empty() && catalog_.feature_level() >= kPolicyAuthors.level)
      policy.author = read_name(fields, "author", warren::limits::kUserNameBytesMax);
    add(ImportStage::settings, broker::SetPolicy{vhost, std::move(policy)});
  }

  void read_exchange(ObjectReader& object) {
    std::string vhost = read_vhost_of(object);
    broker::ExchangeDefinition exchange;
    exchange.name = object.text("name");
    if (exchange.name.empty()) return;
    if (names::is_reserved(exchange.name)) {
      if (type_of_exchange({vhost, exchange.name}) != nullptr) return count(true);
      return skip("exchange", {vhost, exchange.name}, kReservedName);
    }
    exchange.name = read_resource_name(object);
    exchange.type = object.text("type", "direct");
    exchange.durable = object.flag("durable", true);
    exchange.auto_delete = object.flag("auto_delete", false);
    exchange.internal = object.flag("internal", false);
    exchange.arguments = object.table("arguments");
    const ObjectKey key{vhost, exchange.name};
    if (const broker::Exchange* existing = catalog_.find_exchange(id_of(vhost), exchange.name)) {
      const broker::CheckError difference = broker::check_exchange_equivalence(existing->definition, exchange, vhost);
      return difference ? skip("exchange", key, kExistsOtherwise + difference->text) : count(true);
    }
    if (exchanges_.contains(key)) return skip("exchange", key, kRepeated);
    fail_if(object, broker::check_new_exchange(exchange, vhost));
    count(false);
    if (exchange.type == broker::kDelayedExchangeType) reserve_queue(object, vhost);
    exchanges_[key] = broker::routing_type_of(exchange);
    add(ImportStage::exchanges, broker::DeclareExchange{std::move(exchange)}, std::move(vhost));
  }

  broker::QueueType default_type_in(const std::string& vhost) const {
    if (const auto found = vhosts_.find(vhost); found != vhosts_.end()) return found->second;
    const broker::VhostDefinition* existing = catalog_.find_vhost(vhost);
    return existing == nullptr ? broker::QueueType::classic : broker::default_type_of(existing->metadata);
  }

  // A file that names no type is satisfied with any.
  void compare(const broker::QueueDefinition& existing, broker::QueueDefinition wanted, const ObjectKey& key) {
    wanted.type = broker::declared_type(wanted.arguments, existing.type);
    const broker::CheckError difference = broker::check_equivalence(existing, wanted, key.first, false);
    difference ? skip("queue", key, kExistsOtherwise + difference->text) : count(true);
  }

  void read_controls(ObjectReader& object, broker::QueueDefinition& queue, const std::string& vhost) {
    fail_if(object, broker::check_delivery_rate(queue, vhost));
    if (!object.has("paused_since") && !object.has("former_arguments")) return;
    const std::int64_t paused_at_s = object.number("paused_since", 0);
    if (paused_at_s < 0) object.fail("'paused_since' must be a time in seconds since 1970");
    if (paused_at_s != 0 && queue.type == broker::QueueType::stream) object.fail("a stream cannot be paused");
    queue.controls.edit() = {static_cast<std::uint64_t>(paused_at_s), object.table("former_arguments")};
    if (!broker::are_former_arguments(queue.controls->former_arguments))
      object.fail(fmt::format("'former_arguments' must map each name to a list of at most {} values",
                              broker::kFormerValuesMax));
  }

  void read_queue(ObjectReader& object) {
    std::string vhost = read_vhost_of(object);
    broker::QueueDefinition queue;
    queue.name = read_resource_name(object);
    if (names::is_reserved(queue.name)) return skip("queue", {vhost, queue.name}, kReservedName);
    queue.durable = object.flag("durable", true);
    queue.auto_delete = object.flag("auto_delete", false);
    queue.arguments = object.table("arguments");
    broker::convert_string_arguments(queue.arguments);
    const ObjectKey key{vhost, queue.name};
    if (const broker::QueueDefinition* existing = find_queue(key)) return compare(*existing, std::move(queue), key);
    if (!queues_.insert(key).second) return skip("queue", key, kRepeated);
    count(false);
    if (object.flag("has_default_type", false)) queue.group.edit().has_default_type = true;
    queue.type = broker::session::wanted_type(queue, default_type_in(vhost));
    fail_if(object, broker::check_queue_definition(queue, vhost));
    read_controls(object, queue, vhost);
    if (object.has("partitions")) {
      const amqp::Value count(object.number("partitions", 0));
      queue.partitioning.edit().count = broker::partition_count(&count);
      if (queue.partitioning->count == 0) object.fail("the number of partitions must be from 1 to 256");
    }
    if (object.has("partitions") || queue.arguments.find(broker::kPartitionsArgument) != nullptr)
      fail_if(object, broker::check_partitionable(queue, vhost, broker::rules_for_declared(queue, kFeatureLevel)));
    const std::size_t partitions = queue.partitioning->count != 0
                                       ? queue.partitioning->count
                                       : broker::partition_count(queue.arguments.find(broker::kPartitionsArgument));
    reserve_queue(object, vhost, std::max<std::size_t>(partitions, 1));
    add(ImportStage::queues, broker::DeclareQueue{std::move(queue)}, std::move(vhost));
  }

  // Skips bindings of missing queues and exchanges: rabbitmqctl exports the bindings of exclusive queues and
  // internal exchanges, but not the objects.
  void read_binding(ObjectReader& object) {
    std::string vhost = read_vhost_of(object);
    broker::Bind bind;
    bind.source = object.text("source");
    bind.destination = object.text("destination");
    bind.routing_key = object.text("routing_key", {});
    bind.arguments = object.table("arguments");
    const std::string kind = object.text("destination_type", "queue");
    if (kind != "queue" && kind != "exchange") object.fail("'destination_type' must be queue or exchange");
    bind.kind = kind == "exchange" ? broker::DestinationKind::exchange : broker::DestinationKind::queue;
    if (bind.routing_key.size() > warren::limits::kShortStringBytesMax)
      object.fail("'routing_key' must be at most 255 bytes long");
    const ObjectKey destination{vhost, bind.destination};
    const bool has_destination = bind.kind == broker::DestinationKind::exchange
                                     ? type_of_exchange(destination) != nullptr
                                     : queues_.contains(destination) || find_queue(destination) != nullptr;
    // Every queue is bound to the default exchange.
    if (bind.source.empty()) return;
    const broker::ExchangeTypeInfo* type = type_of_exchange({vhost, bind.source});
    if (type == nullptr || !has_destination)
      return skip(
          fmt::format("the binding from exchange '{}' to {}", bind.source, kind), destination,
          fmt::format("its {} does not exist and is not in the file", type == nullptr ? "source" : "destination"));
    bind.vhost = id_of(vhost);
    count(catalog_.find_binding(bind) != nullptr);
    if (const auto error = type->check_binding(bind.routing_key, bind.arguments, bind.kind)) object.fail(*error);
    add(ImportStage::bindings, std::move(bind), std::move(vhost));
  }

  void read_registry(ObjectReader& object) { registry_.read(object, read_vhost_of(object)); }

  const broker::Catalog& catalog_;
  const std::uint32_t salt_;
  const std::string only_;  // as in ImportContext
  const std::string user_;  // likewise
  const bool is_balanced_;  // likewise
  const AdminRules& rules_;
  const ImportContext::InvalidHandler on_invalid_;
  std::string json_;  // until it is parsed
  RegistryImport registry_;
  LineIndex lines_;
  JsonMap file_;
  std::size_t list_ = 0;        // being read
  std::size_t next_ = 0;        // in that list
  broker::Catalog new_vhosts_;  // has the predeclared exchanges of the vhosts that the import creates
  // In the file.
  std::set<std::string> users_;
  std::map<std::string, broker::QueueType> vhosts_;  // with their default types
  std::map<ObjectKey, const broker::ExchangeTypeInfo*> exchanges_;
  std::set<ObjectKey> queues_;
  std::set<std::string> limited_vhosts_;
  std::map<std::string, std::size_t> added_queues_;  // by existing vhost that has a queue limit
  ImportReport report_;
  std::array<std::deque<ImportCommand>, kImportStages> commands_;  // by stage
  std::string error_;
};

ImportReader::ImportReader(std::string json, const ImportContext& context)
    : reader_(std::make_unique<Reader>(std::move(json), context)) {}
ImportReader::~ImportReader() = default;
void ImportReader::parse() { reader_->parse(); }
bool ImportReader::step() { return reader_->step(); }
std::deque<registry::Call> ImportReader::take_registry_calls() { return reader_->take_registry_calls(); }
ImportReport ImportReader::take_report() { return reader_->take_report(); }
Result<std::vector<ImportCommand>, std::string> ImportReader::take_result() {
  return std::exchange(reader_, nullptr)->take_result();
}

Result<std::vector<ImportCommand>, std::string> read_definitions(std::string_view json, const ImportContext& context) {
  ImportReader reader(std::string(json), context);
  reader.parse();
  while (reader.step()) {}
  return reader.take_result();
}

}  // namespace warren::manage
