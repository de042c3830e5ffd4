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
bool parse_amqp_port(const ValueText& value, Settings& settings) {
  ListenerSettings listener{.address = settings.listen_address};
  if (!parse_listener(value, listener)) return false;
  std::erase_if(settings.amqp.listeners, [](const ListenerSettings& one) { return !one.tls; });
  settings.listen_address = listener.address;
  settings.amqp_port = listener.port;
  return true;
}

bool parse_seed_list(const ValueText& value, Settings& settings) {
  std::string_view text = value.text;
  do {
    const std::size_t comma = std::min(text.find(','), text.size());
    if (!is_seed_node({text.substr(0, comma), value.expected}))
      return value.add_to_expected(", or a comma-separated list of them");
    settings.cluster.seeds.emplace_back(text.substr(0, comma));
    text.remove_prefix(std::min(comma + 1, text.size()));
  } while (!text.empty());
  return true;
}

using OptionText = const ValueText&;
using OptionTarget = Settings&;

constexpr bool kRarelyUsed = false;

constexpr OptionRow kOptionRows[] = {
    {"--config", "FILE", "configuration file, in rabbitmq.conf format",
     [](OptionText v, OptionTarget s) { return parse_text(v, s.config_file); }},
    {"--check-config", "FILE", "validate the configuration and exit",
     [](OptionText v, OptionTarget s) {
       s.checks_config = true;
       return parse_text(v, s.config_file);
     }},
    {"--name", "NAME", "node name (default: warren@HOSTNAME)",
     [](OptionText v, OptionTarget s) {
       s.name_given = true;
       return parse_text(v, s.name) && std::ranges::count(s.name, '@') <= 1;
     }},
    {"--data-dir", "DIR", "data directory (default: ./var)",
     [](OptionText v, OptionTarget s) { return parse_text(v, s.data_dir); }},
    {"--amqp-port", "[ADDRESS:]PORT", "port for AMQP clients (default: 5672)", parse_amqp_port},
    {"--cluster-port", "PORT", "inter-node port (default: AMQP port + 20000)",
     [](OptionText v, OptionTarget s) {
       s.cluster.port_given = true;
       return parse_port(v, s.cluster.port);
     }},
    {"--port", "auto", "choose a free port if a port is already in use",
     [](OptionText v, OptionTarget s) { return s.port_auto = is_one_of(v, {"auto"}); }},
    {"--join", "NODE[:PORT],...", "seed nodes of the cluster that a new node joins", parse_seed_list},
    {"--cluster-name", "NAME", "name of the cluster to form or join on this host",
     [](OptionText v, OptionTarget s) {
       s.cluster.name_given = true;
       return parse_text(v, s.session.cluster_name);
     }},
    {"--node-type", "TYPE", "disc, ram or witness (default: disc)",
     [](OptionText v, OptionTarget s) {
       return cluster::parse_node_kind(v.text, s.cluster.kind) || v.reject("disc, ram or witness");
     }},
    {"--cluster-secret-file", "FILE", "shared secret file (default: ~/.warren_secret)",
     [](OptionText v, OptionTarget s) { return parse_text(v, s.cluster.secret_file); }},
    {"--shards", "N", "number of threads that serve clients and queues",
     [](OptionText v, OptionTarget s) { return parse_number<std::uint16_t>(v, 1, cluster::kShardsMax, s.shards); }},
    {"--compact", "yes|no", "release unused disk space in the data directory before starting (default: no)",
     [](OptionText v, OptionTarget s) {
       return parse_choice(v, {{"yes", true}, {"no", false}}, s.compact);
     },
     kRarelyUsed},
    {"--suspend-queue", "ID", "suspend the queue with this ID, as shown in a crash report; may be repeated",
     [](OptionText v, OptionTarget s) {
       QueueId queue;
       if (!parse_number<std::uint64_t>(v, 1, UINT64_MAX, queue.value)) return false;
       s.suspended_queues.insert(queue);
       return true;
     },
     kRarelyUsed},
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
      if (++i == arguments.size()) return fmt::format("option {} requires a value: {}", name, row->value);
      value = arguments[i];
    }
    options.emplace_back(row, *value);
  }
  return options;
}

Result<Done, std::string> apply_options(const Options& options, Settings& settings) {
  for (const auto& [row, text] : options) {
    std::string expected;
    if (const ValueText value(text, &expected); !row->parse(value, settings)) return value.error(row->name);
  }
  return Done{};
}

std::string options_help(OptionSet listed) {
  std::string text;
  for (const OptionRow& row : kOptionRows)
    if (row.is_common || listed == OptionSet::all)
      text += fmt::format("  {:<27} {}\n", fmt::format("{} {}", row.name, row.value), row.description);
  return text;
}

}  // namespace warren::server
