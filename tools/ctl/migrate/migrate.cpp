#include "tools/ctl/migrate/migrate.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <filesystem>
#include <set>
#include <sstream>

#include "base/text/url.hpp"
#include "base/text/utf8.hpp"
#include "tools/ctl/migrate/brokers.hpp"
#include "tools/ctl/migrate/progress.hpp"
#include "tools/ctl/migrate/quorum_ttl.hpp"

namespace warren::ctl {
namespace {

constexpr std::int64_t kWatchEach_ms = 250;
constexpr std::int64_t kUsageEach_ms = 5000;
constexpr std::int64_t kPrintEach_ms = 5000;  // without a terminal
// RabbitMQ's statistics are up to two of its intervals old.
constexpr std::int64_t kSettle_ms = 12'000;

QueueName queue_of(const JsonValue& row) {
  return QueueName(text_of(fields_of(row), "vhost"), text_of(fields_of(row), "queue"));
}

std::int64_t count_in_state(const JsonList& rows, std::string_view state) {
  return std::ranges::count(rows, state, [](const JsonValue& row) { return text_of(fields_of(row), "state"); });
}

class Migration {
 public:
  Migration(const Invocation& invocation, NodeClient& client, const ToolEnvironment& environment, NodeUrl url)
      : invocation_(invocation), client_(client), environment_(environment), brokers_(client, std::move(url)) {}

  int run() {
    const int code = flag("cancel")    ? cancel()
                     : !read_brokers() ? 0
                     : flag("check")   ? check()
                     : flag("finish")  ? finish()
                                       : start();
    if (brokers_.ok()) return code;
    environment_.err(fmt::format("Error:\n{}\n", brokers_.take_error()));
    return manage::kUnavailable;
  }

 private:
  bool flag(std::string_view name) const { return flag_of(invocation_.arguments, name); }
  void say(const std::string& line) {
    if (brokers_.ok()) environment_.out(line + '\n');
    drawn_lines_ = 0;
  }
  bool is_timed_out() const {
    return invocation_.common.timeout_s &&
           static_cast<double>(client_.now_ms() - started_ms_) > *invocation_.common.timeout_s * 1000;
  }
  std::string_view source_name() const { return is_outbound_ ? "Warren" : "RabbitMQ"; }
  std::string_view direction() const { return is_outbound_ ? "to" : "from"; }
  bool is_peer_warren() const { return text_of(survey_.overview, "product_name") == "Warren"; }
  std::string_view peer_version() const { return text_of(survey_.overview, "rabbitmq_version"); }
  Usage source_usage() { return is_outbound_ ? brokers_.warren_usage() : brokers_.rabbit_usage(); }

  // ---- definitions ----

  bool read_brokers() {
    present_ = brokers_.warren_definitions();
    if (is_outbound_) remove_link_objects(present_);
    survey_ = brokers_.survey();
    if (!brokers_.ok()) return false;
    name_ = "rabbitmq";
    for (const JsonValue& one : list_of(survey_.definitions, "global_parameters"))
      if (text_of(fields_of(one), "name") == "internal_cluster_id") name_ = text_of(fields_of(one), "value");
    const JsonMap cluster = fields_of(brokers_.ask_warren("cluster_status"));
    if (is_peer_warren() &&
        std::ranges::count(list_of(cluster, "running_nodes"), JsonValue(text_of(survey_.overview, "node"))) != 0)
      brokers_.fail("the URL leads to this cluster itself");
    return brokers_.ok();
  }

  JsonList refused_of(const JsonMap& definitions) {
    return brokers_.warren_rows("check_definitions", {{"definitions", to_json(definitions)}});
  }

  // `policies`: the export whose policies the moved queues will have.
  std::vector<Finding> new_ttls(const JsonMap& policies) const {
    return is_outbound_ ? std::vector<Finding>() : new_quorum_ttls(survey_.definitions, policies, peer_version());
  }

