#include "tests/broker/session/transcript.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <optional>
#include <sstream>
#include <utility>
#include <variant>

#include "amqp/codec.hpp"
#include "amqp/frame_writer.hpp"
#include "broker/catalog/codec/catalog_snapshot.hpp"
#include "tests/broker/catalog/peer_states.hpp"
#include "tests/broker/queue/queue_fixture.hpp"
#include "tests/broker/session/message_text.hpp"
#include "tests/broker/session/method_reader.hpp"

namespace warren::broker::session::testing {
namespace {

std::string_view take_word(std::string_view& rest) {
  const std::string_view word = rest.substr(0, rest.find(' '));
  rest.remove_prefix(std::min(rest.size(), word.size() + 1));
  return word;
}

constexpr std::string_view kCapabilities =
    "authentication_failure_close=true, consumer_cancel_notify=true, connection.blocked=true";

ChannelNumber channel_number(std::string_view word) { return static_cast<ChannelNumber>(std::stoi(std::string(word))); }

}  // namespace

std::vector<std::string> Transcript::run_input(std::string_view input) {
  lines_.clear();
  if (step_units_ != 0) fixture_.context.work.refill(step_units_);
  if (!dispatch_input(input)) return {"not understood: " + std::string(input)};
  reroute();
  session_.end_step(fixture_.context);
  add_output();
  add_queue_commands();
  add_probes();
  add_proposals();
  for (const LogLine& line : std::exchange(fixture_.log, {}))
    if (line.category == LogCategory::connection && line.level >= LogLevel::warning) add_line("log " + line.text);
  if (session_.wants_close() && !std::exchange(closes_socket_, true)) add_line("closes the socket");
  return std::exchange(lines_, {});
}

void Transcript::reroute() {
  SessionContext& context = fixture_.context;
  while (context.provisional.is_due(context))
    if (const auto rerouted = context.provisional.next(context); rerouted && !session_.deliver(*rerouted, context))
      enqueue_added(*rerouted, 0, context);
}

bool Transcript::on_definitions(std::string_view rest) {
  ClusterState cluster_state;
  if (rest != "current") cluster_state.current_until = 0;
  cluster_state.is_stale_for_long = rest == "stale for long";
  cluster_state.has_disc_node = rest != "stale without a disc node";
  fixture_.catalog.set_cluster_state(cluster_state);
  reroute();
  session_.on_peer_change(WaitsEnded{}, fixture_.context);
  return rest == "current" || rest.starts_with("stale");
}

bool Transcript::on_split(std::string_view rest) {
  Catalog& catalog = fixture_.catalog;
  if (rest == "begins") {
    if (!before_split_.read_snapshot(catalog_snapshot(catalog))) return false;
    catalog.start_generation({.founder = kSelf.node, .id = 77});
    return true;
  }
  if (rest != "lost") return false;
  catalog.reset();
  return before_split_.restore(catalog).warnings.empty();
}

bool Transcript::dispatch_input(std::string_view input) {
  const std::string_view input_kind = take_word(input);
  if (input_kind == "client") return on_client(input);
  if (input_kind == "queue") return on_queue(input);
  if (input_kind == "late") return take_word(input) == "queue" && on_queue(input, true);
  if (input_kind == "controller") return on_controller();
  if (input_kind == "open") return open_session(input == "deaf" ? "" : kCapabilities);
  if (input_kind == "declared") return declare_queue(input), true;
  if (input_kind == "deleted") return delete_queue(input), true;
  if (input_kind == "node") return on_node(input);
  if (input_kind == "definitions") return on_definitions(input);
  if (input_kind == "bound") {
    const VhostId vhost = fixture_.catalog.find_vhost("/")->id;
    const std::string queue(take_word(input));
    return apply(Bind{vhost, std::string(input), DestinationKind::queue, queue, "", {}}), true;
  }
  if (input_kind == "split") return on_split(input);
  if (input_kind == "mirrored") return add_mirror_policy(input), true;
  if (input_kind == "moved") return on_owner_change(input);
  if (input_kind == "user") {
    fixture_.apply(PutUser{{std::string(input), hash_password(input, 1), {}}});
    return true;
  }
  if (input_kind == "vhost") {
    fixture_.apply(AddVhost{std::string(input)});
    return true;
  }
  if (input_kind == "traced") {
    fixture_.apply(SetVhostMetadata{"/", {.tracing = input == "on"}});
    return true;
  }
  if (input_kind == "permission") return on_permission(input);
  if (input_kind == "topic") return on_topic(input);
  if (input_kind == "limit") {
    fixture_.apply(SetVhostLimits{"/", {{}, static_cast<std::uint32_t>(std::stoul(std::string(input)))}});
    return true;
  }
  if (input_kind == "alarm") {
    fixture_.context.alarms = input == "memory" ? kMemoryAlarm : kNoAlarm;
    session_.update_reading(fixture_.context);
    return true;
  }
  if (input_kind == "storage") {
    fixture_.context.publishers_paused = input == "behind";
    session_.update_reading(fixture_.context);
    return true;
  }
  if (input_kind == "budget") {
    step_units_ = std::stoll(std::string(input));
    return true;
  }
  if (input_kind == "turn") return run_turn(), true;
  if (input_kind == "pass") {
    fixture_.now.instant_ms += std::stoll(std::string(input));
    if (session_.next_deadline() <= fixture_.now.instant_ms) session_.tick(fixture_.context);
    return true;
  }
  return false;
}

void Transcript::run_turn() {
  session_.take_turn(fixture_.context);
  Ring<UnfinishedCommit>& commits = fixture_.context.unfinished_commits;
  if (commits.empty()) return;
  continue_commit(commits.front(), fixture_.context);
  if (commits.front().publishes.empty()) commits.pop_front();
}

bool Transcript::open_session(std::string_view capabilities) {
  ByteBuffer bytes;
  bytes.append(amqp::kProtocolHeader);
  for (const std::string& method :
       {"connection.start-ok mechanism='PLAIN' response='\\x00guest\\x00guest' locale='en_US' "
        "client-properties={capabilities={" +
            std::string(capabilities) + "}}",
        std::string("connection.tune-ok channel-max=100 frame-max=131072 heartbeat=0"),
        std::string("connection.open virtual-host='/'")})
    append_method_text(bytes, 0, method);
  append_method_text(bytes, 1, "channel.open");
  receive(bytes.view());
  session_.output().clear();
  return session_.running();
}

bool Transcript::on_client(std::string_view rest) {
  if (rest == "sends AMQP 0-9-1") return receive(amqp::kProtocolHeader), true;
  if (rest.starts_with("sends ")) {
    rest.remove_prefix(6);
    return receive(take_quoted(rest)), true;
  }
  if (rest == "reads nothing") return session_.on_output_taken(1, fixture_.context), true;
  if (rest == "reads some") return session_.on_partial_send(fixture_.context), true;
  if (rest == "is gone") return session_.on_disconnect(fixture_.context), true;
  const ChannelNumber channel = channel_number(take_word(rest));
  ByteBuffer bytes;
  if (rest.starts_with("content ")) {
    rest.remove_prefix(8);
    const std::string body = take_quoted(rest);
    amqp::append_content_header_frame(bytes, channel, body.size(), amqp::kNoProperties);
    if (!body.empty()) amqp::append_body_frame(bytes, channel, body);
  } else if (rest == "heartbeat") {
    amqp::append_heartbeat(bytes);
  } else if (!append_method_text(bytes, channel, rest)) {
    return false;
  }
  receive(bytes.view());
  return true;
}

// "q to 1: event". `late`: of the previous epoch.
bool Transcript::on_queue(std::string_view rest, bool late) {
  const std::string_view name = take_word(rest);
  if (take_word(rest) != "to") return false;
  std::string_view channel = take_word(rest);
  if (!channel.ends_with(':')) return false;
  channel.remove_suffix(1);
  QueueRef queue{{}, Epoch(1)};
  for (const auto& [id, known] : queue_names_)
    if (known == name) queue.id = id;
  if (const QueueDefinition* definition = fixture_.catalog.queue(queue.id)) queue = definition->ref;
  if (late) --queue.epoch.value;
  const auto ref = channels_.find(channel_number(channel));
  std::optional<QueueEvent> event =
      parse_event(queue, ref == channels_.end() ? ChannelRef{1, channel_number(channel)} : ref->second, rest);
  if (!event) return false;
  session_.deliver(*event, fixture_.context);
  return true;
}

// "PATTERN": a policy mirrors such queues on all nodes. "PATTERN alone": it allows one node only.
void Transcript::add_mirror_policy(std::string_view rest) {
  const std::string pattern(take_word(rest));
  fixture_.add_mirror_policy(pattern, rest == "alone" ? 1 : 0);
}

// "QUEUE", "QUEUE on NODE", "QUEUE on NODE durable".
void Transcript::declare_queue(std::string_view rest) {
  const std::string name(take_word(rest));
  NodeId owner = kNode;
  if (take_word(rest) == "on") owner = fixture_.catalog.find_node(take_word(rest))->id;
  queue_names_[fixture_.declare_queue(name, owner, rest == "durable").id] = name;
}

// "QUEUE": another session deleted it.
void Transcript::delete_queue(std::string_view rest) {
  fixture_.apply(DeleteQueue{fixture_.catalog.find_queue(fixture_.catalog.find_vhost("/")->id, rest)->ref.id});
}

// "NODE" adds a running node. "NODE down": the controller has committed that it is down. "NODE lost": its process and
// all messages in transit are lost. "NODE unresponsive": it is unresponsive and may return. "NODE failed": it is
// considered failed, having been unresponsive for the wait limit. "NODE returns": the same process runs again. "NODE
// again": a new process runs.
bool Transcript::on_node(std::string_view rest) {
  const std::string name(take_word(rest));
  if (rest.empty()) return fixture_.add_node(name), true;
  const NodeId node = fixture_.catalog.find_node(name)->id;
  if (rest == "answers") {
    for (const ReplyConsumerCheck& probe : std::exchange(probes_, {})) {
      SessionMessage answer{probe.requester, ReplyConsumerStatus{probe.requesting_channel, false}};
      session_.deliver(answer, fixture_.context);
    }
    return true;
  }
  if (rest == "down") return apply(NodeDown{node, 1}), true;
  if (rest == "again") return apply(NodeUp{node, 2, "", 0}), true;
  if (rest == "lost") return session_.on_peer_change(NodeLoss{node}, fixture_.context), true;
  if (rest == "unresponsive") return apply(NodeDown{node, 1, false, true}), true;
  if (rest == "failed") {
    fixture_.catalog.set_peers(broker::testing::failed({node}));
    return session_.on_peer_change(NodeLoss{node, false}, fixture_.context), true;
  }
  if (rest == "returns") {
    fixture_.catalog.set_peers({});
    apply(NodeUp{node, 1, "", 0});
    return session_.on_peer_change(NodeResolved{{node, false}}, fixture_.context), true;
  }
  if (rest == "ended") {
    apply(NodeDown{node, 1});
    return session_.on_peer_change(NodeResolved{{node, true}}, fixture_.context), true;
  }
  if (rest == "restarted") return session_.on_peer_change(ForwardedPublishesLost{node}, fixture_.context), true;
  return false;
}

// "QUEUE to NODE": the queue is transferred. "announced": the session gets all owner changes since the last time. After
// "at least": it may have missed earlier ones.
bool Transcript::on_owner_change(std::string_view rest) {
  constexpr std::string_view at_least = "at least ";
  const bool missed = rest.starts_with(at_least);
  if (missed) rest.remove_prefix(at_least.size());
  if (rest != "announced") {
    const QueueDefinition* queue = fixture_.catalog.find_queue(fixture_.catalog.find_vhost("/")->id, take_word(rest));
    if (queue == nullptr || take_word(rest) != "to") return false;
    apply(TransferOwner{queue->ref.id, queue->ref.epoch, fixture_.catalog.find_node(rest)->id});
  }
  if (missed) session_.on_peer_change(MovesMissed{owner_changes_}, fixture_.context);
  session_.on_peer_change(OwnersMoved{owner_changes_}, fixture_.context);
  owner_changes_.clear();
  return true;
}

void Transcript::apply(const Command& command) {
  for (const Change& change : fixture_.apply(command).changes)
    if (const auto* moved = std::get_if<OwnerChanged>(&change)) owner_changes_.push_back(*moved);
}

// "'CONFIGURE' 'WRITE' 'READ'".
bool Transcript::on_permission(std::string_view rest) {
  SetPermission permission{"/", "guest", {}, {}, {}};
  for (std::string* pattern : {&permission.configure, &permission.write, &permission.read}) {
    *pattern = take_quoted(rest);
    rest.remove_prefix(std::min<std::size_t>(rest.size(), 1));
  }
  fixture_.apply(permission);
  return true;
}

// "'EXCHANGE' 'WRITE' 'READ'".
bool Transcript::on_topic(std::string_view rest) {
  SetTopicPermission permission{"/", "guest", {}, {}, {}};
  for (std::string* text : {&permission.exchange, &permission.write, &permission.read}) {
    *text = take_quoted(rest);
    rest.remove_prefix(std::min<std::size_t>(rest.size(), 1));
  }
  fixture_.apply(permission);
  return true;
}

// The controller applies all pending proposals.
bool Transcript::on_controller() {
  if (pending_proposals_.empty()) return false;
  for (CatalogProposal& proposal : std::exchange(pending_proposals_, {})) {
    Result<CatalogChanges, ClientError> applied = fixture_.catalog.apply(proposal.command);
    ProposalReply reply{proposal.channel, {}, applied.ok() && !applied->changes.empty()};
    if (!applied) reply.error = applied.error();
    SessionMessage message{proposal.from, std::move(reply)};
    if (proposal.from.id) session_.deliver(message, fixture_.context);
  }
  return true;
}

// ---- reactions of the session ----

void Transcript::add_output() {
  Output& out = session_.output();
  std::string bytes;
  std::size_t at = 0;
  for (const BodySlice& piece : out.slices()) {
    bytes += out.bytes().view().substr(at, piece.offset - at);
    at = piece.offset;
    bytes += piece.message->body().substr(piece.first, piece.bytes);
  }
  bytes += out.bytes().view().substr(at);
  out.clear();
  std::string_view rest = bytes;
  if (rest.starts_with("AMQP")) {
    add_line(fmt::format("client is sent AMQP {} {} {} {}", +rest[4], +rest[5], +rest[6], +rest[7]));
    rest.remove_prefix(amqp::kProtocolHeaderBytes);
  }
  amqp::FrameReader reader;
  reader.set_frame_max(0);
  reader.feed(rest);
  amqp::Frame frame;
  while (reader.next(frame) == amqp::FrameReader::ReadStatus::frame) add_frame(frame);
}

void Transcript::add_frame(const amqp::Frame& frame) {
  if (frame.is(amqp::FrameType::heartbeat)) return add_line("client 0 heartbeat");
  if (frame.is(amqp::FrameType::body))
    return add_line(fmt::format("client {} body '{}'", frame.channel, frame.payload));
  if (frame.is(amqp::FrameType::header))
    return add_line(
        fmt::format("client {} content of {} bytes", frame.channel, load_big<std::uint64_t>(frame.payload.data() + 4)));
  amqp::Method method;
  if (amqp::decode_method(frame.payload, method) != amqp::DecodeStatus::ok) return add_line("client is sent no method");
  add_line(fmt::format("client {} {}", frame.channel, amqp::print(method)));
}

std::string Transcript::queue_name(QueueRef queue) {
  if (const QueueDefinition* definition = fixture_.catalog.queue(queue.id)) queue_names_[queue.id] = definition->name;
  return queue_names_[queue.id] + (queue.epoch.value < 2 ? "" : fmt::format(" in epoch {}", queue.epoch.value));
}

void Transcript::add_queue_commands() {
  for (const AddressedCommand& addressed : std::exchange(fixture_.queue_commands, {})) {
    std::visit(
        [this](const auto& command) {
          if constexpr (requires { command.channel; }) channels_[command.channel.number] = command.channel;
        },
        addressed.command);
    add_line(fmt::format("queue {}: {}", queue_name(addressed.to), print(addressed.command)));
  }
}

void Transcript::add_probes() {
  for (const SessionMessage& message : std::exchange(fixture_.session_messages, {})) {
    const auto* probe = std::get_if<ReplyConsumerCheck>(&message.content);
    if (probe == nullptr || message.to.id) continue;
    probes_.push_back(*probe);
    add_line(fmt::format("node {}: probe", fixture_.catalog.node(message.to.node)->name));
  }
}

void Transcript::add_proposals() {
  for (CatalogProposal& proposal : std::exchange(fixture_.proposals, {})) {
    if (const auto* removal = std::get_if<DeleteQueue>(&proposal.command))
      add_line("controller: delete queue " + queue_name({removal->queue, {}}));
    else
      add_line("controller: " + print(proposal.command));
    pending_proposals_.push_back(std::move(proposal));
  }
}

// ---- comparing ----

namespace {

// An expected line may end with "..." if the rest does not matter.
bool matches(std::string_view expected, std::string_view actual) {
  return expected.ends_with("...") ? actual.starts_with(expected.substr(0, expected.size() - 3)) : expected == actual;
}

bool matches(const std::vector<std::string>& expected, const std::vector<std::string>& actual) {
  if (expected.size() != actual.size()) return false;
  for (std::size_t i = 0; i < expected.size(); ++i)
    if (!matches(expected[i], actual[i])) return false;
  return true;
}

}  // namespace

std::string transcript_differences(std::string_view text) {
  std::string found;
  std::optional<Transcript> transcript(std::in_place);
  std::string input;
  std::vector<std::string> expected;
  const auto close = [&] {
    if (input.empty()) return;
    const std::vector<std::string> actual = transcript->run_input(input);
    if (matches(expected, actual)) return;
    found += fmt::format("after: {}\n", input);
    for (const std::string& line : expected) found += fmt::format("  said {}\n", line);
    for (const std::string& line : actual) found += fmt::format("  done {}\n", line);
  };
  std::istringstream lines{std::string(text)};
  for (std::string line; std::getline(lines, line);) {
    if (line.empty() || line.starts_with('#')) continue;
    if (line == "anew") {
      close();
      input.clear();
      transcript.emplace();
      continue;
    }
    if (line.starts_with(' ')) {
      expected.push_back(line.substr(line.find_first_not_of(' ')));
      continue;
    }
    close();
    input = line;
    expected.clear();
  }
  close();
  return found;
}

}  // namespace warren::broker::session::testing
