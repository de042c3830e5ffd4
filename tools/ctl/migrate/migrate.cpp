#include "tools/ctl/migrate/migrate.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <filesystem>
#include <set>
#include <sstream>

#include "amqp/emulated_release.hpp"
#include "base/limits.hpp"
#include "base/text/url.hpp"
#include "base/text/utf8.hpp"
#include "base/text/words.hpp"
#include "shovel/definitions/uri.hpp"
#include "tools/ctl/migrate/brokers.hpp"
#include "tools/ctl/migrate/definitions.hpp"
#include "tools/ctl/migrate/plan.hpp"
#include "tools/ctl/migrate/progress.hpp"
#include "tools/ctl/migrate/usage.hpp"

namespace warren::ctl {
namespace {

constexpr std::int64_t kWatchEach_ms = 250;
constexpr std::int64_t kUsageEach_ms = 5000;
constexpr std::int64_t kPrintEach_ms = 5000;  // without a terminal
// RabbitMQ's statistics are up to two of its intervals old.
constexpr std::int64_t kSettle_ms = 12'000;
// Clients that keep returning must not make --finish wait forever.
constexpr int kRecountsAwaitedMax = 3;

// `state`: only of the rows that have it; empty: of all.
std::set<std::string> vhosts_of(const JsonList& rows, std::string_view state = {}) {
  std::set<std::string> vhosts;
  for (const JsonValue& row : rows)
    if (state.empty() || text_of(fields_of(row), "state") == state) vhosts.insert(queue_of(row).first);
  return vhosts;
}

std::int64_t count_in_state(const JsonList& rows, std::string_view state) {
  return std::ranges::count(rows, state, [](const JsonValue& row) { return text_of(fields_of(row), "state"); });
}

// Whether the messages that are left wait for something that the migration cannot bring about.
bool is_drained(const JsonList& rows) {
  return count_in_state(rows, "empty") + count_in_state(rows, "full") + count_in_state(rows, "expiring") ==
         std::ssize(rows);
}

// Warren accepts a file without definitions only if it is an export.
std::string as_export(JsonMap definitions) {
  definitions["rabbit_version"] = kEmulatedRelease;
  return to_json(definitions);
}

class Migration {
 public:
  Migration(const Invocation& invocation, NodeClient& client, const ToolEnvironment& environment, NodeUrl url)
      : invocation_(invocation), client_(client), environment_(environment), brokers_(client, std::move(url), scope_) {}

  int run() {
    const int code = flag("cancel")    ? cancel()
                     : !read_brokers() ? 0
                     : flag("check")   ? print_findings(make_plan(!rows_of(source_usage()).empty()))
                     : flag("finish")  ? finish()
                                       : start();
    if (brokers_.ok()) return code;
    environment_.err(fmt::format("Error:\n{}\n", brokers_.take_error()));
    return manage::kUnavailable;
  }

 private:
  bool flag(std::string_view name) const { return flag_of(invocation_.arguments, name); }
  void say(const std::string& line) {
    if (brokers_.ok()) environment_.out(printable_lines(line) + '\n');
    drawn_lines_ = 0;
  }
  bool is_timed_out() const {
    return invocation_.common.timeout_s &&
           static_cast<double>(client_.now_ms() - started_ms_) > *invocation_.common.timeout_s * 1000;
  }
  std::string_view source_name() const { return is_outbound_ ? "Warren" : "RabbitMQ"; }
  std::string_view direction() const { return is_outbound_ ? "to" : "from"; }
  std::string down_node_text(std::string_view node) const {
    return printable_text(
        fmt::format("{} node {} is down, so its clients and queues cannot be checked", source_name(), node));
  }
  Usage source_usage() { return is_outbound_ ? brokers_.warren_usage() : brokers_.rabbit_usage(survey_); }

  // ---- definitions ----

