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
    return text.empty() || text.size() > most ? fmt::format("must be 1 to {} bytes long", most) : std::string();
  };
  return {check, ""};
}

// Each use of the option adds one value.
void add_list(CLI::App& app, const char* name, std::vector<std::string>& values, const char* meaning) {
  app.add_option(name, values, meaning)->allow_extra_args(false)->take_all();
}

void add_connection_options(CLI::App& app, Draft& draft) {
  add_list(app, "--uri", draft.uris,
           "amqp://user:password@host:port/vhost; if repeated, connections use the URIs round-robin");
  add_list(app, "--publish-uri", draft.publish_uris, "like --uri, but for publishers only");
  app.add_option("--host", draft.address.host, "broker host (default: 127.0.0.1)")
      ->check(length_up_to(limits::kShortStringBytesMax));
  app.add_option("--port", draft.address.port, "broker port (default: 5672)")->check(between(1));
  app.add_option("--user", draft.address.user, "username (default: guest)");
  app.add_option("--password", draft.address.password, "password (default: guest)");
  app.add_option("--vhost", draft.address.vhost, "virtual host (default: /)");
  app.add_flag("--tls", draft.address.tls, "use TLS, without verifying the broker's certificate");
  app.add_option("--frame-max", draft.plan.frame_max, "maximum frame size to request, in bytes (default: 131072)")
      ->check(between(limits::kFrameBytesMin));
}

void add_topology_options(CLI::App& app, Draft& draft) {
  Plan& plan = draft.plan;
  app.add_option("--publishers", plan.publishers, "number of publishers, one connection each (default: 1)")
      ->check(between(0, kStreamsMax - 1));
  app.add_option("--consumers", plan.consumers,
                 "number of consumers, one connection each, assigned to queues round-robin (default: 1)")
      ->check(between(0));
  app.add_option("--queues", plan.queues, "number of queues (default: 1)")->check(between(1));
  app.add_option("--prefix", plan.prefix, "prefix for queue and exchange names (default: warren-perf)")
      ->check(length_up_to(200));
  app.add_option("--exchange", plan.exchange, "publish to an exchange of this type (default: directly to the queues)")
      ->check(length_up_to(limits::kShortStringBytesMax));
  app.add_option("--bindings", plan.bindings,
                 "number of bindings, each with its own routing key (default: one per queue)")
      ->check(between(1));
  add_list(app, "--bind", plan.bind_keys,
           "binding key to use instead of generated keys; if repeated, assigned to queues round-robin");
  add_list(app, "--key", plan.keys, "routing key to use instead of generated keys; if repeated, used round-robin");
  add_list(app, "--queue-argument", draft.queue_arguments, "NAME=VALUE for queue.declare; may be repeated");
  add_list(app, "--consumer-argument", draft.consumer_arguments, "NAME=VALUE for basic.consume; may be repeated");
  app.add_flag("--durable", plan.durable, "declare the queues and the exchange as durable");
  app.add_flag("--auto-delete", plan.auto_delete, "delete each queue when its last consumer leaves");
  app.add_flag_callback(
      "--no-declare", [&plan] { plan.declare = false; }, "use existing queues and exchanges");
  app.add_flag("--keep", plan.keep, "do not delete the queues and the exchange afterward");
}

void add_message_options(CLI::App& app, Plan& plan) {
  app.add_option("--body", plan.body_bytes,
                 "body size in bytes (default: 16); smaller bodies disable integrity and latency checks")
      ->check(between(0, limits::kBodyBytesCeiling));
  app.add_flag("--persistent", plan.persistent, "publish persistent messages (delivery mode 2)");
  app.add_flag("--message-ids", plan.has_message_ids, "give each message a unique message_id of 36 characters");
  app.add_flag("--mandatory", plan.mandatory, "set the mandatory flag, so that unroutable messages are returned");
  app.add_option("--confirms", plan.confirms,
                 "use publisher confirms, with at most this many unconfirmed messages per publisher")
      ->check(between(1, 1 << 24));
  app.add_option("--rate", plan.rate,
                 "total messages per second; latency is measured from each message's scheduled send time")
      ->check(between(1));
  app.add_option("--backlog", plan.backlog, "maximum number of messages published but not yet delivered")
      ->check(between(1));
  app.add_option("--acks", plan.ack_every, "deliveries per ack (default: no acks)")->check(between(0));
  app.add_option("--prefetch", plan.prefetch, "prefetch count per consumer");
  app.add_flag_callback(
      "--no-check", [&plan] { plan.check = false; },
      "do not check for lost, duplicated, reordered or corrupted messages");
  app.add_flag("--allow-loss", plan.allow_loss,
               "count lost messages without failing (for queues with a length limit or TTL)");
}

