#include "tools/perf/plan.hpp"

#include <fmt/core.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <charconv>
#include <limits>
#include <string_view>
#include <utility>

#include "tools/perf/integrity.hpp"

namespace warren::perf {
namespace {

// A plan under construction, with parts that are combined at the end.
struct Draft {
  Plan plan;
  Address address;  // from --host, --port and so on
  std::vector<std::string> uris;
  std::vector<std::string> publish_uris;
  std::vector<std::string> queue_arguments;
  std::vector<std::string> consumer_arguments;
  std::string churn;
};

// Parses NAME=VALUE. Integers, true and false keep their type, everything else is text; VALUE in double quotes is
// always text.
bool add_argument(std::string_view text, amqp::Table& to) {
  const std::size_t at = text.find('=');
  if (at == 0 || at == std::string_view::npos || at > limits::kShortStringBytesMax) return false;
  const std::string_view name = text.substr(0, at);
  const std::string_view value = text.substr(at + 1);
  std::int64_t integer = 0;
  const auto [end, error] = std::from_chars(value.data(), value.data() + value.size(), integer);
  if (value == "true" || value == "false")
    to.set(name, value == "true");
  else if (error == std::errc{} && end == value.data() + value.size())
    to.set(name, integer);
  else if (value.size() >= 2 && value.front() == '"' && value.back() == '"')
    to.set(name, value.substr(1, value.size() - 2));
  else
    to.set(name, value);
  return true;
}

// Without a range, CLI11 reads "-1" as the largest unsigned number.
CLI::Validator between(std::int64_t least, std::int64_t most = std::numeric_limits<std::int64_t>::max()) {
  return CLI::Range(least, most).description("");
}

CLI::Validator seconds_from(double least) { return CLI::Range(least, 1e9).description(""); }

CLI::Validator length_up_to(std::size_t most) {
  const auto check = [most](const std::string& text) {
    return text.empty() || text.size() > most ? fmt::format("needs 1 to {} bytes", most) : std::string();
  };
  return {check, ""};
}

// Each use of the option adds one value.
void add_list(CLI::App& app, const char* name, std::vector<std::string>& values, const char* meaning) {
  app.add_option(name, values, meaning)->allow_extra_args(false)->take_all();
}

void add_connection_options(CLI::App& app, Draft& draft) {
  add_list(app, "--uri", draft.uris, "amqp://user:password@host:port/vhost; if repeated, connections take turns");
  add_list(app, "--publish-uri", draft.publish_uris, "the same, for publishers");
  app.add_option("--host", draft.address.host, "127.0.0.1")->check(length_up_to(limits::kShortStringBytesMax));
  app.add_option("--port", draft.address.port, "5672")->check(between(1));
  app.add_option("--user", draft.address.user, "guest");
  app.add_option("--password", draft.address.password, "guest");
  app.add_option("--vhost", draft.address.vhost, "/");
  app.add_flag("--tls", draft.address.tls, "over TLS, without verifying the broker's certificate");
  app.add_option("--frame-max", draft.plan.frame_max, "the largest frame to ask for, in bytes: 131072")
      ->check(between(limits::kFrameBytesMin));
}

void add_topology_options(CLI::App& app, Draft& draft) {
  Plan& plan = draft.plan;
  app.add_option("--publishers", plan.publishers, "one connection each: 1")->check(between(0, kStreamsMax - 1));
  app.add_option("--consumers", plan.consumers, "one connection each, taking turns at the queues: 1")
      ->check(between(0));
  app.add_option("--queues", plan.queues, "1")->check(between(1));
  app.add_option("--prefix", plan.prefix, "of the names of queues and exchanges: warren-perf")
      ->check(length_up_to(200));
  app.add_option("--exchange", plan.exchange, "publish to an exchange of this type; without it, to the queues by name")
      ->check(length_up_to(limits::kShortStringBytesMax));
  app.add_option("--bindings", plan.bindings, "of the exchange, a routing key each: as many as queues")
      ->check(between(1));
  add_list(app, "--bind", plan.bind_keys, "a binding key instead of made-up ones; repeated, queues take turns");
  add_list(app, "--key", plan.keys, "a routing key instead of made-up ones; repeated, messages take turns");
  add_list(app, "--queue-argument", draft.queue_arguments, "NAME=VALUE for queue.declare; may be repeated");
  add_list(app, "--consumer-argument", draft.consumer_arguments, "the same for basic.consume");
  app.add_flag("--durable", plan.durable, "durable queues and exchange");
  app.add_flag("--auto-delete", plan.auto_delete, "delete queues with their last consumer");
  app.add_flag_callback(
      "--no-declare", [&plan] { plan.declare = false; }, "use existing queues and exchanges");
  app.add_flag("--keep", plan.keep, "leave queues and exchange behind");
}

void add_message_options(CLI::App& app, Plan& plan) {
  app.add_option("--body", plan.body_bytes, "bytes: 16; below that nothing is checked or timed")
      ->check(between(0, limits::kBodyBytesCeiling));
  app.add_flag("--persistent", plan.persistent, "delivery-mode 2");
  app.add_flag("--mandatory", plan.mandatory, "unroutable messages are returned");
  app.add_option("--confirms", plan.confirms, "confirm mode, with this limit of messages in flight per publisher")
      ->check(between(1, 1 << 24));
  app.add_option("--rate", plan.rate, "messages per second in all; latency counts from the time each was due")
      ->check(between(1));
  app.add_option("--backlog", plan.backlog, "limit of messages published and not yet delivered")->check(between(1));
  app.add_option("--acks", plan.ack_every, "deliveries per ack; default: no acks")->check(between(0));
  app.add_option("--prefetch", plan.prefetch, "per consumer");
  app.add_flag_callback(
      "--no-check", [&plan] { plan.check = false; }, "do not look for lost, repeated, reordered or corrupted messages");
  app.add_flag("--allow-loss", plan.allow_loss,
               "lost messages are counted, but are no error (limited or expiring queues)");
}

void add_run_options(CLI::App& app, Draft& draft) {
  Plan& plan = draft.plan;
  constexpr double kShortest_s = 0.001;
  app.add_option("--count", plan.count, "messages in all, instead of a duration")->check(between(1));
  app.add_option("--duration", plan.duration_s, "seconds: 5")->check(seconds_from(kShortest_s));
  app.add_option("--warmup", plan.warmup_s, "seconds before measuring begins: 1, with --count 0")
      ->check(seconds_from(0));
  app.add_option("--drain", plan.drain_s, "seconds without progress, until the rest counts as lost: 10")
      ->check(seconds_from(kShortest_s));
  app.add_option("--pid", plan.pid, "of the broker: its processor time and memory are reported")->check(between(1));
  app.add_option("--label", plan.label, "repeated in the result");
  app.add_flag("--quiet", plan.quiet, "no progress lines");
  CLI::Option* churn = app.add_option(
      "--churn", draft.churn, "instead of a load: open and close, over and over, a connection, channel or queue");
  app.add_option("--workers", plan.workers, "that do so at once: 4")->check(between(1));
  app.add_flag("--exclusive", plan.exclusive,
               "the queues of --churn and --declare-queues; a connection of --churn declares one");
  CLI::Option* idle = app.add_option("--idle-connections", plan.idle_connections,
                                     "instead of a load: hold connections with a channel for the duration");
  idle->check(between(1))->excludes(churn);
  app.add_option("--declare-queues", plan.declared_queues, "instead of a load: declare queues, hold them, delete them")
      ->check(between(1))
      ->excludes(churn, idle);
}

// Binds all options to `draft`, which must outlive `app`. The last of several values of an option counts.
void add_options(CLI::App& app, Draft& draft) {
  app.option_defaults()->take_last();
  app.set_help_flag("--help", "this text");
  add_connection_options(app, draft);
  add_topology_options(app, draft);
  add_message_options(app, draft.plan);
  add_run_options(app, draft);
}

Result<Mode, std::string> mode_of(const Draft& draft) {
  if (draft.plan.idle_connections != 0) return Mode::idle_connections;
  if (draft.plan.declared_queues != 0) return Mode::declare_queues;
  if (draft.churn.empty()) return Mode::load;
  if (draft.churn == "connection") return Mode::churn_connections;
  if (draft.churn == "channel") return Mode::churn_channels;
  if (draft.churn == "queue") return Mode::churn_queues;
  return fmt::format("--churn: '{}' is not connection, channel or queue", draft.churn);
}

// Returns an error if valid options contradict each other; empty: none.
std::string contradiction(const Plan& plan) {
  if (plan.mode != Mode::load) return {};
  if (plan.exclusive) return "--exclusive needs --churn or --declare-queues";
  if (plan.publishers == 0 && plan.consumers == 0) return "there must be publishers or consumers";
  if (plan.prefetch != 0 && plan.ack_every > plan.prefetch)
    return fmt::format("--acks {} must not exceed --prefetch {}", plan.ack_every, plan.prefetch);
  if (plan.exchange.empty() && (plan.bindings != 0 || !plan.bind_keys.empty())) return "bindings need an --exchange";
  if (plan.backlog != 0 && plan.consumers == 0) return "--backlog needs consumers";
  const std::size_t keys = plan.keys.empty() ? std::max(plan.bindings, plan.queues) : plan.keys.size();
  if (plan.publishers * keys > kStreamsMax)
    return fmt::format("publishers times routing keys must not exceed {}", kStreamsMax);
  for (const std::vector<std::string>* names : {&plan.keys, &plan.bind_keys})
    for (const std::string& name : *names)
      if (name.size() > limits::kShortStringBytesMax) return "a key has at most 255 bytes";
  return {};
}

Result<Done, std::string> read_addresses(const std::vector<std::string>& uris, const Address& base,
                                         std::vector<Address>& to) {
  for (const std::string& uri : uris) {
    auto address = read_uri(uri, base);
    if (!address) return std::move(address.error());
    to.push_back(std::move(*address));
  }
  return Done{};
}

}  // namespace

Result<Plan, std::string> read_plan(const std::vector<std::string>& arguments) {
  Draft draft;
  CLI::App app;
  add_options(app, draft);
  try {
    app.parse(std::vector<std::string>(arguments.rbegin(), arguments.rend()));  // CLI11 takes them from the back
  } catch (const CLI::ParseError& error) { return fmt::format("{} (see --help)", error.what()); }
  Plan& plan = draft.plan;
  auto mode = mode_of(draft);
  if (!mode) return std::move(mode.error());
  plan.mode = *mode;
  for (const std::string& argument : draft.queue_arguments)
    if (!add_argument(argument, plan.queue_arguments))
      return fmt::format("--queue-argument: '{}' is not NAME=VALUE", argument);
  for (const std::string& argument : draft.consumer_arguments)
    if (!add_argument(argument, plan.consumer_arguments))
      return fmt::format("--consumer-argument: '{}' is not NAME=VALUE", argument);
  for (const auto& [uris, to] :
       {std::pair{&draft.uris, &plan.addresses}, {&draft.publish_uris, &plan.publish_addresses}})
    if (auto read = read_addresses(*uris, draft.address, *to); !read) return std::move(read.error());
  if (plan.addresses.empty()) plan.addresses.push_back(draft.address);
  if (plan.publish_addresses.empty()) plan.publish_addresses = plan.addresses;
  if (plan.count != 0 && app.count("--warmup") == 0) plan.warmup_s = 0;
  if (std::string wrong = contradiction(plan); !wrong.empty()) return wrong;
  return std::move(plan);
}

std::string usage() {
  Draft draft;
  CLI::App app(
      "Measures load, latency and integrity of an AMQP 0-9-1 broker.\nPrints progress to stderr and one JSON object to "
      "stdout.",
      "warren-perf");
  app.footer(
      "Exit codes: 0 success, 3 messages lost, repeated, reordered or corrupted, 64 wrong arguments, 69 broker error.");
  add_options(app, draft);
  return app.help();
}

}  // namespace warren::perf