  bool read_brokers() {
    present_ = brokers_.warren_definitions();
    survey_ = brokers_.survey();
    if (!brokers_.ok()) return false;
    name_ = survey_.migration_name();
    const JsonMap cluster = fields_of(brokers_.ask_warren("cluster_status"));
    if (survey_.is_warren() &&
        std::ranges::count(list_of(cluster, "running_nodes"), JsonValue(text_of(survey_.overview, "node"))) != 0)
      brokers_.fail("the URL points to this cluster itself");
    const auto is_in_scope = [this](const JsonValue& one) { return scope_.has_vhost(text_of(fields_of(one), "name")); };
    if (!scope_.vhost.empty() &&
        std::ranges::none_of(list_of(is_outbound_ ? present_ : survey_.definitions, "vhosts"), is_in_scope))
      brokers_.fail(fmt::format("{} has no vhost '{}'", source_name(), scope_.vhost));
    return brokers_.ok();
  }

  MigrationPlan make_plan(bool is_resumed) {
    const auto refused_of = [this](const JsonMap& definitions) {
      return brokers_.warren_rows("check_definitions", {{"definitions", as_export(definitions)}});
    };
    const bool has_backend = fields_of(brokers_.ask_warren("status")).contains("auth_backends");
    MigrationPlan plan = plan_migration(survey_, present_, {scope_, is_outbound_, is_resumed, refused_of, has_backend});
    if (const auto uris = amqp_uris(); !uris)
      plan.findings.push_back(
          {uris.error(), "Pass --amqp amqp[s]://HOST:PORT,... to every step of the migration.", true});
    return plan;
  }

  // Returns the exit code of --check.
  int print_findings(const MigrationPlan& plan) {
    say(fmt::format("{} {} at {}:{} has {} and {}.", survey_.is_warren() ? "Warren, emulating RabbitMQ" : "RabbitMQ",
                    survey_.version(), brokers_.rabbit().host, brokers_.rabbit().port,
                    counted(list_of(survey_.definitions, "vhosts").size(), "vhost"),
                    counted(survey_.queues.size(), "queue")));
    for (const Finding& finding : plan.findings)
      say(fmt::format("{}: {}\n    {}", finding.is_serious ? "problem" : "note", finding.text, finding.advice));
    for (const Finding& change : plan.changed_defaults)
      say(fmt::format("changed default: {}\n    {}", change.text, change.advice));
    if (plan.findings.empty()) say("Everything can be migrated.");
    return std::ranges::any_of(plan.findings, &Finding::is_serious) ? manage::kDataError : manage::kOk;
  }

  void copy_definitions(const MigrationPlan& plan, bool with_links) {
    if (!plan.new_ttls.empty())
      return brokers_.fail(fmt::format("{}, so no definitions were copied. {}", plan.new_ttls.front().text,
                                       plan.new_ttls.front().advice));
    if (is_outbound_) return export_definitions(plan.definitions);
    if (plan.deletes_default_user) require_unused_default_user();
    JsonMap wanted = plan.definitions;
    if (!with_links) remove_links(wanted);
    brokers_.ask_warren("import_definitions", {{"definitions", as_export(std::move(wanted))}, {"balanced", true}});
    if (!plan.deletes_default_user) return;
    brokers_.ask_warren("delete_user", {{"username", "guest"}});
    say("Deleted the user guest, which RabbitMQ does not have.");
  }

  // Its deletion must not cut off an application, nor this command.
  void require_unused_default_user() {
    const JsonList connections = brokers_.warren_rows("list_connections", {{"columns", JsonList{"user"}}});
    const auto is_guest = [](const JsonValue& row) { return text_of(fields_of(row), "user") == "guest"; };
    const auto own_url = read_url(invocation_.common.url);
    if (std::ranges::any_of(connections, is_guest) || (own_url && own_url->user == "guest"))
      brokers_.fail(
          "Warren's user guest is in use, and its default password would give access to the migrated messages. "
          "Change that password, or switch to another user, and repeat this command");
  }

  // One by one, because RabbitMQ stops at the first that it refuses.
  void export_definitions(const JsonMap& wanted) {
    for (const auto& [list, definitions] : wanted)
      for (const JsonValue& one : definitions.get_array()) {
        if (!brokers_.ok()) break;
        JsonMap file;
        file[list].emplace_array().emplace_back(in_oldest_format(fields_of(one)));
        brokers_.ask_rabbit("definitions", to_json(file));
        if (!brokers_.ok())
          say(fmt::format("problem: Not copied to {}: '{}': {}", std::string_view(list),
                          text_of(fields_of(one), list == "bindings"              ? "source"
                                                  : list.ends_with("permissions") ? "user"
                                                                                  : "name"),
                          brokers_.take_error()));
      }
  }

