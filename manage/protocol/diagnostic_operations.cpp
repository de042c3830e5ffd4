// Operations that show or change how a node's process works.
#include "manage/protocol/operation_lists.hpp"

namespace warren::manage {
namespace {

std::vector<Operation> log_operations() {
  return {
      {.name = "log_location",
       .meaning = "Shows where the node writes its log",
       .options = {{.name = "all", .letter = 'a', .meaning = "accepted for old scripts; all places are shown"}},
       .app = AppState::any,
       .shape = ResultShape::text,
       .banner = "Asking node {node} for its log location ...",
       .by_tool = true},
      {.name = "log_tail",
       .meaning = "Shows the last lines of the node's log file",
       .options = {{.name = "number", .letter = 'N', .value = "lines", .meaning = "how many lines (50)"},
                   {.name = "offset", .value = "bytes", .meaning = "only what is behind this position of the file"}},
       .app = AppState::any,
       .shape = ResultShape::report,
       .banner = "Last lines of the log of node {node}:"},
      {.name = "log_tail_stream",
       .meaning = "Shows new lines of the node's log file until it is interrupted",
       .options = {{.name = "duration", .letter = 'd', .value = "seconds", .meaning = "end after this time"}},
       .app = AppState::any,
       .banner = "Streaming the log of node {node} ...",
       .by_tool = true},
      {.name = "rotate_logs",
       .meaning = "Opens the log file again, after another program has renamed it",
       .app = AppState::any,
       .banner = "Rotating logs for node {node} ..."},
      {.name = "set_log_level",
       .meaning = "Sets the least severe level that is logged, or CATEGORY=LEVEL for one category, until the process "
                  "ends",
       .arguments = {{"level"}},
       .app = AppState::any,
       .banner = "Setting log level to \"{level}\" on node {node} ..."},
  };
}

std::vector<Operation> process_operations() {
  return {
      {.name = "environment",
       .meaning = "Lists the settings of the node, with their names in the configuration file",
       .app = AppState::any,
       .shape = ResultShape::rows,
       .banner = "Application environment of node {node} ...",
       .columns = {.all = {"name", "value"}}},
      {.name = "os_env",
       .meaning = "Lists the environment variables of the node's process that configure it",
       .app = AppState::any,
       .shape = ResultShape::rows,
       .banner = "Listing environment variables of node {node} ...",
       .columns = {.all = {"name", "value"}}},
      {.name = "command_line_arguments",
       .meaning = "Shows the command line of the node's process",
       .app = AppState::any,
       .shape = ResultShape::text,
       .banner = "Command line arguments of node {node} ..."},
      {.name = "memory_breakdown",
       .meaning = "Shows for what the node uses memory",
       .options = {{.name = "unit", .value = "unit", .meaning = "bytes, kb, mb, gb or tb (gb)"}},
       .required_tag = RequiredTag::monitoring,
       .app = AppState::any,
       .shape = ResultShape::text,
       .banner = "Reporting memory breakdown on node {node}...",
       .by_tool = true},
      {.name = "force_gc",
       .meaning = "Returns unused memory of the node to the system",
       .app = AppState::any,
       .banner = "Returning unused memory of node {node} ..."},
      {.name = "suspend_listeners",
       .meaning = "Rejects new AMQP connections until resume_listeners; existing ones stay open",
       .banner = "Will suspend client connection listeners on node {node}. The node will no longer accept clients!"},
      {.name = "resume_listeners",
       .meaning = "Accepts new AMQP connections again",
       .banner = "Will resume client connection listeners on node {node}. The node will accept clients again"},
  };
}

std::vector<Operation> report_operations() {
  return {
      {.name = "list_node_auth_attempt_stats",
       .meaning = "Shows how many logins of AMQP clients the node has accepted and rejected",
       .required_tag = RequiredTag::monitoring,
       .shape = ResultShape::rows,
       .banner = "Fetching authentication attempt statistics of node {node} ...",
       .columns = {.all = {"protocol", "auth_attempts", "auth_attempts_failed", "auth_attempts_succeeded"}}},
      {.name = "server_version",
       .meaning = "Shows the RabbitMQ release whose behaviour the node has",
       .required_tag = RequiredTag::none,
       .app = AppState::any,
       .shape = ResultShape::text,
       .banner = "Asking node {node} for its RabbitMQ version...",
       .by_tool = true},
      {.name = "is_booting",
       .meaning = "Reports whether the broker is starting",
       .required_tag = RequiredTag::none,
       .app = AppState::any,
       .shape = ResultShape::text,
       .banner = "Asking node {node} for its boot status ...",
       .by_tool = true},
      {.name = "report",
       .meaning = "Shows all about the node and its cluster, for a problem report",
       .app = AppState::any,
       .banner = "Reporting server status of node {node} ...",
       .by_tool = true},
  };
}

std::vector<Operation> tls_operations() {
  return {
      {.name = "cipher_suites",
       .meaning = "Lists the cipher suites that the node supports for TLS, with their names in OpenSSL",
       .options = {{.name = "format", .value = "format", .meaning = "openssl, the only one"},
                   {.name = "all", .meaning = "accepted for old scripts"}},
       .app = AppState::any,
       .shape = ResultShape::text,
       .banner = "Listing available cipher suites of node {node} ..."},
      {.name = "list_ciphers",
       .meaning = "Lists the cipher suites, as cipher_suites does",
       .app = AppState::any,
       .shape = ResultShape::text,
       .banner = "Listing supported ciphers ..."},
      {.name = "tls_versions",
       .meaning = "Lists the versions of TLS that the node supports",
       .app = AppState::any,
       .shape = ResultShape::text,
       .banner = "Listing all TLS versions supported by node {node} ..."},
  };
}

std::vector<Operation> feature_operations() {
  return {
      {.name = "list_feature_flags",
       .meaning = "Lists the feature flags of RabbitMQ whose features Warren has",
       .arguments = {{"columns", Presence::rest}},
       .required_tag = RequiredTag::management,
       .shape = ResultShape::rows,
       .banner = "Listing feature flags ...",
       .columns = {.all = {"name", "state", "stability", "provided_by", "desc", "doc_url"},
                   .shown = {"name", "state"}}},
      {.name = "enable_feature_flag",
       .meaning = "Succeeds for the feature flags of list_feature_flags and for 'all': they are always enabled",
       .arguments = {{"name"}},
       .options = {{.name = "opt_in", .meaning = "accepted for old scripts"},
                   {.name = "experimental", .meaning = "accepted for old scripts"}},
       .banner = "Enabling feature flag \"{name}\" ..."},
      {.name = "list_deprecated_features",
       .meaning = "Lists the features that later releases of RabbitMQ remove; Warren keeps them",
       .arguments = {{"columns", Presence::rest}},
       .options = {{.name = "used", .meaning = "only those that this cluster uses"}},
       .required_tag = RequiredTag::management,
       .shape = ResultShape::rows,
       .banner = "Listing deprecated features ...",
       .columns = {.all = {"name", "deprecation_phase", "state", "provided_by", "desc", "doc_url"},
                   .shown = {"name", "deprecation_phase", "state"}}},
  };
}

std::vector<Operation> upgrade_operations() {
  return {
      {.name = "await_online_quorum_plus_one",
       .meaning = "Waits until the cluster would have a majority without the node",
       .required_tag = RequiredTag::monitoring,
       .banner = "Will wait for a quorum + 1 of nodes to be online, timeout: {timeout_s} seconds...",
       .timeout_s = 120,
       .by_tool = true},
      {.name = "post_upgrade",
       .meaning = "Distributes the owners of mirrored queues over the nodes, as the last step of an upgrade",
       .shape = ResultShape::tables,
       .banner = "Executing post upgrade checks..."},
  };
}

// They need no node.
std::vector<Operation> tool_operations() {
  return {
      {.name = "erlang_version",
       .meaning = "Says that there is none",
       .app = AppState::any,
       .shape = ResultShape::text,
       .by_tool = true},
      {.name = "hash_password",
       .meaning = "Shows the hash of a password, for a definitions file or add_user --pre-hashed-password",
       .arguments = {{"password"}},
       .options = {{.name = "hashing_algorithm", .value = "algorithm", .meaning = "sha256, the only one"}},
       .app = AppState::any,
       .shape = ResultShape::text,
       .banner = "Will hash password ...",
       .by_tool = true},
      {.name = "list_hashes",
       .meaning = "Lists the algorithms of password hashes that definitions may have",
       .app = AppState::any,
       .shape = ResultShape::text,
       .banner = "Listing supported hash algorithms ...",
       .by_tool = true},
      {.name = "resolve_hostname",
       .meaning = "Shows the addresses of a host, as this machine resolves its name",
       .arguments = {{"hostname"}},
       .options = {{.name = "address_family", .letter = 'a', .value = "family", .meaning = "ipv4 or ipv6 (both)"}},
       .app = AppState::any,
       .shape = ResultShape::text,
       .banner = "Resolving hostname {hostname} ...",
       .by_tool = true},
      {.name = "autocomplete",
       .meaning = "Lists the commands that begin with a prefix",
       .arguments = {{"prefix", Presence::optional}},
       .app = AppState::any,
       .shape = ResultShape::text,
       .by_tool = true},
      {.name = "completion",
       .meaning = "Prints a script that completes commands, options and names in a shell; shell: bash",
       .arguments = {{"shell"}},
       .app = AppState::any,
       .shape = ResultShape::text,
       .by_tool = true},
  };
}

}  // namespace

std::vector<Operation> diagnostic_operations() {
  return join({log_operations(), process_operations(), report_operations(), tls_operations(), feature_operations(),
               upgrade_operations(), tool_operations()});
}

}  // namespace warren::manage
