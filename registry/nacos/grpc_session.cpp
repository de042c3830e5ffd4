#include "registry/nacos/grpc_session.hpp"

#include <fmt/core.h>

#include <algorithm>

namespace warren::registry::nacos {
namespace {

constexpr std::size_t kUnsentBytesMax = 128 << 10;
// Values of errorCode.
constexpr int kUnregistered = 301, kUnknownRequest = 302, kInvalidJson = 502;

}  // namespace

// ---- input ----

void GrpcSession::receive(std::string_view bytes, Instant now, std::vector<Input>& inputs) {
  for (const GrpcStreams::Message& message : streams_.receive(bytes, now)) {
    const std::optional<Payload> payload = read_payload(message.content());
    if (payload && is_set_up_) {
      received_at_ = now;
      asked_at_ = kNever;
    }
    if (!payload)
      streams_.refuse(message.stream, "the message is not valid protobuf");
    else if (message.stream == streams_.push_stream())
      on_stream_message(*payload);
    else if (on_request(message, *payload, inputs))
      continue;
    streams_.release(message.bytes.size());
  }
}

// Acknowledgements of pushes only show that the client lives.
void GrpcSession::on_stream_message(const Payload& payload) {
  if (payload.type != "ConnectionSetupRequest" || std::exchange(is_set_up_, true)) return;
  const Result<JsonMap, Error> request = read_object(payload.json);
  if (!request || !shared_.is_serving) return end();
  if (const JsonValue* abilities = request->if_contains("abilityTable"); abilities != nullptr && !abilities->is_null())
    push("SetupAckRequest", fields_of({{"abilityTable", JsonMap{{"supportPersistentInstanceByGrpc", true}}}}));
}

bool GrpcSession::on_request(const GrpcStreams::Message& message, const Payload& payload, std::vector<Input>& inputs) {
  const auto respond = [&](Text response) {
    streams_.send(message.stream, std::move(response));
    return false;
  };
  if (!shared_.is_serving || is_ending_)
    return respond(error_response({}, {Status::unavailable, "this node is not currently serving clients"}));
  if (payload.type == "ServerCheckRequest")
    return respond(success_response(
        "ServerCheckResponse", fields_of({{"connectionId", fmt::format("{}_{}_{}", received_at_, address_, client_)},
                                          {"supportAbilityNegotiation", true}})));
  if (!is_set_up_) return respond(error_response("ErrorResponse", kUnregistered, "Connection is unregistered."));
  if (payload.type == "HealthCheckRequest") return respond(success_response("HealthCheckResponse", {}));
  const Result<JsonMap, Error> request = read_object(payload.json);
  if (!request) return respond(error_response("ErrorResponse", kInvalidJson, request.error().text));
  std::optional<GrpcCall> read = read_grpc_call(payload.type, *request, spellings_);
  if (!read) return respond(error_response("ErrorResponse", kUnknownRequest, "this type of request is not supported"));
  if (!read->call) return respond(error_response(read->response_type, read->call.error()));
  const auto* subscription = std::get_if<Subscribe>(&*read->call);
  if (subscription != nullptr && subscription->on && !read->clusters.empty() && filters_ >= kFiltersMax)
    return respond(error_response(
        read->response_type,
        invalid(fmt::format("too many subscriptions filter by cluster (limit: {} per connection)", kFiltersMax))));
  const std::size_t records = record_bytes(*read->call);
  if (!share_.resize(share_.size() + records))
    return respond(error_response({}, {Status::unavailable, "too many large requests are in progress; try again"}));
  Call call = subscription == nullptr ? std::exchange(*read->call, CheckLogin{}) : *read->call;
  if (subscription != nullptr && !subscription->on && !ends_last_filter(*subscription, read->clusters))
    call = GetInstances{subscription->service};
  const std::string_view token =
      payload.token.empty() ? text_of(map_of(*request, "headers"), "accessToken") : payload.token;
  inputs.emplace_back(Request{client_, ++last_request_, {std::string(token)}, address_, std::move(call)});
  pending_.emplace(last_request_, Pending{message.stream, message.bytes.size() + records, *std::move(read)});
  return true;
}

void GrpcSession::change_filter(const Subscribe& call, const std::string& clusters) {
  const std::pair key(call.service, clusters);
  const bool has_changed = call.on ? subscriptions_.insert(key).second : subscriptions_.erase(key) != 0;
  if (has_changed && !clusters.empty()) {
    if (call.on)
      ++filters_;
    else
      --filters_;
  }
  if (!call.on) changed_lists_.erase(key);
}

bool GrpcSession::ends_last_filter(const Subscribe& call, const std::string& clusters) {
  change_filter(call, clusters);
  for (const auto& [id, pending] : pending_)
    if (const auto* added = std::get_if<Subscribe>(&*pending.call.call); added && added->on && !pending.outcome)
      if (added->service == call.service) return false;
  const auto other = subscriptions_.lower_bound({call.service, {}});
  return other == subscriptions_.end() || other->first != call.service;
}

// ---- from the registry ----

void GrpcSession::on(Response response) {
  Pending& pending = pending_.at(response.id);
  if (response.outcome || response.outcome.error().status == Status::not_found) share_.on_login();
  const auto* subscription = std::get_if<Subscribe>(&*pending.call.call);
  if (subscription != nullptr && (response.outcome || !subscription->on))
    change_filter(*subscription, pending.call.clusters);
  pending.outcome = std::move(response.outcome);
  answered_.push_back(response.id);
}

void GrpcSession::on_changed(const ListPtr& list) {
  for (auto at = subscriptions_.lower_bound({list->service, {}});
       at != subscriptions_.end() && at->first == list->service; ++at)
    changed_lists_[*at] = list;
}

// ---- time ----

bool GrpcSession::tick(Instant now) {
  const Instant timeout_ms = shared_.idle_timeout_ms;
  count_waiting();
  if (share_.is_overdue(now)) return false;
  if (now - streams_.stalled_since() > timeout_ms || now - asked_at_ > timeout_ms / 4) return false;
  if (now - received_at_ < timeout_ms || asked_at_ != kNever) return true;
  asked_at_ = now;
  push("ClientDetectionRequest", {});
  return is_set_up_;
}

void GrpcSession::count_waiting() {
  const auto part_of = [](const ListPtr& list) {
    std::size_t bytes = list->instances.size() * sizeof list->instances.front();
    for (const auto& [filter, json] : list->cached_json) bytes += json->size();
    return bytes / list.use_count();
  };
  waiting_bytes_ = 0;
  for (const auto& [subscription, list] : changed_lists_) waiting_bytes_ += part_of(list);
  for (const std::uint64_t id : answered_) {
    const Outcome& outcome = *pending_.at(id).outcome;
    if (!outcome) continue;
    if (const auto* list = std::get_if<ListPtr>(&*outcome)) waiting_bytes_ += part_of(*list);
    if (const auto* value = std::get_if<ValuePtr>(&*outcome))
      waiting_bytes_ += (*value)->content.size() / value->use_count();
  }
}

void GrpcSession::end() {
  if (!std::exchange(is_ending_, true)) push("ConnectResetRequest", {});
}

// ---- output ----

void GrpcSession::push(std::string_view type, Text fields) {
  fields.head.insert(0, fmt::format(R"({{"headers":{{}},"requestId":"{}")", ++last_push_));
  fields.tail += '}';
  streams_.send(streams_.push_stream(), write_payload(type, std::move(fields)));
}

bool GrpcSession::send_response() {
  if (answered_.empty() || streams_.unsent_bytes() > kUnsentBytesMax) return false;
  const auto [stream, bytes, call, outcome] = std::move(pending_.extract(answered_.front()).mapped());
  answered_.pop_front();
  streams_.release(bytes);
  if (!streams_.is_open(stream)) return true;
  streams_.send(stream, !*outcome ? error_response(call.response_type, outcome->error())
                                  : success_response(call.response_type,
                                                     call.write ? call.write(**outcome, shared_.values) : Text()));
  return true;
}

bool GrpcSession::send_push() {
  if (is_ending_ || streams_.has_unsent(streams_.push_stream())) return false;
  const bool has_any = !changed_values_.empty() || !changed_lists_.empty();
  if (!changed_values_.empty()) {
    const Name value = std::move(changed_values_.extract(changed_values_.begin()).value());
    for (const std::string_view tenant : spellings_.of(value)) {
      JsonMap fields{{"dataId", value.name}, {"group", value.group}};
      if (!tenant.empty()) fields["tenant"] = tenant;
      push("ConfigChangeNotifyRequest", fields_of(fields));
    }
  }
  if (!changed_lists_.empty()) {
    const auto next = changed_lists_.upper_bound(last_pushed_);
    const auto changed = changed_lists_.extract(next == changed_lists_.end() ? changed_lists_.begin() : next);
    last_pushed_ = changed.key();
    push("NotifySubscriberRequest", service_info_field(*changed.mapped(), {false, last_pushed_.second}));
  }
  return has_any;
}

void GrpcSession::write(std::string& out, std::size_t bytes, Instant now) {
  streams_.write(out, bytes, now);
  for (bool has_sent = true; has_sent && out.size() < bytes; streams_.write(out, bytes, now)) {
    has_sent = send_response();
    has_sent |= send_push();
  }
  if (answered_.empty() && changed_lists_.empty()) waiting_bytes_ = 0;
  if (!is_ending_ || out.size() >= bytes) return;
  streams_.close();
  streams_.write(out, bytes, now);
}

}  // namespace warren::registry::nacos
