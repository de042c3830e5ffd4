// Registry of record type numbers on disk and between nodes. A number is never changed or reused.
#pragma once

#include <cstdint>

namespace warren {

// Types of stored definitions: the first byte of a key in the store. A definition may refer to one with a higher tag,
// which is read after it.
enum class DefinitionTag : std::uint8_t {
  vhost = 1,
  user = 2,
  permission = 3,
  exchange = 4,
  queue = 5,
  binding = 6,
  counters = 7,
  node = 8,
  cluster_name = 9,
  topic_permission = 10,
  policy = 12,
  parameter = 13,
  rebalance = 14,
};

// Types of catalog commands: the first byte of a command, on disk and between nodes.
enum class CommandTag : std::uint8_t {
  none = 0,
  add_vhost = 1,
  delete_vhost = 2,
  put_user = 3,
  delete_user = 4,
  set_permission = 5,
  declare_exchange = 6,
  delete_exchange = 7,
  declare_queue = 8,
  delete_queue = 9,
  delete_exclusive_queues = 10,
  bind = 11,
  unbind = 12,
  clear_permission = 13,
  set_user_tags = 14,
  set_password = 15,
  add_node = 16,
  node_up = 17,
  node_down = 18,
  remove_node = 19,
  set_draining = 20,
  set_cluster_name = 21,
  set_topic_permission = 22,
  clear_topic_permission = 23,
  set_vhost_limits = 24,
  set_policy = 26,
  clear_policy = 27,
  set_in_sync = 28,
  transfer_owner = 29,
  sync_mirrors = 30,
  set_vhost_metadata = 31,
  set_user_limits = 32,
  set_parameter = 33,
  clear_parameter = 34,
  reassign_mirrors = 40,
  set_partitions = 41,
  move_slots = 42,
  end_hand_over = 43,
  set_member = 45,
  convert_queue = 46,
  set_progress = 47,
  delete_owned_queue = 48,
  change_members = 49,
  set_node_health = 50,
  move_queue = 51,
  start_rebalance = 52,
  end_rebalance = 53,
  set_decommissioning = 54,
  end_login = 55,
  veto_deletion = 56,
  set_retained = 57,
  update_queue = 58,
  set_paused = 59,
};

// Types of Raft state in the catalog's store: the first byte of a key. All values are higher than any DefinitionTag.
enum class RaftStateTag : std::uint8_t {
  hard_state = 64,
  applied = 65,
  entry = 66,
  generation = 67,
  definitions_seq = 68,  // number of the last definition write that the store contains
  divergent_queue = 69,  // a queue with messages of a discarded generation (shard/divergent/divergent_queue)
  registry = 70,         // a record of the registry (registry/store/record_writer)
  baseline = 71,         // the definitions before this node continued alone (manage/definitions/discarded)
};

// Types of the registry's records: the first byte of a value in the store, and of a record in a snapshot.
enum class RegistryRecordTag : std::uint8_t {
  counters = 1,
  registration = 2,
  instance_override = 3,
  service_settings = 4,
  value = 5,
  history_entry = 6,
};

// Types of the registry's commands: the first byte of an encoded command.
enum class RegistryCommandTag : std::uint8_t {
  register_instances = 1,
  deregister = 2,
  set_health = 3,
  end_connection = 4,
  set_override = 5,
  forget_override = 6,
  set_service = 7,
  delete_service = 8,
  set_value = 9,
  remove_value = 10,
};

// Types of control messages between controllers: the first byte of an encoded message.
enum class ControlTag : std::uint8_t {
  none = 0,
  raft_messages = 1,
  heartbeat = 2,
  forward_proposals = 3,
  forward_results = 4,
  membership_request = 5,
  generation_notice = 6,
  applied_notice = 7,
  node_list = 8,
  sign_of_life = 11,
  registry_beats = 12,
};

// Types of RPC requests and responses between nodes: the first byte of an encoded message.
enum class RpcTag : std::uint8_t {
  none = 0,
  join_request = 3,
  join_response = 4,
  leave_request = 5,
  leave_response = 6,
  query_request = 7,
  query_response = 8,
  member_list = 9,
  formation_request = 64,
  formation_response = 65,
  rejoin_request = 66,
  rejoin_response = 67,
  backup_request = 80,
  backup_response = 81,
};

// Types of Raft messages: the first byte of an encoded message.
enum class RaftMessageTag : std::uint8_t {
  none = 0,
  vote_request = 1,
  vote_response = 2,
  append_entries = 3,
  append_response = 4,
  install_snapshot = 5,
  snapshot_response = 6,
  timeout_now = 7,
  committed_entries = 8,
};

}  // namespace warren
