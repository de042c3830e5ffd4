#include "shovel/link.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

namespace warren::shovel {
namespace {

using broker::session::LinkRole;

constexpr Instant kDrainTimeout_ms = 2000;
constexpr Instant kNextUriDelay_ms = 100;
constexpr Instant kReportEach_ms = 1000;
constexpr Instant kLogEach_ms = 60'000;
// An idle link frees larger buffers.
constexpr std::size_t kIdleBufferBytesMax = 4096;

std::string connection_name(const LinkKey& key) {
  if (key.kind == LinkKind::shovel) return "Shovel " + key.name;
  return key.kind == LinkKind::migration ? "Warren migration"
                                         : fmt::format("Federation link (upstream: {})", key.upstream);
}

LinkRole role_of(LinkKind kind) {
  if (kind == LinkKind::shovel) return LinkRole::shovel;
  return kind == LinkKind::migration ? LinkRole::migration : LinkRole::federation;
}

}  // namespace

Link::Link(Plan plan, std::uint32_t number, Environment& environment)
    : plan_(std::move(plan)),
      environment_(environment),
      status_{.plan = plan_, .is_here = true, .changed_at = environment.now.wall_s},
      last_socket_(SocketId{number} << 32) {
  for (End& end : ends_) end.uri = environment_.rng.below(uris_of(end).size());
}

// ---- inputs ----

Link::End* Link::find(SocketId socket) {
  const auto found = std::ranges::find(ends_, socket, &End::socket);
  return found == ends_.end() || found->client == nullptr ? nullptr : &*found;
}

void Link::on_bytes(SocketId socket, std::string_view bytes) {
  if (End* end = find(socket)) end->client->on_bytes(bytes);
}

void Link::on_written(SocketId socket, ByteBuffer buffer) {
  if (End* end = find(socket)) end->spare = std::move(buffer);
}

void Link::on_closed(SocketId socket, std::string reason) {
  if (End* end = find(socket)) end->client->fail({0, std::move(reason)});
}

void Link::restart() {
  status_.state = LinkState::starting;
  status_.reason.clear();
  next_delay_ms_ = 0;
  prefetch_max_ = UINT16_MAX;
  if (phase_ == Phase::waiting) phase_ends_at_ = now();
  drain();
}

void Link::stop() {
  is_stopping_ = true;
  drain();
}

void Link::on_source_event(const Received& event) {
  if (ignores_deliveries_ && event.as<amqp::BasicDeliver>()) return;
  if (const auto* delivery = event.as<amqp::BasicDeliver>(); delivery != nullptr && phase_ != Phase::connecting)
    return forward({event.message, delivery->delivery_tag, delivery->redelivered, {}, event.dropped_body_bytes()});
  if (event.as<amqp::BasicCancel>()) {
    consumer_tag_.clear();
    fail_at(ends_[0], "the queue was deleted, or is unavailable");
  } else if (const auto* close = event.as<amqp::ChannelClose>()) {
    source().close();
    fail_at(ends_[0], close->reply_text);
  }
}

void Link::on_destination_event(const Received& event) {
  if (event.channel == kDataChannel) return relay_->on_event(event);
  if (const auto* close = event.as<amqp::ChannelClose>()) fail_at(ends_[1], close->reply_text);
}

// ---- phases ----

void Link::step() {
  if (finish_at_ <= now()) finish();
  if (phase_ == Phase::waiting && !is_stopping_ && !is_finished_ && phase_ends_at_ <= now()) connect();
  if (phase_ != Phase::waiting) {
    check_connections();
    move_messages();
    if (phase_ == Phase::draining) close_when_drained();
    flush_sockets();
    if (source().failure() != nullptr && destination().failure() != nullptr) disconnect();
  }
  if (report_at_ <= now() || has_stopped()) report_progress();
}

Instant Link::deadline() const {
  const Instant own = std::min(report_at_, finish_at_);
  if (phase_ == Phase::waiting) return is_finished_ ? own : std::min(own, phase_ends_at_);
  const Instant of_phase = phase_ == Phase::started    ? std::min(poll_at_, relay_->retry_at())
                           : phase_ == Phase::draining ? phase_ends_at_
                                                       : kNever;
  return std::min({own, of_phase, ends_[0].client->deadline(), ends_[1].client->deadline()});
}

std::string Link::local_name(const End& end) const {
  return fmt::format("<{}.{}.{}>", environment_.node_name, end.socket >> 32, end.socket & UINT32_MAX);
}

void Link::connect() {
  for (End& end : ends_) {
    const Uri& uri = uris_of(end)[end.uri];
    const auto on_event = &end == &ends_[0] ? &Link::on_source_event : &Link::on_destination_event;
    end.client =
        std::make_unique<Client>(uri, connection_name(plan_.key), environment_.now, std::bind_front(on_event, this));
    if (!uri.is_local()) end.client->set_body_limit(environment_.max_message_size);
    end.socket = ++last_socket_;
    end.spare.emplace();
    environment_.effects.emplace_back(Connect{end.socket,
                                              uri,
                                              {.name = local_name(end),
                                               .loopback = true,
                                               .address = {},
                                               .link = role_of(plan_.key.kind),
                                               .user = local_user_of(uri)},
                                              plan_.key.vhost});
  }
  status_.source = ends_[0].uri;
  status_.destination = ends_[1].uri;
  relay_.emplace(source(), destination(), settings(), environment_.now);
  is_reading_ = true;
  ignores_deliveries_ = false;
  phase_ = Phase::connecting;
}

void Link::check_connections() {
  for (End& end : ends_) {
    end.client->tick();
    const Failure* failure = end.client->failure();
    if (failure == nullptr || phase_ >= Phase::draining) continue;
    if (&end == &ends_[0] && learn_from(*failure)) return Link::restart();
    fail_at(end, failure->text);
    const std::size_t uris = uris_of(end).size();
    end.uri = (end.uri + 1) % uris;
    if (status_.failures % uris != 0) next_delay_ms_ = kNextUriDelay_ms;
    // Brokers disconnect a client that does not read, and that counts towards delivery limits.
    if (&end == &ends_[0] && !is_reading_) prefetch_max_ = std::min(prefetch_max_, relay_->size() / 2 + 1);
  }
  if (phase_ != Phase::connecting || !source().is_open() || !destination().is_open()) return;
  phase_ = Phase::started;
  start();
}

void Link::move_messages() {
  if (phase_ == Phase::started && relay_->retry_at() <= now()) {
    log_problem(relay_->refusal());
    relay_->begin_retry();
    prepare_destination([this] { relay_->retry(); });
  }
  const Relay::Confirmed confirmed = relay_->flush();
  status_.forwarded += confirmed.routed;
  status_.unroutable += confirmed.unroutable;
  on_confirmed(confirmed.routed + confirmed.unroutable);
  if (phase_ == Phase::started) poll_at_ = poll();
}

void Link::set_running() {
  if (phase_ != Phase::started) return;
  status_.state = LinkState::running;
  status_.reason.clear();
  status_.changed_at = environment_.now.wall_s;
  environment_.effects.emplace_back(LogLine(fmt::format("{} is running from {} to {}", subject_of(plan_.key),
                                                        source().uri().shown, destination().uri().shown),
                                            LogLevel::info, LogCategory::federation));
}

void Link::fail_at(const End& end, std::string_view reason) {
  fail(fmt::format("{} {}: {}", &end == &ends_[0] ? "source" : "destination", end.client->uri().shown, reason));
}

void Link::fail(std::string reason) {
  if (phase_ >= Phase::draining) return;
  if (std::exchange(status_.state, LinkState::terminated) != LinkState::terminated) {
    status_.changed_at = environment_.now.wall_s;
    quiet_until_ = 0;
  }
  ++status_.failures;
  log_problem(status_.reason = std::move(reason));
  next_delay_ms_ = settings().reconnect_delay_ms == 0 ? kNever : settings().reconnect_delay_ms;
  drain();
}

void Link::drain() {
  if (phase_ != Phase::connecting && phase_ != Phase::started) return;
  phase_ = Phase::draining;
  phase_ends_at_ = now() + kDrainTimeout_ms;
  cancel();
}

void Link::close_when_drained() {
  const bool may_move = relay_->has_unconfirmed() || (!relay_->empty() && relay_->refusal().empty());
  const bool is_busy = source().has_calls() || (may_move && destination().is_open());
  if (is_busy && now() < phase_ends_at_) return;
  for (End& end : ends_) end.client->close();
  phase_ = Phase::closing;
}

void Link::flush_sockets() {
  for (End& end : ends_) {
    if (!end.spare) continue;
    if (relay_->empty() && end.spare->capacity() > kIdleBufferBytesMax) end.spare->release();
    if (end.client->has_output())
      environment_.effects.emplace_back(
          Write{end.socket, end.client->take_output(*std::exchange(end.spare, std::nullopt))});
  }
  // A partial body counts only while the destination can end the wait. Otherwise a long message would never arrive.
  const bool awaits_destination = destination().blocked() || (!relay_->empty() && relay_->refusal().empty());
  const std::size_t held = relay_->bytes() + (awaits_destination ? source().partial_body_bytes() : 0);
  const bool may_read = held < environment_.held_bytes_max || !source().is_open();
  if (std::exchange(is_reading_, may_read) == may_read) return;
  source().set_reading(may_read);
  environment_.effects.emplace_back(SetReading{ends_[0].socket, may_read});
}

void Link::disconnect() {
  relay_.reset();
  for (End& end : ends_) {
    end.client.reset();
    end.spare.reset();
    environment_.effects.emplace_back(Close{end.socket});
  }
  phase_ = Phase::waiting;
  phase_ends_at_ = next_delay_ms_ == kNever ? kNever : now() + next_delay_ms_;
  report_at_ = now();
}

// ---- for the kinds of links ----

VhostId Link::vhost() const {
  const broker::VhostDefinition* found = environment_.catalog.find_vhost(plan_.key.vhost);
  return found == nullptr ? VhostId() : found->id;
}

void Link::ensure_queue(Client& client, amqp::QueueDeclare wanted, std::function<void(std::uint32_t)> then) {
  const Client::Handler on_declared = [then](const Received& reply) {
    then(reply.as<amqp::QueueDeclareOk>()->message_count);
  };
  client.call(
      kControlChannel, amqp::QueueDeclare{.queue = wanted.queue, .passive = true}, on_declared,
      [&client, wanted, on_declared](const amqp::ChannelClose&) { client.call(kControlChannel, wanted, on_declared); });
}

void Link::consume(amqp::BasicConsume method, std::uint64_t prefetch_max, Then then, Client::ErrorHandler on_error) {
  if (phase_ != Phase::started) return;
  const std::uint64_t wanted = settings().prefetch == 0 ? UINT16_MAX : settings().prefetch;
  const auto prefetch = static_cast<std::uint16_t>(std::min({wanted, prefetch_max, prefetch_max_}));
  method.no_ack = settings().ack_mode == AckMode::no_ack;
  consumer_tag_ = method.consumer_tag;
  if (on_error)
    on_error = [this, report = std::move(on_error)](const amqp::ChannelClose& error) {
      consumer_tag_.clear();
      report(error);
    };
  source().call(kDataChannel, amqp::BasicQos{.prefetch_count = prefetch});
  const auto on_consuming = [then](const Received&) {
    if (then) then();
  };
  source().call(kDataChannel, method, on_consuming, std::move(on_error));
}

void Link::cancel() {
  const std::string tag = std::exchange(consumer_tag_, {});
  if (tag.empty() || !source().is_open()) return;
  // Without acks a connection holds no messages, and an ignored delivery would be lost.
  ignores_deliveries_ = keeps_consumer() && settings().ack_mode != AckMode::no_ack;
  if (!ignores_deliveries_) source().call(kDataChannel, amqp::BasicCancel{tag});
}

// ---- progress ----

std::optional<std::uint64_t> Link::committed_mark(const std::string& name) const {
  const auto* parameter = broker::find_parameter(environment_.catalog.parameters(vhost()), component(), plan_.key.name);
  if (parameter == nullptr || parameter->id != plan_.parameter_id) return std::nullopt;
  const auto found = std::ranges::lower_bound(parameter->progress, name, {}, &broker::ProgressMark::name);
  return found != parameter->progress.end() && found->name == name ? std::optional(found->value) : std::nullopt;
}

std::optional<std::uint64_t> Link::mark(const std::string& name) const {
  const auto found = marks_.find(name);
  return found == marks_.end() ? committed_mark(name) : found->second;
}

void Link::set_mark(const std::string& name, std::uint64_t value) {
  marks_[name] = value;
  if (report_at_ == kNever) report_at_ = now();
}

void Link::finish() {
  is_finished_ = true;
  finish_at_ = kNever;
  report_at_ = now();
  drain();
}

void Link::report_progress() {
  constexpr std::size_t kMarksPerCommandMax = 200;
  broker::SetProgress report{.vhost = plan_.key.vhost,
                             .component = std::string(component()),
                             .name = plan_.key.name,
                             .id = plan_.parameter_id,
                             .is_finished = is_finished_ && phase_ == Phase::waiting};
  std::erase_if(marks_, [this](const auto& one) { return committed_mark(one.first) == one.second; });
  for (const auto& [name, value] : marks_)
    if (report.marks.size() < kMarksPerCommandMax) report.marks.push_back({name, value});
  report_at_ = report.marks.empty() && !report.is_finished ? kNever : now() + kReportEach_ms;
  if (report_at_ != kNever) environment_.effects.emplace_back(broker::Command(std::move(report)));
}

// ---- status ----

LinkStatus Link::status() const {
  LinkStatus status = status_;
  if (phase_ != Phase::started || status.state != LinkState::running) return status;
  status.local_connection = local_name(ends_[1]);
  status.pending = relay_->size();
  status.reason = relay_->refusal();
  if (!is_reading_ && !status.reason.empty()) status.reason += "; all later messages are held up";
  if (const std::optional<std::string>& why = ends_[1].client->blocked()) {
    status.state = LinkState::blocked;
    status.reason = "the destination is blocked: " + *why;
  }
  return status;
}

void Link::log_problem(const std::string& text) {
  if (now() < quiet_until_ || text.empty()) return;
  quiet_until_ = now() + kLogEach_ms;
  environment_.effects.emplace_back(
      LogLine(subject_of(plan_.key) + ": " + text, LogLevel::warning, LogCategory::federation));
}

}  // namespace warren::shovel