  // ---- messages ----

  Result<JsonList, std::string> amqp_uris() const {
    const NodeUrl& url = brokers_.rabbit();
    std::vector<std::string> addresses;
    std::istringstream given{std::string(text_of(invocation_.arguments, "amqp"))};
    for (std::string one; std::getline(given, one, ',');) addresses.push_back(one);
    if (addresses.empty()) addresses = amqp_addresses(survey_.overview, url.host, url.has_tls);
    if (addresses.empty())
      return std::string(survey_.has_statistics()
                             ? "RabbitMQ reports no suitable AMQP listener"
                             : "RabbitMQ does not report its AMQP listeners, because its statistics are disabled");
    JsonList uris;
    for (std::string& uri : addresses) {
      if (uri.find('@') == uri.npos && uri.find("://") != uri.npos)
        uri.insert(uri.find("://") + 3, encode_percent(url.user) + ':' + encode_percent(url.password) + '@');
      if (uri.starts_with("amqps") && !url.ca_file.empty())
        uri += (uri.find('?') == uri.npos ? "?cacertfile=" : "&cacertfile=") + encode_percent(url.ca_file);
      if (const auto parsed = shovel::read_uri(uri, "/"); !parsed)
        return "An AMQP address is invalid: " + parsed.error();
      uris.emplace_back(uri);
    }
    return uris;
  }

  // Comes before the first change, so that a step does not fail halfway.
  void require_amqp_uris() {
    if (const auto uris = amqp_uris(); !uris)
      brokers_.fail(uris.error() + "; specify RabbitMQ's AMQP addresses with --amqp. Nothing was changed");
  }

  void set_migration(std::string_view vhost, std::string_view name, const JsonMap& value) {
    brokers_.ask_warren("set_migration", {{"vhost", vhost}, {"name", name}, {"value", to_json(value)}});
  }

  // Changes only the keys that the value has. The links start again if that makes a difference.
  void amend_migration(std::string_view vhost, const JsonMap& value) {
    brokers_.ask_warren("set_migration",
                        {{"vhost", vhost}, {"name", name_}, {"value", to_json(value)}, {"amend", true}});
  }

  // `running`: rows whose vhosts keep their URIs.
  void start_vhosts(const MigrationPlan& plan, const JsonList& running) {
    const Result<JsonList, std::string> uris = amqp_uris();
    if (!uris) return brokers_.fail(uris.error());
    const std::set<std::string> kept = vhosts_of(running);
    const bool may_impersonate = to_json(survey_.user["tags"]).find("impersonator") != std::string::npos;
    JsonMap value{{"direction", direction()},
                  {"uri", *uris},
                  {"node", client_.name()},
                  {"is-warren", survey_.is_warren()},
                  {"may-impersonate", may_impersonate},
                  {"vhost-only", !scope_.vhost.empty()},
                  {"queues", scope_.queue_pattern},
                  {"is-finishing", false}};
    for (const std::string& vhost : plan.vhosts) {
      value["one-connection"] = plan.limited_vhosts.contains(vhost);
      if (kept.contains(vhost))
        amend_migration(
            vhost, {{"vhost-only", !scope_.vhost.empty()}, {"queues", scope_.queue_pattern}, {"is-finishing", false}});
      else
        set_migration(vhost, name_, value);
    }
  }

  // A pilot with a pattern leaves other clients at the source. Of its own ones, only the consumers can be seen.
  std::vector<std::string> remaining_clients(const Usage& source, const JsonList& rows) const {
    if (scope_.queue_pattern.empty()) return source.clients;
    std::vector<std::string> consumers;
    for (const JsonValue& row : rows)
      if (integer_of(fields_of(row), "consumers").value_or(0) != 0)
        consumers.push_back(printable_text(fmt::format("that consumes '{}'", queue_of(row).second)));
    return consumers;
  }