  int check() {
    say(fmt::format("{} {} at {}:{} has {} vhosts and {} queues.", is_peer_warren() ? "Warren as" : "RabbitMQ",
                    peer_version(), brokers_.rabbit().host, brokers_.rabbit().port,
                    list_of(survey_.definitions, "vhosts").size(), survey_.queues.size()));
    std::vector<Finding> findings = (is_outbound_ ? findings_of_return : findings_of)(survey_, present_);
    for (Finding& finding : new_ttls(survey_.definitions)) findings.push_back(std::move(finding));
    for (const JsonValue& row : is_outbound_ ? JsonList() : refused_of(survey_.definitions))
      findings.push_back({fmt::format("Not imported: {}", text_of(fields_of(row), "error")),
                          "Change it on RabbitMQ, or define a replacement with that name on Warren.", true});
    for (const Finding& finding : findings)
      say(fmt::format("{}: {}\n    {}", finding.is_serious ? "problem" : "note", finding.text, finding.advice));
    if (findings.empty()) say("Everything carries over.");
    return std::ranges::any_of(findings, &Finding::is_serious) ? manage::kDataError : manage::kOk;
  }

  // `replaces`: also users, permissions and policies that Warren has.
  void copy_definitions(bool replaces, bool with_links) {
    std::vector<Finding> ttls = new_ttls(survey_.definitions);
    if (ttls.empty() && !replaces) ttls = new_ttls(present_);
    if (!ttls.empty())
      return brokers_.fail(
          fmt::format("{}, so no definitions were copied. {}", ttls.front().text, ttls.front().advice));
    JsonMap wanted = is_outbound_ ? missing_definitions(present_, survey_.definitions)
                                  : missing_definitions(survey_.definitions, replaces ? JsonMap() : present_);
    if (is_outbound_ || !with_links) remove_links(wanted);
    if (is_outbound_) return export_definitions(wanted);
    // The definitions that refer to a refused one are refused in the next round.
    for (JsonList refused; !(refused = refused_of(wanted)).empty();) remove_refused(wanted, refused);
    brokers_.ask_warren("import_definitions", {{"definitions", to_json(wanted)}});
  }

