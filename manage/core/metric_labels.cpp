#include "manage/core/metric_labels.hpp"

#include <algorithm>
#include <utility>

#include "base/text/utf8.hpp"
#include "broker/queue/queue_types.hpp"
#include "shovel/status.hpp"

namespace warren::manage {
namespace {

constexpr bool is_plain(char c) { return c >= ' ' && c <= '~' && c != '"' && c != '\\'; }

// Writes the character at the start of the text, and returns its length. Prometheus rejects a whole scrape with invalid
// UTF-8.
std::size_t write_special(std::string_view text, std::string& out) {
  const char c = text.front();
  const std::size_t bytes = utf8_sequence_bytes(text);
  if (bytes == 0)
    out += kUtf8Replacement;
  else if (c == '\n')
    out += "\\n";
  else if (c == '"' || c == '\\')
    (out += '\\') += c;
  else
    out.append(text, 0, bytes);
  return bytes == 0 ? 1 : bytes;
}

}  // namespace

LabelWriter& LabelWriter::add(std::string_view name, std::string_view value) {
  if (!std::exchange(is_first_, false)) out_ += ',';
  out_.append(name).append("=\"");
  while (!value.empty()) {
    const std::size_t plain = std::ranges::find_if_not(value, is_plain) - value.begin();
    out_.append(value, 0, plain);
    value.remove_prefix(plain);
    if (!value.empty()) value.remove_prefix(write_special(value, out_));
  }
  out_ += '"';
  return *this;
}

void write_labels(const QueueListing& queue, std::string& out) {
  LabelWriter labels(out);
  labels.add("vhost", vhost_name(queue.catalog, queue.definition.vhost)).add("queue", queue.definition.name);
  if (queue.definition.is_partition()) labels.add("partition", std::to_string(queue.definition.partitioning->number));
}

// A delayed exchange may have the name of a queue.
void write_labels(const MemberStats& queue, std::string& out) {
  write_labels(QueueListing{queue.catalog, queue.definition, nullptr}, out);
  LabelWriter(out += ',').add("type", broker::queue_type_name(queue.definition.type));
}

// RabbitMQ calls the process of a connection `channel`.
void write_labels(const SessionListing& connection, std::string& out) {
  const broker::session::SessionState& state = connection.session.session_state();
  LabelWriter(out)
      .add("channel", session_pid(node_name(connection.catalog, state.self.node), state.self.id))
      .add("connection", state.client.name);
}

void write_labels(const ChannelListing& channel, std::string& out) {
  const SessionRef& self = channel.session.session_state().self;
  LabelWriter(out).add("channel",
                       opaque_pid(node_name(channel.catalog, self.node), self.id.value, channel.channel.ref.number));
}

void write_labels(const QueueTypeStats& type, std::string& out) {
  out.append(kProtocolLabel).append(1, ',');
  LabelWriter(out).add("queue_type", type.type);
}

void write_labels(const DeadLetterStats& dead, std::string& out) {
  LabelWriter(out).add("queue_type", kClassicQueue).add("dead_letter_strategy", dead.strategy);
}

void write_labels(const RemovalStats& removed, std::string& out) {
  LabelWriter(out).add("reason", name_of(removed.reason));
}

void write_labels(const CertificateStats& certificate, std::string& out) {
  LabelWriter(out).add("protocol", certificate.protocol).add("file", certificate.file);
}

void write_labels(const BackendStatus& backend, std::string& out) { LabelWriter(out).add("backend", backend.name); }

void write_labels(const PeerStats& peer, std::string& out) { LabelWriter(out).add("peer", peer.name); }

void write_labels(const VhostStats& vhost, std::string& out) { LabelWriter(out).add("vhost", vhost.definition.name); }

void write_labels(const DelayedStats& exchange, std::string& out) {
  const broker::QueueDefinition& queue = exchange.held.definition;
  LabelWriter(out).add("vhost", vhost_name(exchange.held.catalog, queue.vhost)).add("exchange", queue.name);
}

void write_labels(const LinkStats& link, std::string& out) {
  constexpr std::string_view kKinds[] = {"shovel", "exchange", "queue", "migration"};
  const shovel::LinkKey& key = link.status.plan.key;
  LabelWriter(out)
      .add("vhost", key.vhost)
      .add("kind", kKinds[static_cast<std::size_t>(key.kind)])
      .add("name", key.name)
      .add("upstream", key.upstream)
      .add("id", id_of(key));
}

void write_labels(const ExchangeStats& exchange, std::string& out) {
  const broker::ExchangeDefinition& definition = exchange.exchange.definition;
  LabelWriter(out)
      .add("vhost", vhost_name(exchange.catalog, definition.vhost))
      .add("exchange", definition.name)
      .add("type", definition.type);
}

}  // namespace warren::manage