  JsonList all_rows() {
    return brokers_.warren_rows(
        "migration_status", {{"columns", JsonList{"vhost", "queue", "migration", "direction", "state", "moved", "left",
                                                  "consumers", "reason"}}});
  }

  // The rows of this migration, for the queues that its source has.
  JsonList rows_of(const Usage& source) {
    JsonList rows;
    for (JsonValue& row : all_rows())
      if (text_of(fields_of(row), "migration") == name_ && text_of(fields_of(row), "direction") == direction() &&
          source.messages.contains(queue_of(row)))
        rows.push_back(std::move(row));
    mark_unavailable(source, rows);
    return rows;
  }

  // Whether the source is known to have no clients, and all its queues can be counted.
  bool is_quiet(const Usage& source, const JsonList& rows) const {
    return source.down_nodes.empty() && !source.has_unavailable_queues() && remaining_clients(source, rows).empty();
  }

  int start() {
    Usage source = source_usage();
    const bool is_resumed = !rows_of(source).empty();
    const MigrationPlan plan = make_plan(is_resumed);
    print_findings(plan);
    // The nodes know only their own queue, and the wrong way to read a source can lose its messages.
    if (plan.has_conflicts) brokers_.fail("queues of the same name differ between the brokers; nothing was changed");
    require_amqp_uris();
    say(is_resumed ? "Resuming: copying new definitions ..." : "Copying the definitions ...");
    copy_definitions(plan, /*with_links=*/false);
    start_vhosts(plan, {});
    say("Warren keeps moving messages until --finish or --cancel, even if this command exits. Move consumers first, "
        "then "
        "publishers.");
    return brokers_.ok() ? watch(std::move(source)) : 0;
  }

  void draw(const JsonList& rows, bool is_last) {
    std::string text = progress_.draw(rows, client_.now_ms());
    const bool is_due = is_last || environment_.is_terminal || client_.now_ms() >= drawn_at_ms_ + kPrintEach_ms;
    if (!is_due || (text == drawn_ && !(is_last && environment_.is_terminal)) || invocation_.common.quiet) return;
    drawn_ = text;
    drawn_at_ms_ = client_.now_ms();
    // ECMA-48: back to the first line, and erase. Lines that will be drawn again do not wrap.
    if (environment_.is_terminal && !is_last) text = "\x1b[?7l" + text + "\x1b[?7h";
    if (environment_.is_terminal && drawn_lines_ != 0) text.insert(0, fmt::format("\x1b[{}F\x1b[J", drawn_lines_));
    drawn_lines_ = std::ranges::count(text, '\n');
    environment_.out(text);
  }

  // Copies the queues that clients have declared meanwhile.
  void refresh(Usage& source) {
    Usage next = source_usage();
    const bool has_new =
        std::ranges::any_of(next.messages, [&](const auto& one) { return !source.messages.contains(one.first); });
    if (has_new && read_brokers()) {
      const MigrationPlan plan = make_plan(/*is_resumed=*/true);
      copy_definitions(plan, /*with_links=*/false);
      start_vhosts(plan, rows_of(next));
    }
    if (brokers_.ok()) source = std::move(next);
  }

  int watch(Usage source) {
    std::string last_obstacle;
    bool has_run = false;
    const std::int64_t began_ms = client_.now_ms();
    for (std::int64_t refreshed_ms = began_ms; !is_timed_out();
         client_.pause_ms(kWatchEach_ms + std::ssize(source.messages) / 5)) {
      const JsonList rows = rows_of(source);
      if (brokers_.ok() && has_run && rows.empty()) {
        say("The migration has ended.");
        return manage::kOk;
      }
      has_run |= !rows.empty();
      const std::int64_t failed = count_in_state(rows, "failed");
      const bool has_started = failed != 0
                                   ? client_.now_ms() > began_ms + kUsageEach_ms
                                   : count_in_state(rows, "starting") < std::max<std::int64_t>(1, std::ssize(rows));
      const bool is_last = flag("no_wait") ? has_started : is_drained(rows) && is_quiet(source, rows);
      if (brokers_.ok()) draw(rows, is_last);
      if (brokers_.ok() && is_last) {
        if (!flag("no_wait"))
          say(fmt::format("{} has no clients{}. To end the migration, repeat this command with --finish.",
                          source_name(), scope_.is_pilot() ? " of these queues" : ""));
        return failed == 0 ? manage::kOk : manage::kUnavailable;
      }
      // A long list of queues is expensive for RabbitMQ.
      if (client_.now_ms() >= refreshed_ms + kUsageEach_ms + 2 * std::ssize(source.messages)) {
        refresh(source);
        refreshed_ms = client_.now_ms();
      }
      if (!source.down_nodes.empty()) brokers_.fail(down_node_text(source.down_nodes.front()));
      std::string obstacle = brokers_.take_error();
      if (const auto clients = remaining_clients(source, rows);
          obstacle.empty() && is_drained(rows) && !clients.empty())
        obstacle = fmt::format("{} still has clients, such as the connection {}", source_name(), clients.front());
      if (!obstacle.empty() && obstacle != last_obstacle) say("Waiting: " + (last_obstacle = obstacle));
    }
    say("Timed out waiting. The migration continues.");
    return manage::kTemporary;
  }