  // One by one, because RabbitMQ stops at the first that it refuses.
  void export_definitions(const JsonMap& wanted) {
    for (const auto& [list, definitions] : wanted)
      for (const JsonValue& one : definitions.get_array()) {
        if (!brokers_.ok() || list == "global_parameters") break;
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

  JsonList amqp_uris() {
    const NodeUrl& url = brokers_.rabbit();
    std::vector<std::string> addresses;
    std::istringstream given{std::string(text_of(invocation_.arguments, "amqp"))};
    for (std::string one; std::getline(given, one, ',');) addresses.push_back(one);
    if (addresses.empty()) addresses = amqp_addresses(survey_.overview, url.host, url.has_tls);
    if (addresses.empty()) brokers_.fail("RabbitMQ lists no suitable listener for AMQP; give its address with --amqp");
    JsonList uris;
    for (std::string& uri : addresses) {
      if (uri.find('@') == uri.npos && uri.find("://") != uri.npos)
        uri.insert(uri.find("://") + 3, encode_percent(url.user) + ':' + encode_percent(url.password) + '@');
      if (uri.starts_with("amqps") && !url.ca_file.empty())
        uri += (uri.find('?') == uri.npos ? "?cacertfile=" : "&cacertfile=") + encode_percent(url.ca_file);
      uris.emplace_back(uri);
    }
    return uris;
  }

  void set_migration(std::string_view vhost, std::string_view name, const JsonMap& value) {
    brokers_.ask_warren("set_migration", {{"vhost", vhost}, {"name", name}, {"value", to_json(value)}});
  }

  std::vector<std::string> vhosts() const {
    std::vector<std::string> names;
    for (const JsonValue& vhost : list_of(is_outbound_ ? present_ : survey_.definitions, "vhosts"))
      names.emplace_back(text_of(fields_of(vhost), "name"));
    return names;
  }

  // `running`: rows whose vhosts keep their settings.
  void start_vhosts(const JsonList& running) {
    std::set<std::string> kept;
    for (const JsonValue& row : running) kept.insert(queue_of(row).first);
    const bool may_impersonate = to_json(survey_.user["tags"]).find("impersonator") != std::string::npos;
    const JsonMap value{{"direction", direction()},
                        {"uri", amqp_uris()},
                        {"node", client_.name()},
                        {"is-warren", is_peer_warren()},
                        {"may-impersonate", may_impersonate}};
    for (const std::string& vhost : vhosts())
      if (!kept.contains(vhost)) set_migration(vhost, name_, value);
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
    return rows;
  }

  int start() {
    check();
    // The nodes know only their own queue, and the wrong way to read a source can lose its messages.
    if (!conflicts_of(survey_, present_).empty()) brokers_.fail("queues of the same name differ; nothing was changed");
    Usage source = source_usage();
    const bool is_resumed = !rows_of(source).empty();
    say(is_resumed ? "Resuming: copying new definitions ..." : "Copying the definitions ...");
    copy_definitions(!is_resumed, false);
    start_vhosts({});
    say("The nodes move the messages until --finish or --cancel, also without this command. Move consumers first, then "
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
      copy_definitions(false, false);
      start_vhosts(rows_of(next));
    }
    if (brokers_.ok()) source = std::move(next);
  }

  int watch(Usage source) {
    std::string last_error;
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
      const bool is_drained = count_in_state(rows, "empty") + count_in_state(rows, "full") == std::ssize(rows);
      const bool is_last = flag("no_wait") ? has_started : is_drained && source.clients.empty();
      if (brokers_.ok()) draw(rows, is_last);
      if (brokers_.ok() && is_last) {
        if (!flag("no_wait"))
          say(fmt::format("{} has no clients. To end the migration, repeat this command with --finish.",
                          source_name()));
        return failed == 0 ? manage::kOk : manage::kUnavailable;
      }
      // A long list of queues is expensive for RabbitMQ.
      if (client_.now_ms() >= refreshed_ms + kUsageEach_ms + 2 * std::ssize(source.messages)) {
        refresh(source);
        refreshed_ms = client_.now_ms();
      }
      if (const std::string error = brokers_.take_error(); !error.empty() && error != last_error)
        say("Waiting: " + (last_error = error));
    }
    say("The time is up. The migration continues.");
    return manage::kTemporary;
  }

  // ---- the end ----

  int cancel() {
    const JsonList running = brokers_.warren_rows("list_migrations");
    for (const JsonValue& row : running)
      set_migration(text_of(fields_of(row), "vhost"), text_of(fields_of(row), "name"), {});
    say(fmt::format("Ended the migration of {} vhosts. All messages stay where they are.", running.size()));
    return manage::kOk;
  }

  // Returns, for each queue of the source that is not done, the reason.
  static std::map<QueueName, std::string> unfinished(Usage& source, const JsonList& rows) {
    std::map<QueueName, std::string> open;
    for (const auto& [name, messages] : source.messages)
      if (messages != 0)
        open[name] = name.second.starts_with(kDelayedPrefix) ? "they move when they are due" : "it was not imported";
    for (const JsonValue& value : rows) {
      const JsonMap& row = fields_of(value);
      const QueueName name = queue_of(value);
      const bool has_unacked = source.messages[name] != 0 && !source.is_stream[name];
      open[name] = text_of(row, "reason").empty() ? "it still has messages" : text_of(row, "reason");
      if (text_of(row, "state") == "empty" && !has_unacked) open.erase(name);
    }
    return open;
  }

  // Waits as long as the work that is left gets less.
  JsonList settle(Usage& source) {
    // The source's statistics must show all clients that were there at the start.
    const std::int64_t trusted_ms = started_ms_ + (is_outbound_ || is_peer_warren() ? 0 : kSettle_ms / 2);
    std::pair<std::size_t, std::int64_t> least{SIZE_MAX, INT64_MAX};
    for (std::int64_t until_ms = 0;; client_.pause_ms(kWatchEach_ms + std::ssize(source.messages) / 5)) {
      source = source_usage();
      JsonList rows = rows_of(source);
      std::pair<std::size_t, std::int64_t> work{unfinished(source, rows).size(), 0};
      for (const JsonValue& row : rows) work.second += integer_of(fields_of(row), "left").value_or(0);
      if (work < least) until_ms = client_.now_ms() + kSettle_ms;
      least = std::min(least, work);
      const bool is_done =
          work.first == 0 && (flag("force") || (source.clients.empty() && client_.now_ms() >= trusted_ms));
      if (is_done || !brokers_.ok() || is_timed_out() || client_.now_ms() > until_ms) return rows;
    }
  }

  int finish() {
    Usage source = source_usage();
    JsonList rows = rows_of(source);
    if (rows.empty() && !source.is_stream.empty())
      brokers_.fail(fmt::format("no migration {} this broker runs", direction()));
    copy_definitions(false, false);
    start_vhosts(rows);
    brokers_.ask_warren("restart_federation_link", {{"id", "migrations"}});
    rows = settle(source);
    Usage destination = is_outbound_ ? brokers_.rabbit_usage() : brokers_.warren_usage();
    std::map<QueueName, std::int64_t> moved;
    for (const JsonValue& row : rows) moved[queue_of(row)] = integer_of(fields_of(row), "moved").value_or(0);
    const std::map<QueueName, std::string> open = unfinished(source, rows);
    constexpr std::string_view kLine = "{:<12} {:<28} {:>10} {:>10} {:>10}  {}";
    say(fmt::format(kLine, "vhost", "queue", source_name(), "moved", is_outbound_ ? "RabbitMQ" : "Warren", "result"));
    for (const auto& [name, messages] : source.messages)
      say(fmt::format(kLine, printable_text(name.first), printable_text(name.second), messages, moved[name],
                      destination.messages[name],
                      open.contains(name)      ? open.at(name)
                      : source.is_stream[name] ? "copied"
                                               : "ok"));
    if (is_outbound_) say("RabbitMQ has confirmed all moved messages, but its counts can be some seconds old.");
    for (const std::string& client : source.clients)
      say(fmt::format("{} still has the client {}", source_name(), client));
    if ((!open.empty() || !source.clients.empty()) && !flag("force"))
      brokers_.fail(fmt::format(
          "{} queues are not done, and {} clients have not moved. The migration continues; --force ends it anyway",
          open.size(), source.clients.size()));
    if (!is_outbound_ && read_brokers()) copy_definitions(false, true);
    for (const std::string& vhost : vhosts()) set_migration(vhost, name_, {});
    say(fmt::format("The migration is finished. {} can be stopped.", source_name()));
    return manage::kOk;
  }

  const Invocation& invocation_;
  NodeClient& client_;
  const ToolEnvironment& environment_;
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

}  // namespace

int run_migrate(const Invocation& invocation, NodeClient& client, const ToolEnvironment& environment) {
  const JsonMap& arguments = invocation.arguments;
  const auto count = [&](std::initializer_list<std::string_view> names) {
    return std::ranges::count_if(names, [&](std::string_view name) { return arguments.contains(name); });
  };
  Result<NodeUrl, std::string> url =
      read_rabbit_url(std::string(text_of(arguments, arguments.contains("to") ? "to" : "from")));
  if (arguments.contains("cancel"))
    url = NodeUrl();
  else if (count({"from", "to"}) != 1)
    url = std::string("migrate needs either --from URL or --to URL, also with --check and --finish");
  if (count({"check", "no_wait", "finish", "cancel"}) > 1 || count({"force"}) > count({"finish"}))
    url = std::string("--check, --no-wait, --finish and --cancel exclude each other, and --force needs --finish");
  if (!url) {
    environment.err(fmt::format("Error:\n{}\n", url.error()));
    return manage::kUsage;
  }
  // The node has another working directory.
  if (const std::string_view file = text_of(arguments, "cacertfile"); !file.empty())
    url->ca_file = std::filesystem::absolute(file).string();
  return Migration(invocation, client, environment, *url).run();
}

}  // namespace warren::ctl
