#include "server/settings/options.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <iterator>
#include <optional>

#include "cluster/peer_protocol.hpp"
#include "server/settings/settings.hpp"
#include "server/settings/values.hpp"

namespace warren::server {
namespace {

// Replaces the listeners without TLS of the configuration.
bool parse_amqp_port(std::string_view text, Settings& settings) {
  ListenerSettings listener{.address = settings.listen_address};
  if (!parse_listener(text, listener)) return false;
  std::erase_if(settings.amqp.listeners, [](const ListenerSettings& one) { return !one.tls; });
  settings.listen_address = listener.address;
  settings.amqp_port = listener.port;
  return true;
}

bool parse_seed_list(std::string_view text, Settings& settings) {
  if (text.empty()) return false;
  while (!text.empty()) {
    const std::size_t comma = std::min(text.find(','), text.size());
    if (cluster::parse_seed(text.substr(0, comma)).host.empty()) return false;
    settings.cluster.seeds.emplace_back(text.substr(0, comma));
    text.remove_prefix(std::min(comma + 1, text.size()));
  }
  return true;
}

using OptionText = std::string_view;
using OptionTarget = Settings&;

constexpr OptionRow kOptionRows[] = {
    {"--name", "NAME", "name of the node (warren@ and the host name)",
     [](OptionText v, OptionTarget s) {
       s.name_given = true;
       return parse_text(v, s.name);
     }},
    {"--data-dir", "DIR", "where the node keeps its data (./var)",
     [](OptionText v, OptionTarget s) { return parse_text(v, s.data_dir); }},
    {"--amqp-port", "[ADDRESS:]PORT", "where AMQP clients connect (5672)", parse_amqp_port},
    {"--cluster-port", "PORT", "where other nodes connect (the AMQP port + 20000)",
     [](OptionText v, OptionTarget s) {
       s.cluster.port_given = true;
       return parse_port(v, s.cluster.port);
     }},
    {"--port", "auto", "ports that are taken move to free ones",
     [](OptionText v, OptionTarget s) { return s.port_auto = v == "auto"; }},
    {"--node-type", "TYPE", "disc, ram or witness: node type in a cluster (disc)",
     [](OptionText v, OptionTarget s) { return cluster::parse_node_kind(v, s.cluster.kind); }},
    {"--cluster-name", "NAME", "new nodes on one host with the same cluster name form a cluster",
     [](OptionText v, OptionTarget s) {
       s.cluster.name_given = true;
       return parse_text(v, s.session.cluster_name);
     }},
    {"--join", "NODE[:PORT]", "seed nodes that a new node joins, separated by commas", parse_seed_list},
    {"--cluster-secret-file", "FILE", "shared secret of the cluster (~/.warren_secret)",
     [](OptionText v, OptionTarget s) { return parse_text(v, s.cluster.secret_file); }},
    {"--shards", "N", "threads that serve clients and queues",
     [](OptionText v, OptionTarget s) { return parse_number<std::uint16_t>(v, 1, cluster::kShardsMax, s.shards); }},
    {"--compact", "yes|no", "gives unused space of the store back to the disk before starting (no)",
     [](OptionText v, OptionTarget s) {
       s.compact = v == "yes";
       return v == "yes" || v == "no";
     }},
    {"--suspend-queue", "ID", "keeps the queue that the report of an abort names at rest; may be repeated",
     [](OptionText v, OptionTarget s) {
       QueueId queue;
       if (!parse_number<std::uint64_t>(v, 1, UINT64_MAX, queue.value)) return false;
       s.suspended_queues.insert(queue);
       return true;
     }},
    {"--config", "FILE", "settings in the format of rabbitmq.conf; also reads conf.d/*.conf beside it",
     [](OptionText v, OptionTarget s) { return parse_text(v, s.config_file); }},
    {"--check-config", "FILE", "reports all errors in the configuration, and does not start the node",
     [](OptionText v, OptionTarget s) {
       s.checks_config = true;
       return parse_text(v, s.config_file);
     }},
};

}  // namespace

Result<Options, std::string> parse_options(const std::vector<std::string>& arguments) {
  Options options;
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    std::string name = arguments[i];
    std::optional<std::string> value;
    if (const std::size_t equals = name.find('='); equals != std::string::npos) {
      value = name.substr(equals + 1);
      name.resize(equals);
    }
    const auto* const row = std::find_if(std::begin(kOptionRows), std::end(kOptionRows),
                                         [&name](const OptionRow& one) { return one.name == name; });
    if (row == std::end(kOptionRows)) return fmt::format("unknown option '{}'", name);
    if (!value) {
      if (++i == arguments.size()) return fmt::format("option {} needs a value: {}", name, row->value);
      value = arguments[i];
    }
    options.emplace_back(row, *value);
  }
  return options;
}

Result<Done, std::string> apply_options(const Options& options, Settings& settings) {
  for (const auto& [row, value] : options)
    if (!row->parse(value, settings))
      return fmt::format("'{}' is not a valid value of {} {}", value, row->name, row->value);
  return Done{};
}

std::string options_help() {
  std::string text;
  for (const OptionRow& row : kOptionRows)
    text += fmt::format("  {:<21} {:<15} {}\n", row.name, row.value, row.description);
  return text;
}

}  // namespace warren::server
