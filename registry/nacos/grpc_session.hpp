// The state machine for one Nacos gRPC client: converts received bytes into registry inputs, and registry outputs into
// bytes. A session lasts as long as its TCP connection.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "registry/nacos/grpc_calls.hpp"
#include "registry/nacos/grpc_streams.hpp"
#include "registry/nacos/payload.hpp"

namespace warren::registry::nacos {

// State shared by all gRPC connections of a node.
struct SharedState {
  InputBudget budget = {};
  ValueCache values = {};
  Instant idle_timeout_ms = 20'000;  // a client that is idle for this long gets a liveness check
  bool is_serving = false;
};

// Responses and pushes are serialized only when the client has read the earlier ones, and only the newest instance list
// of each service is kept. So a slow client holds little memory.
class GrpcSession {
 public:
  static constexpr std::size_t kFiltersMax = 1024;  // limit on subscriptions with a cluster filter

  // Requires: `shared` outlives this.
  GrpcSession(ClientId client, std::string address, SharedState& shared, Instant now)
      : client_(client), address_(std::move(address)), shared_(shared), share_(shared.budget), received_at_(now) {}

  // Whether receive() may be called. False if more calls are pending than streams are allowed, which happens only if
  // the client resets its calls.
  bool wants_input() const { return pending_.size() <= GrpcStreams::kStreamsMax; }
  // Parses bytes from the client, and appends the complete requests to `inputs`.
  void receive(std::string_view bytes, Instant now, std::vector<Input>& inputs);
  void on(Response response);
  void on_changed(const ListPtr& list);
  void on_changed(const Name& value) { changed_values_.insert(value); }
  // Must be called about once a second. Returns false if the client is unresponsive or stalled, and must be
  // disconnected.
  bool tick(Instant now);
  // Tells the client to reconnect to any node, and ends the connection.
  void end();

  // Appends pending output to `out`, until none is left or `out` holds about `bytes` bytes.
  void write(std::string& out, std::size_t bytes, Instant now);
  bool has_unsent() const { return streams_.unsent_bytes() != 0; }
  std::size_t held_output_bytes() const { return streams_.held_bytes() + waiting_bytes_; }
  bool was_sent_away() const { return is_ending_; }
  bool has_login() const { return share_.has_login(); }
  // Whether the connection must be closed once its output is written.
  bool has_ended() const { return streams_.has_ended(); }

 private:
  struct Pending {
    GrpcStreams::StreamId stream = 0;
    std::size_t bytes = 0;  // size of the request
    // The translated request. Its `call` member is kept only for a subscription.
    GrpcCall call;
    std::optional<Outcome> outcome = {};
  };

  // Handles a unary request, and returns whether it is now pending.
  bool on_request(const GrpcStreams::Message& message, const Payload& payload, std::vector<Input>& inputs);
  void on_stream_message(const Payload& payload);
  void change_filter(const Subscribe& call, const std::string& clusters);
  // Ends a subscription, and returns whether it was this client's last one to the service, counting pending ones.
  bool ends_last_filter(const Subscribe& call, const std::string& clusters);
  // Recomputes `waiting_bytes_`.
  void count_waiting();
  void push(std::string_view type, Text fields);
  // Send the next response or push. Both return false if there was nothing to send.
  bool send_response();
  bool send_push();

  const ClientId client_;
  const std::string address_;
  SharedState& shared_;
  InputShare share_;
  GrpcStreams streams_{share_};
  std::uint64_t last_request_ = 0;
  std::map<std::uint64_t, Pending> pending_;
  std::deque<std::uint64_t> answered_;                    // the keys of the pending requests that have an outcome
  std::set<std::pair<Name, std::string>> subscriptions_;  // the client's subscriptions, as (service, cluster filter)
  std::size_t filters_ = 0;                               // number of subscriptions with a cluster filter
  Spellings spellings_;
  std::map<std::pair<Name, std::string>, ListPtr> changed_lists_;  // lists to push, by subscription
  std::set<Name> changed_values_;
  // The subscription that was pushed last, after which the round-robin continues.
  std::pair<Name, std::string> last_pushed_;
  std::uint64_t last_push_ = 0;
  std::size_t waiting_bytes_ = 0;  // this client's share of the unsent lists and values, as of the last tick
  Instant received_at_;
  Instant asked_at_ = kNever;  // when the liveness check was sent
  bool is_set_up_ = false;
  bool is_ending_ = false;
};

}  // namespace warren::registry::nacos