void add_run_options(CLI::App& app, Draft& draft) {
  Plan& plan = draft.plan;
  constexpr double kShortest_s = 0.001;
  app.add_option("--count", plan.count, "total number of messages, instead of --duration")->check(between(1));
  app.add_option("--duration", plan.duration_s, "run time in seconds (default: 5)")->check(seconds_from(kShortest_s));
  app.add_option("--warmup", plan.warmup_s, "seconds before measurement begins (default: 1, or 0 with --count)")
      ->check(seconds_from(0));
  app.add_option("--drain", plan.drain_s,
                 "seconds without progress before the remaining messages count as lost (default: 10)")
      ->check(seconds_from(kShortest_s));
  app.add_option("--pid", plan.pid, "broker process ID, to report its CPU time and memory use")->check(between(1));
  app.add_option("--label", plan.label, "label to include in the result");
  app.add_flag("--quiet", plan.quiet, "do not print progress");
  CLI::Option* churn =
      app.add_option("--churn", draft.churn, "churn test: repeatedly open and close a connection, channel or queue");
  app.add_option("--workers", plan.workers, "number of concurrent --churn workers (default: 4)")->check(between(1));
  app.add_flag("--exclusive", plan.exclusive,
               "use exclusive queues for --churn and --declare-queues; each --churn connection declares one");
  CLI::Option* idle = app.add_option("--idle-connections", plan.idle_connections,
                                     "idle test: keep this many connections open, each with one channel");
  idle->check(between(1))->excludes(churn);
  app.add_option("--declare-queues", plan.declared_queues,
                 "declaration test: declare this many queues, keep them for the duration, then delete them")
      ->check(between(1))
      ->excludes(churn, idle);
}

// Binds all options to `draft`, which must outlive `app`. The last of several values of an option counts.
void add_options(CLI::App& app, Draft& draft) {
  app.option_defaults()->take_last();
  app.set_help_flag("--help", "show this help");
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
  if (plan.publishers == 0 && plan.consumers == 0) return "at least one publisher or consumer is required";
  if (plan.prefetch != 0 && plan.ack_every > plan.prefetch)
    return fmt::format("--acks {} must not exceed --prefetch {}", plan.ack_every, plan.prefetch);
  if (plan.exchange.empty() && (plan.bindings != 0 || !plan.bind_keys.empty())) return "bindings need an --exchange";
  if (plan.backlog != 0 && plan.consumers == 0) return "--backlog needs consumers";
  const std::size_t keys = plan.keys.empty() ? std::max(plan.bindings, plan.queues) : plan.keys.size();
  if (plan.publishers * keys > kStreamsMax)
    return fmt::format("publishers times routing keys must not exceed {}", kStreamsMax);
  for (const std::vector<std::string>* names : {&plan.keys, &plan.bind_keys})
    for (const std::string& name : *names)
      if (name.size() > limits::kShortStringBytesMax) return "a key must be at most 255 bytes long";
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
      "Measures throughput, latency and integrity of an AMQP 0-9-1 broker.\nPrints progress to stderr and one JSON "
      "object to "
      "stdout.",
      "warren-perf");
  app.footer(
      "Exit codes: 0 success, 3 messages lost, duplicated, reordered or corrupted, 64 invalid arguments, 69 broker "
      "error.");
  add_options(app, draft);
  return app.help();
}

}  // namespace warren::perf