  // ---- the end ----

  int cancel() {
    std::size_t count = 0;
    for (const JsonValue& row : brokers_.warren_rows("list_migrations")) {
      if (!scope_.has_vhost(text_of(fields_of(row), "vhost"))) continue;
      set_migration(text_of(fields_of(row), "vhost"), text_of(fields_of(row), "name"), {});
      ++count;
    }
    say(fmt::format("Ended the migration of {}. All messages stay where they are.", counted(count, "vhost")));
    return manage::kOk;
  }

  // Makes the links count all queues again. Until then, their rows are not "empty".
  void recount(const JsonList& rows) {
    for (const std::string& vhost : vhosts_of(rows))
      brokers_.ask_warren("restart_federation_link", {{"id", "migrations"}, {"vhost", vhost}});
  }

  // Waits as long as the work that is left gets less.
  JsonList settle(Usage& source, bool is_finishing) {
    // The source's statistics must show all clients that were there at the start.
    const std::int64_t trusted_ms = started_ms_ + (is_outbound_ || survey_.is_warren() ? 0 : kSettle_ms / 2);
    constexpr std::pair<std::size_t, std::int64_t> kMostWork{SIZE_MAX, INT64_MAX};
    std::pair<std::size_t, std::int64_t> least = kMostWork;
    int recounts = 0;
    bool was_quiet = false;
    for (std::int64_t until_ms = 0;; client_.pause_ms(kWatchEach_ms + std::ssize(source.messages) / 5)) {
      source = source_usage();
      JsonList rows = rows_of(source);
      // A count is valid only if it was taken after the last client had left, and while its queue had a leader.
      const bool has_become_quiet = is_quiet(source, rows) && !was_quiet;
      was_quiet = is_quiet(source, rows);
      if (has_become_quiet || recounts == 0) {
        recount(rows);
        if (++recounts <= kRecountsAwaitedMax) least = kMostWork;
        continue;
      }
      std::pair<std::size_t, std::int64_t> work{unfinished_queues(source, rows).size(), 0};
      for (const JsonValue& row : rows) work.second += integer_of(fields_of(row), "left").value_or(0);
      if (work < least) until_ms = client_.now_ms() + kSettle_ms;
      least = std::min(least, work);
      // finish() takes care of the retry queues.
      const bool is_done =
          work.first == static_cast<std::size_t>(is_finishing ? 0 : count_in_state(rows, "expiring")) &&
          (flag("force") || (was_quiet && client_.now_ms() >= trusted_ms));
      if (is_done || !brokers_.ok() || is_timed_out() || client_.now_ms() > until_ms) return rows;
    }
  }

  using Counts = std::map<QueueName, std::int64_t>;

  // Moves the messages of retry queues too, as no client at the source waits for them any more. If that does not end
  // the migration, they stay at the source again. `moved` gets the counts of the links that this restarts.
  JsonList move_retry_queues(Usage& source, const JsonList& rows, Counts& moved) {
    const std::set<std::string> vhosts = vhosts_of(rows, "expiring");
    for (const JsonValue& row : rows)
      if (vhosts.contains(queue_of(row).first)) moved[queue_of(row)] = integer_of(fields_of(row), "moved").value_or(0);
    for (const std::string& vhost : vhosts) amend_migration(vhost, {{"is-finishing", true}});
    JsonList later_rows = settle(source, /*is_finishing=*/true);
    for (const std::string& vhost : vhosts) amend_migration(vhost, {{"is-finishing", false}});
    return later_rows;
  }

