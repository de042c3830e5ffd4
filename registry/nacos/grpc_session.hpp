// One Nacos client over gRPC as a state machine: bytes in, inputs of the registry out, and back. The TCP connection is
// the session.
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

// Shared by the connections of a node.
struct SharedState {
  InputBudget budget = {};
  ValueCache values = {};
  Instant idle_timeout_ms = 20'000;  // then the client is asked whether it lives
  bool is_serving = false;
};

// Responses and pushes become text only when the client has read the former ones, and of the lists of a service only
// the newest is kept. So a slow client holds little memory.
class GrpcSession {
 public:
  static constexpr std::size_t kFiltersMax = 1024;  // subscriptions that name clusters

  // Requires: `shared` outlives this.
  GrpcSession(ClientId client, std::string address, SharedState& shared, Instant now)
      : client_(client), address_(std::move(address)), shared_(shared), share_(shared.budget), received_at_(now) {}

  // Whether receive() may be called. Only a client that resets its calls has more of them pending than streams.
  bool wants_input() const { return pending_.size() <= GrpcStreams::kStreamsMax; }
  // Appends the requests.
  void receive(std::string_view bytes, Instant now, std::vector<Input>& inputs);
  void on(Response response);
  void on_changed(const ListPtr& list);
  void on_changed(const Name& value) { changed_values_.insert(value); }
  // Must be called about once a second. Returns false if the client is silent or stalled, and must be closed.
  bool tick(Instant now);
  // Tells the client to connect again, to any node, and ends the connection.
  void end();

  // Appends output until there is no more for now, or `out` has about this size.
  void write(std::string& out, std::size_t bytes, Instant now);
  bool has_unsent() const { return streams_.unsent_bytes() != 0; }
  std::size_t held_output_bytes() const { return streams_.held_bytes() + waiting_bytes_; }
  bool was_sent_away() const { return is_ending_; }
  bool has_login() const { return share_.has_login(); }
  // The connection must be closed when its output is written.
  bool has_ended() const { return streams_.has_ended(); }

 private:
  struct Pending {
    GrpcStreams::StreamId stream = 0;
    std::size_t bytes = 0;  // of the request
    GrpcCall call;          // only a subscription keeps its Call
    std::optional<Outcome> outcome = {};
  };

  // Returns whether the request is pending.
  bool on_request(const GrpcStreams::Message& message, const Payload& payload, std::vector<Input>& inputs);
  void on_stream_message(const Payload& payload);
  void change_filter(const Subscribe& call, const std::string& clusters);
  // Ends a subscription, and returns whether the service has no other, not even a pending one.
  bool ends_last_filter(const Subscribe& call, const std::string& clusters);
  // Sets `waiting_bytes_`.
  void count_waiting();
  void push(std::string_view type, Text fields);
  // These return false if they had nothing to send.
  bool send_response();
  bool send_push();

  const ClientId client_;
  const std::string address_;
  SharedState& shared_;
  InputShare share_;
  GrpcStreams streams_{share_};
  std::uint64_t last_request_ = 0;
  std::map<std::uint64_t, Pending> pending_;
  std::deque<std::uint64_t> answered_;                    // those with an outcome
  std::set<std::pair<Name, std::string>> subscriptions_;  // with their clusters
  std::size_t filters_ = 0;                               // those that name any
  Spellings spellings_;
  std::map<std::pair<Name, std::string>, ListPtr> changed_lists_;  // by subscription
  std::set<Name> changed_values_;
  std::pair<Name, std::string> last_pushed_;  // subscriptions take turns
  std::uint64_t last_push_ = 0;
  std::size_t waiting_bytes_ = 0;  // this client's part of the lists and values that wait for it, at the last tick
  Instant received_at_;
  Instant asked_at_ = kNever;  // whether the client lives
  bool is_set_up_ = false;
  bool is_ending_ = false;
};

}  // namespace warren::registry::nacos
