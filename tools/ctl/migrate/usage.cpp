#include "tools/ctl/migrate/usage.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <set>

#include "base/text/utf8.hpp"
#include "tools/ctl/migrate/definitions.hpp"

namespace warren::ctl {
namespace {

constexpr std::string_view kUnavailableReason = "the queue is unavailable, so its length is unknown";
constexpr std::string_view kMigrationLabel = "Warren migration";

using Login = std::pair<std::string_view, std::string_view>;  // vhost and user

Login login_of(const JsonMap& connection) { return {text_of(connection, "vhost"), text_of(connection, "user")}; }

// Counts the links that were connected during the whole listing. A link gets a new name whenever it reconnects.
std::map<Login, std::int64_t> count_links(const JsonList& rows_before, const JsonList& rows_after) {
  std::set<std::string_view> names;
  for (const JsonValue& row : rows_before) names.insert(text_of(fields_of(row), "local_connection"));
  names.erase("");
  std::map<Login, std::int64_t> links;
  for (const JsonValue& value : rows_after) {
    const JsonMap& row = fields_of(value);
    // The queues of a link share its connection, which counts once.
    if (names.erase(text_of(row, "local_connection")) != 0) ++links[{text_of(row, "vhost"), text_of(row, "peer_user")}];
  }
  return links;
}

// Returns why messages remain in a queue or delayed exchange that no link reads; empty: none remain.
std::string_view reason_without_link(const Usage& source, const QueueName& name, std::int64_t messages) {
  const auto is_stream = source.is_stream.find(name);
  if (is_stream != source.is_stream.end()) return messages != 0 || is_stream->second ? "it was not imported" : "";
  if (messages == kUnknownCount) return "that node does not report a message count";
  return messages != 0 ? "the messages move when they are due" : "";
}

}  // namespace

bool Usage::is_unavailable(const QueueName& queue) const {
  const auto count = messages.find(queue);
  return count != messages.end() && count->second == kUnknownCount && is_stream.contains(queue);
}

bool Usage::has_unavailable_queues() const {
  return std::ranges::any_of(is_stream, [this](const auto& one) { return is_unavailable(one.first); });
}

QueueName queue_of(const JsonValue& row) {
  return QueueName(text_of(fields_of(row), "vhost"), text_of(fields_of(row), "queue"));
}

// ---- queues ----

void add_queue(std::string_view vhost, const JsonMap& queue, const MigrationScope& scope, Usage& usage) {
  if (is_skipped_queue(queue) || !scope.has_queue(vhost, text_of(queue, "name"))) return;
  const QueueName name(vhost, text_of(queue, "name"));
  const bool is_stream = text_of(queue, "type") == "stream";
  // RabbitMQ has no totals for a stream. The link that copies it finds its end.
  const std::int64_t count = integer_of(queue, "messages").value_or(is_stream ? 0 : kUnknownCount);
  usage.messages[name] = is_unavailable_queue(queue) ? kUnknownCount : count;
  usage.is_stream[name] = is_stream;
}

void add_rabbit_queues(const JsonList& counted, const JsonList& listed, const MigrationScope& scope, Usage& usage) {
  for (const JsonValue& queue : counted) add_queue(text_of(fields_of(queue), "vhost"), fields_of(queue), scope, usage);
  for (const JsonValue& value : listed) {
    const JsonMap& queue = fields_of(value);
    const QueueName name(text_of(queue, "vhost"), text_of(queue, "name"));
    if (usage.messages.contains(name) && !is_unavailable_queue(queue)) continue;
    add_queue(name.first, queue, scope, usage);
    if (const auto added = usage.messages.find(name); added != usage.messages.end()) added->second = kUnknownCount;
  }
}

void mark_unavailable(const Usage& source, JsonList& rows) {
  for (JsonValue& row : rows) {
    if (!row.is_object() || !source.is_unavailable(queue_of(row))) continue;
    row.get_object()["state"] = "unavailable";
    row.get_object()["reason"] = kUnavailableReason;
  }
}

std::map<QueueName, std::string> unfinished_queues(const Usage& source, const JsonList& rows) {
  std::map<QueueName, const JsonMap*> links;
  for (const JsonValue& row : rows) links[queue_of(row)] = &fields_of(row);
  std::map<QueueName, std::string> open;
  for (const auto& [name, messages] : source.messages) {
    const auto link = links.find(name);
    if (source.is_unavailable(name)) {
      open[name] = kUnavailableReason;
    } else if (link == links.end()) {
      if (const std::string_view reason = reason_without_link(source, name, messages); !reason.empty())
        open[name] = reason;
    } else {
      const bool has_unacked = messages != 0 && !(source.is_stream.contains(name) && source.is_stream.at(name));
      const std::string_view reason = text_of(*link->second, "reason");
      if (text_of(*link->second, "state") != "empty" || has_unacked)
        open[name] = reason.empty() ? "it still has messages" : reason;
    }
  }
  return open;
}

// ---- clients ----

JsonList merge_connections(JsonList detailed, const JsonList& tracked) {
  std::set<std::string> names;
  for (const JsonValue& one : detailed) names.emplace(text_of(fields_of(one), "name"));
  for (const JsonValue& one : tracked)
    if (!names.contains(std::string(text_of(fields_of(one), "name")))) detailed.push_back(one);
  return detailed;
}

JsonList without_own_connections(const JsonList& connections, const JsonList& rows_before, const JsonList& rows_after) {
  const auto is_labelled = [](const JsonMap& one) { return text_of(one, "user_provided_name") == kMigrationLabel; };
  std::map<Login, std::int64_t> own = count_links(rows_before, rows_after);
  std::map<Login, std::int64_t> candidates;
  for (const JsonValue& value : connections) {
    const JsonMap& one = fields_of(value);
    if (is_labelled(one))
      --own[login_of(one)];
    else if (lacks_details(one))
      ++candidates[login_of(one)];
  }
  JsonList others;
  for (const JsonValue& value : connections) {
    JsonMap one = fields_of(value);
    const Login login = login_of(fields_of(value));
    if (is_labelled(one) || (lacks_details(one) && candidates[login] <= own[login])) continue;
    if (lacks_details(one) && own[login] > 0) one[kOwnAmong] = own[login];
    others.emplace_back(std::move(one));
  }
  return others;
}

void add_clients(const JsonList& connections, const MigrationScope& scope, Usage& usage) {
  std::map<Login, std::int64_t> seen;  // of the connections among which some are the migration's
  for (const JsonValue& value : connections) {
    const JsonMap& one = fields_of(value);
    const std::string_view label = text_of(one, "user_provided_name");
    const bool is_own_link = (label.starts_with("Shovel ") || label.starts_with("Federation link")) &&
                             text_of(one, "host") == text_of(one, "peer_host");
    if (is_direct_connection(one) || is_own_link || !scope.has_vhost(text_of(one, "vhost"))) continue;
    const auto [vhost, user] = login_of(one);
    const std::int64_t own = integer_of(one, kOwnAmong).value_or(0);
    if (own == 0)
      usage.clients.push_back(printable_text(
          fmt::format("{} of user '{}'{}{}", text_of(one, "name"), user, label.empty() ? "" : ": ", label)));
    else if (++seen[login_of(one)] > own)
      usage.clients.push_back(printable_text(
          fmt::format("of user '{}' in vhost '{}', in addition to the migration's own connections", user, vhost)));
  }
}

}  // namespace warren::ctl