  static std::string count_text(std::int64_t messages) {
    return messages == kUnknownCount ? "?" : std::to_string(messages);
  }

  void print_counts(Usage& source, Counts& moved, const std::map<QueueName, std::string>& open) {
    Usage destination = is_outbound_ ? brokers_.rabbit_usage(survey_) : brokers_.warren_usage();
    constexpr std::string_view kLine = "{:<12} {:<28} {:>10} {:>10} {:>10}  {}";
    say(fmt::format(kLine, "vhost", "queue", source_name(), "moved", is_outbound_ ? "RabbitMQ" : "Warren", "result"));
    for (const auto& [name, messages] : source.messages)
      say(fmt::format(kLine, printable_text(name.first), printable_text(name.second), count_text(messages), moved[name],
                      count_text(destination.messages[name]),
                      open.contains(name)      ? open.at(name)
                      : source.is_stream[name] ? "copied"
                                               : "ok"));
    if (is_outbound_)
      say("RabbitMQ has confirmed all moved messages, but its counts may be a few seconds out of date.");
  }

  // Whether the options name more than a pilot that runs. Its end would then drain the queues of other applications.
  bool widens_pilot() {
    const JsonValue running = brokers_.ask_warren("list_migrations", {});
    return running.is_array() && std::ranges::any_of(running.get_array(), [this](const JsonValue& value) {
             const JsonMap& row = fields_of(value);
             const std::string_view pattern = text_of(row, "queues");
             return text_of(row, "name") == name_ && scope_.has_vhost(text_of(row, "vhost")) &&
                    ((flag_of(row, "vhost_only") && scope_.vhost.empty()) ||
                     (!pattern.empty() && pattern != scope_.queue_pattern));
           });
  }

  int finish() {
    Usage source = source_usage();
    JsonList rows = rows_of(source);
    if (rows.empty() && !source.is_stream.empty())
      brokers_.fail(fmt::format("no migration {} this broker is running", direction()));
    const MigrationPlan plan = make_plan(/*is_resumed=*/true);
    if (widens_pilot())
      brokers_.fail(
          "a partial migration is running. To finish it, repeat its --vhost and --queues options; to migrate more, "
          "run this command without --finish first");
    require_amqp_uris();
    copy_definitions(plan, /*with_links=*/false);
    start_vhosts(plan, rows);
    rows = settle(source, /*is_finishing=*/false);
    Counts moved;
    if (count_in_state(rows, "expiring") != 0 && (flag("force") || is_quiet(source, rows)))
      rows = move_retry_queues(source, rows, moved);
    for (const JsonValue& row : rows) moved[queue_of(row)] += integer_of(fields_of(row), "moved").value_or(0);
    const std::map<QueueName, std::string> open = unfinished_queues(source, rows);
    print_counts(source, moved, open);
    const std::vector<std::string> clients = remaining_clients(source, rows);
    for (const std::string& client : clients) say(fmt::format("{} still has the client {}", source_name(), client));
    for (const std::string& node : source.down_nodes) say(down_node_text(node));
    const bool is_complete = open.empty() && is_quiet(source, rows);
    std::string remains =
        fmt::format("Unfinished queues: {}. Clients that have not moved: {}.", open.size(), clients.size());
    if (!source.down_nodes.empty()) remains += fmt::format(" Nodes that are down: {}.", source.down_nodes.size());
    if (!is_complete && !flag("force")) brokers_.fail(remains + " The migration continues; --force ends it anyway");
    end_migration(plan);
    if (is_complete)
      print_success();
    else
      say(fmt::format("The migration was ended by --force. {} Messages that were not moved stay on {}.", remains,
                      source_name()));
    return manage::kOk;
  }

