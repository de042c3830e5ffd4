#include "broker/catalog/codec/command_codec.hpp"

#include <algorithm>
#include <concepts>
#include <type_traits>
#include <utility>

#include "base/limits.hpp"
#include "base/record_tags.hpp"
#include "base/regex.hpp"
#include "broker/catalog/codec/bounded_fields.hpp"
#include "broker/catalog/codec/retained_fields.hpp"

namespace warren::broker {
namespace {

using limits::kUserNameBytesMax;

// ---- fields of each command; their numbers are on disk ----

template <class Self, class Kind>
concept IsCommand = std::same_as<std::remove_const_t<Self>, Kind>;

template <class Self>
concept OfName = IsCommand<Self, AddVhost> || IsCommand<Self, DeleteVhost> || IsCommand<Self, SetClusterName>;
void fields(OfName auto& command, auto& visit) { visit.name(1, command.name); }

void fields(IsCommand<PutUser> auto& command, auto& visit) {
  visit.name(1, command.user.name, kUserNameBytesMax);
  visit.text(2, command.user.password_hash);
  visit.tags(3, command.user.tags, limits::kUserTagsMax);
  visit.flag(4, command.must_be_new);
}

void fields(IsCommand<DeleteUser> auto& command, auto& visit) { visit.name(1, command.name, kUserNameBytesMax); }

void fields(IsCommand<SetPassword> auto& command, auto& visit) {
  visit.name(1, command.user, kUserNameBytesMax);
  visit.text(2, command.password_hash);
}

void fields(IsCommand<SetUserTags> auto& command, auto& visit) {
  visit.name(1, command.user, kUserNameBytesMax);
  visit.tags(2, command.tags, limits::kUserTagsMax);
}

void fields(IsCommand<SetPermission> auto& command, auto& visit) {
  visit.name(1, command.vhost);
  visit.name(2, command.user, kUserNameBytesMax);
  visit.text(3, command.configure);
  visit.text(4, command.write);
  visit.text(5, command.read);
}

void fields(IsCommand<ClearPermission> auto& command, auto& visit) {
  visit.name(1, command.vhost);
  visit.name(2, command.user, kUserNameBytesMax);
}

void fields(IsCommand<SetTopicPermission> auto& command, auto& visit) {
  visit.name(1, command.vhost);
  visit.name(2, command.user, kUserNameBytesMax);
  visit.name(3, command.exchange);
  visit.text(4, command.write);
  visit.text(5, command.read);
}

void fields(IsCommand<ClearTopicPermission> auto& command, auto& visit) {
  visit.name(1, command.vhost);
  visit.name(2, command.user, kUserNameBytesMax);
  visit.name(3, command.exchange);
}

void fields(IsCommand<SetVhostLimits> auto& command, auto& visit) {
  visit.name(1, command.vhost);
  visit.limit(2, command.limits.connections);
  visit.limit(3, command.limits.queues);
}

void fields(IsCommand<SetVhostMetadata> auto& command, auto& visit) {
  visit.name(1, command.vhost);
  visit.name(2, command.metadata.description, limits::kDescriptionBytesMax);
  visit.tags(3, command.metadata.tags, limits::kVhostTagsMax);
  visit.name(4, command.metadata.default_queue_type);
  visit.flag(5, command.metadata.tracing);
  visit.flag(6, command.metadata.is_protected);
}

void fields(IsCommand<SetUserLimits> auto& command, auto& visit) {
  visit.name(1, command.user, kUserNameBytesMax);
  visit.limit(2, command.limits.connections);
  visit.limit(3, command.limits.channels);
}

void fields(IsCommand<EndLogin> auto& command, auto& visit) {
  visit.name(1, command.user, kUserNameBytesMax);
  visit.number(2, command.end_s);
}

void fields(IsCommand<SetParameter> auto& command, auto& visit) {
  visit.name(1, command.vhost);
  visit.name(2, command.component, limits::kComponentBytesMax);
  visit.name(3, command.name, limits::kParameterNameBytesMax);
  visit.name(4, command.value, limits::kParameterBytesMax);
  visit.number(5, command.id);
  visit.name(6, command.author, kUserNameBytesMax);
}

void fields(IsCommand<SetProgress> auto& command, auto& visit) {
  visit.name(1, command.vhost);
  visit.name(2, command.component, limits::kComponentBytesMax);
  visit.name(3, command.name, limits::kParameterNameBytesMax);
  visit.number(4, command.id);
  visit.records(5, command.marks, limits::kProgressMarksMax);
  visit.flag(6, command.is_finished);
}

void fields(IsCommand<ClearParameter> auto& command, auto& visit) {
  visit.name(1, command.vhost);
  visit.name(2, command.component, limits::kComponentBytesMax);
  visit.name(3, command.name, limits::kParameterNameBytesMax);
}

void fields(IsCommand<DeclareExchange> auto& command, auto& visit) { visit.definition(1, command.exchange); }

void fields(IsCommand<DeleteExchange> auto& command, auto& visit) {
  visit.number(1, command.vhost.value);
  visit.name(2, command.name);
  visit.flag(3, command.if_unused);
}

void fields(IsCommand<DeclareQueue> auto& command, auto& visit) { visit.definition(1, command.queue); }

void fields(IsCommand<DeleteQueue> auto& command, auto& visit) {
  visit.number(1, command.queue.value);
  visit.number(2, command.agreed_under);
}

void fields(IsCommand<DeleteOwnedQueue> auto& command, auto& visit) {
  visit.number(1, command.queue.id.value);
  visit.number(2, command.queue.epoch.value);
  visit.number(3, command.incarnation);
  visit.choice(4, command.cause, DeletionCause::expiry);
  visit.flag(5, command.has_condition);
}

void fields(IsCommand<DeleteExclusiveQueues> auto& command, auto& visit) {
  visit.number(1, command.owner.id.value);
  visit.number(2, command.owner.node.value);
  visit.number(3, command.owner.shard);
}

void fields(IsCommand<Bind> auto& command, auto& visit) {
  visit.number(1, command.vhost.value);
  visit.name(2, command.source);
  visit.choice(3, command.kind, DestinationKind::exchange);
  visit.name(4, command.destination);
  visit.name(5, command.routing_key);
  visit.table(6, command.arguments);
}

void fields(IsCommand<Unbind> auto& command, auto& visit) { fields(command.binding, visit); }

void fields(IsCommand<AddNode> auto& command, auto& visit) {
  visit.name(1, command.name);
  visit.choice(2, command.kind, NodeKind::witness);
  visit.name(3, command.host);
  visit.number(4, command.cluster_port);
  visit.number(5, command.replaces);
  visit.level(6, command.feature_level);
}

void fields(IsCommand<NodeUp> auto& command, auto& visit) {
  visit.number(1, command.node.value);
  visit.number(2, command.incarnation);
  visit.name(3, command.host);
  visit.number(4, command.cluster_port);
  visit.number(5, command.last_epoch.value);
  visit.level(6, command.feature_level);
  visit.name(7, command.zone);
}

void fields(IsCommand<NodeDown> auto& command, auto& visit) {
  visit.number(1, command.node.value);
  visit.number(2, command.incarnation);
  visit.flag(3, command.orderly);
  visit.flag(4, command.may_return);
}

void fields(IsCommand<RemoveNode> auto& command, auto& visit) {
  visit.number(1, command.node.value);
  visit.number(2, command.incarnation);
  visit.flag(3, command.if_decommissioned);
}

void fields(IsCommand<SetDraining> auto& command, auto& visit) {
  visit.number(1, command.node.value);
  visit.flag(2, command.draining);
  visit.number(3, command.incarnation);
  visit.flag(4, command.if_decommissioned);
}

void fields(IsCommand<SetDecommissioning> auto& command, auto& visit) {
  visit.number(1, command.node.value);
  visit.flag(2, command.on);
}

void fields(IsCommand<SetPolicy> auto& command, auto& visit) {
  visit.name(1, command.vhost);
  visit.choice(2, command.policy.kind, PolicyKind::operators);
  visit.name(3, command.policy.name, limits::kPolicyNameBytesMax);
  visit.definition(4, command.policy);
}

void fields(IsCommand<ClearPolicy> auto& command, auto& visit) {
  visit.name(1, command.vhost);
  visit.choice(2, command.kind, PolicyKind::operators);
  visit.name(3, command.name, limits::kPolicyNameBytesMax);
}

void fields(IsCommand<SetInSync> auto& command, auto& visit) {
  visit.number(1, command.queue.value);
  visit.number(2, command.epoch.value);
  visit.number(3, command.node.value);
  visit.flag(4, command.in_sync);
  visit.number(5, command.mirrors_version);
}

void fields(IsCommand<ChangeMembers> auto& command, auto& visit) {
  visit.number(1, command.queue.id.value);
  visit.number(2, command.queue.epoch.value);
  visit.number(3, command.mirrors_version);
  visit.choice(4, command.kind, ChangeMembers::Kind::remove_seats);
  visit.number(5, command.node.value);
}

void fields(IsCommand<SetRetained> auto& command, auto& visit) {
  visit.number(1, command.queue.id.value);
  visit.number(2, command.queue.epoch.value);
  visit.number(3, command.mirrors_version);
  retained_fields(4, command.replicas, visit);
}

void fields(IsCommand<SetNodeHealth> auto& command, auto& visit) {
  visit.number(1, command.node.value);
  visit.number(2, command.incarnation);
  visit.choice(3, command.health, NodeHealth::failed_disk);
}

void fields(IsCommand<SyncMirrors> auto& command, auto& visit) {
  visit.number(1, command.queue.value);
  visit.flag(2, command.on);
}

void fields(IsCommand<ReassignMirrors> auto& command, auto& visit) {
  visit.number(1, command.vhost.value);
  visit.number(2, command.from.value);
  visit.number(3, command.through.value);
  visit.flag(4, command.is_vhost_full);
}

void fields(IsCommand<TransferOwner> auto& command, auto& visit) {
  visit.number(1, command.queue.value);
  visit.number(2, command.epoch.value);
  visit.number(3, command.to.value);
  visit.flag(4, command.is_conceded);
}

void fields(IsCommand<SetPartitions> auto& command, auto& visit) {
  visit.number(1, command.queue.value);
  visit.number(2, command.count);
}

void fields(IsCommand<MoveSlots> auto& command, auto& visit) {
  visit.number(1, command.queue.value);
  visit.number(2, command.first);
  visit.number(3, command.last);
  visit.number(4, command.to);
}

void fields(IsCommand<EndHandOver> auto& command, auto& visit) {
  visit.number(1, command.source.id.value);
  visit.number(2, command.source.epoch.value);
  visit.number(3, command.incarnation);
  visit.number(4, command.hand_over);
  visit.numbers(5, command.busy, EndHandOver::kBusyMax);
}

void fields(IsCommand<VetoDeletion> auto& command, auto& visit) {
  visit.number(1, command.partition.id.value);
  visit.number(2, command.partition.epoch.value);
}

void fields(IsCommand<MoveQueue> auto& command, auto& visit) {
  visit.number(1, command.queue.value);
  visit.number(2, command.move.to.value);
  visit.number(3, command.move.from.value);
  visit.flag(4, command.move.takes_over);
  visit.version(5, command.planned_for);
}

void fields(IsCommand<StartRebalance> auto& command, auto& visit) {
  visit.definition(1, command.scope);
  visit.numbers(2, command.large_queues, RebalanceDefinition::kLargeQueuesMax);
}

void fields(IsCommand<EndRebalance> auto& command, auto& visit) { visit.number(1, command.finished.value); }

void fields(IsCommand<SetMember> auto& command, auto& visit) {
  visit.number(1, command.queue.value);
  visit.number(2, command.node.value);
  visit.flag(3, command.is_member);
  visit.flag(4, command.joins_again);
}

void fields(IsCommand<ConvertQueue> auto& command, auto& visit) {
  visit.number(1, command.queue.value);
  visit.choice(2, command.type, QueueType::delayed);
}

void fields(IsCommand<UpdateQueue> auto& command, auto& visit) {
  visit.number(1, command.queue.value);
  visit.table(2, command.changes);
}

void fields(IsCommand<SetPaused> auto& command, auto& visit) {
  visit.number(1, command.queue.value);
  visit.number(2, command.since_s);
}

// ---- validation that does not need the catalog ----

bool is_name(const std::string& text) { return text.size() <= limits::kShortStringBytesMax; }

bool is_valid(const auto&) { return true; }
bool is_valid(const DeclareExchange& command) {
  return is_name(command.exchange.name) && is_name(command.exchange.type);
}
bool is_valid(const DeclareQueue& command) { return is_name(command.queue.name); }
bool is_valid(const SetPolicy& command) { return !command.policy.name.empty(); }
bool is_valid(const AddNode& command) { return command.kind != NodeKind::none && !command.name.empty(); }
bool is_valid(const NodeUp& command) { return command.node && command.incarnation != 0; }
bool is_valid(const StartRebalance& command) {
  return std::max(command.scope.vhost_pattern.size(), command.scope.queue_pattern.size()) <= Regex::kPatternBytesMax;
}
// An empty owner would match every queue that is not exclusive.
bool is_valid(const DeleteExclusiveQueues& command) { return static_cast<bool>(command.owner.id); }

// ---- tags; a missing one is a compile error ----

constexpr CommandTag tag_of(const AddVhost&) { return CommandTag::add_vhost; }
constexpr CommandTag tag_of(const DeleteVhost&) { return CommandTag::delete_vhost; }
constexpr CommandTag tag_of(const PutUser&) { return CommandTag::put_user; }
constexpr CommandTag tag_of(const DeleteUser&) { return CommandTag::delete_user; }
constexpr CommandTag tag_of(const SetPermission&) { return CommandTag::set_permission; }
constexpr CommandTag tag_of(const DeclareExchange&) { return CommandTag::declare_exchange; }
constexpr CommandTag tag_of(const DeleteExchange&) { return CommandTag::delete_exchange; }
constexpr CommandTag tag_of(const DeclareQueue&) { return CommandTag::declare_queue; }
constexpr CommandTag tag_of(const DeleteQueue&) { return CommandTag::delete_queue; }
constexpr CommandTag tag_of(const DeleteOwnedQueue&) { return CommandTag::delete_owned_queue; }
constexpr CommandTag tag_of(const DeleteExclusiveQueues&) { return CommandTag::delete_exclusive_queues; }
constexpr CommandTag tag_of(const Bind&) { return CommandTag::bind; }
constexpr CommandTag tag_of(const Unbind&) { return CommandTag::unbind; }
constexpr CommandTag tag_of(const ClearPermission&) { return CommandTag::clear_permission; }
constexpr CommandTag tag_of(const SetUserTags&) { return CommandTag::set_user_tags; }
constexpr CommandTag tag_of(const SetPassword&) { return CommandTag::set_password; }
constexpr CommandTag tag_of(const AddNode&) { return CommandTag::add_node; }
constexpr CommandTag tag_of(const NodeUp&) { return CommandTag::node_up; }
constexpr CommandTag tag_of(const NodeDown&) { return CommandTag::node_down; }
constexpr CommandTag tag_of(const RemoveNode&) { return CommandTag::remove_node; }
constexpr CommandTag tag_of(const SetDraining&) { return CommandTag::set_draining; }
constexpr CommandTag tag_of(const SetClusterName&) { return CommandTag::set_cluster_name; }
constexpr CommandTag tag_of(const SetTopicPermission&) { return CommandTag::set_topic_permission; }
constexpr CommandTag tag_of(const ClearTopicPermission&) { return CommandTag::clear_topic_permission; }
constexpr CommandTag tag_of(const SetVhostLimits&) { return CommandTag::set_vhost_limits; }
constexpr CommandTag tag_of(const SetPolicy&) { return CommandTag::set_policy; }
constexpr CommandTag tag_of(const ClearPolicy&) { return CommandTag::clear_policy; }
constexpr CommandTag tag_of(const ChangeMembers&) { return CommandTag::change_members; }
constexpr CommandTag tag_of(const SetNodeHealth&) { return CommandTag::set_node_health; }
constexpr CommandTag tag_of(const SetInSync&) { return CommandTag::set_in_sync; }
constexpr CommandTag tag_of(const TransferOwner&) { return CommandTag::transfer_owner; }
constexpr CommandTag tag_of(const ReassignMirrors&) { return CommandTag::reassign_mirrors; }
constexpr CommandTag tag_of(const SyncMirrors&) { return CommandTag::sync_mirrors; }
constexpr CommandTag tag_of(const SetVhostMetadata&) { return CommandTag::set_vhost_metadata; }
constexpr CommandTag tag_of(const SetUserLimits&) { return CommandTag::set_user_limits; }
constexpr CommandTag tag_of(const SetParameter&) { return CommandTag::set_parameter; }
constexpr CommandTag tag_of(const ClearParameter&) { return CommandTag::clear_parameter; }
constexpr CommandTag tag_of(const SetPartitions&) { return CommandTag::set_partitions; }
constexpr CommandTag tag_of(const MoveSlots&) { return CommandTag::move_slots; }
constexpr CommandTag tag_of(const EndHandOver&) { return CommandTag::end_hand_over; }
constexpr CommandTag tag_of(const SetRetained&) { return CommandTag::set_retained; }
constexpr CommandTag tag_of(const VetoDeletion&) { return CommandTag::veto_deletion; }
constexpr CommandTag tag_of(const MoveQueue&) { return CommandTag::move_queue; }
constexpr CommandTag tag_of(const StartRebalance&) { return CommandTag::start_rebalance; }
constexpr CommandTag tag_of(const EndRebalance&) { return CommandTag::end_rebalance; }
constexpr CommandTag tag_of(const SetDecommissioning&) { return CommandTag::set_decommissioning; }
constexpr CommandTag tag_of(const EndLogin&) { return CommandTag::end_login; }
constexpr CommandTag tag_of(const SetMember&) { return CommandTag::set_member; }
constexpr CommandTag tag_of(const ConvertQueue&) { return CommandTag::convert_queue; }
constexpr CommandTag tag_of(const UpdateQueue&) { return CommandTag::update_queue; }
constexpr CommandTag tag_of(const SetPaused&) { return CommandTag::set_paused; }
constexpr CommandTag tag_of(const SetProgress&) { return CommandTag::set_progress; }

template <class Kind>
bool read(std::string_view record, Command& command) {
  Kind known;
  BoundedReader reader(record);
  fields(known, reader);
  if (!reader.finish() || !is_valid(known)) return false;
  command = std::move(known);
  return true;
}

// Tries the alternatives in turn. Returns false for an unknown tag.
template <std::size_t kAlternative = 0>
bool read(CommandTag tag, std::string_view record, Command& command) {
  if constexpr (kAlternative == std::variant_size_v<CommandVariant>) {
    return false;
  } else {
    using Kind = std::variant_alternative_t<kAlternative, CommandVariant>;
    if (tag == tag_of(Kind())) return read<Kind>(record, command);
    return read<kAlternative + 1>(tag, record, command);
  }
}

// Appends the command to `bytes`, and returns BoundedWriter::exceeded_limit().
std::string write_command(const Command& command, std::string& bytes) {
  return std::visit(
      [&](const auto& known) {
        bytes.push_back(static_cast<char>(tag_of(known)));
        BoundedWriter writer(bytes);
        fields(known, writer);
        return writer.exceeded_limit();
      },
      command);
}

}  // namespace

std::string encode(const Command& command) {
  std::string bytes;
  write_command(command, bytes);
  return bytes;
}

std::optional<std::string> check_decodable(const Command& command) {
  std::string bytes;
  if (std::string exceeded_limit = write_command(command, bytes); !exceeded_limit.empty()) return exceeded_limit;
  Command decoded;
  if (!decode(bytes, decoded)) return "a field is missing or too long";
  return std::nullopt;
}

bool decode(std::string_view bytes, Command& command) {
  if (bytes.empty()) return false;
  return read(static_cast<CommandTag>(static_cast<unsigned char>(bytes.front())), bytes.substr(1), command);
}

}  // namespace warren::broker