  void end_migration(const MigrationPlan& plan) {
    // Shovels and upstreams belong to the whole vhost.
    if (!is_outbound_ && scope_.queue_pattern.empty() && read_brokers())
      copy_definitions(make_plan(/*is_resumed=*/true), /*with_links=*/true);
    for (const std::string& vhost : plan.vhosts) set_migration(vhost, name_, {});
  }

  void print_success() {
    if (!scope_.queue_pattern.empty())
      say(fmt::format(
          "The migration of these queues is finished. Messages published to them on {} from now on stay there.",
          source_name()));
    else if (!scope_.vhost.empty())
      say(fmt::format("The migration of vhost '{}' is finished. {} no longer needs it.", scope_.vhost, source_name()));
    else
      say(fmt::format("The migration is finished. {} can be stopped.", source_name()));
  }

  const Invocation& invocation_;
  NodeClient& client_;
  const ToolEnvironment& environment_;
  const MigrationScope scope_{std::string(text_of(invocation_.arguments, "vhost")),
                              std::string(text_of(invocation_.arguments, "queues"))};
  Brokers brokers_;
  const bool is_outbound_ = invocation_.arguments.contains("to");
  const std::int64_t started_ms_ = client_.now_ms();
  Survey survey_;
  JsonMap present_;   // Warren's definitions
  std::string name_;  // of the parameters; the same through every node of RabbitMQ
  MigrationProgress progress_;
  std::string drawn_;
  std::int64_t drawn_at_ms_ = started_ms_ - kPrintEach_ms * 4 / 5;
  std::int64_t drawn_lines_ = 0;  // at the end of the output
};

// Returns what is wrong with the options; empty: nothing.
std::string check_migrate_options(const JsonMap& arguments) {
  const auto count = [&](std::initializer_list<std::string_view> names) {
    return std::ranges::count_if(names, [&](std::string_view name) { return arguments.contains(name); });
  };
  if (count({"check", "no_wait", "finish", "cancel"}) > 1 || count({"force"}) > count({"finish"}))
    return "--check, --no-wait, --finish and --cancel are mutually exclusive, and --force requires --finish";
  if (count({"cancel", "queues"}) == 2)
    return "--cancel ends the migration of entire vhosts, so it cannot be combined with --queues";
  if (count({"cancel"}) == 0 && count({"from", "to"}) != 1)
    return "migrate requires either --from URL or --to URL, even with --check or --finish";
  const std::string_view pattern = text_of(arguments, "queues");
  if (pattern.size() > limits::kShortStringBytesMax) return "--queues: the pattern must be at most 255 bytes long";
  const Result<Regex, std::string> regex = Regex::parse(pattern);
  return regex ? "" : "--queues: " + regex.error();
}

// Completes the URL with the password and the authorities that the options name.
Result<NodeUrl, std::string> rabbit_url_in(const JsonMap& arguments, const ToolEnvironment& environment) {
  if (std::string error = check_migrate_options(arguments); !error.empty()) return error;
  if (arguments.contains("cancel")) return NodeUrl();
  Result<NodeUrl, std::string> url =
      read_rabbit_url(std::string(text_of(arguments, arguments.contains("to") ? "to" : "from")));
  if (!url) return url;
  if (const std::string file(text_of(arguments, "password_file")); !file.empty() || url->password.empty()) {
    const FileContent text = file.empty() ? to_user_text(environment.read_password().value_or(""), kStandardInput)
                                          : environment.read_text(file);
    if (!text) return fmt::format("the password of user '{}': {}", url->user, text.error().text);
    url->password = text->substr(0, text->find('\n'));
  }
  if (url->password.empty())
    return fmt::format("user '{}' needs a password: in the URL, from --password-file, or on standard input", url->user);
  // The node has another working directory.
  if (const std::string_view file = text_of(arguments, "cacertfile"); !file.empty())
    url->ca_file = std::filesystem::absolute(file).string();
  return url;
}

}  // namespace

int run_migrate(const Invocation& invocation, NodeClient& client, const ToolEnvironment& environment) {
  const Result<NodeUrl, std::string> url = rabbit_url_in(invocation.arguments, environment);
  if (url) return Migration(invocation, client, environment, *url).run();
  environment.err(fmt::format("Error:\n{}\n", url.error()));
  return manage::kUsage;
}

}  // namespace warren::ctl
