#include "cluster/membership/cluster_search.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <utility>
#include <variant>

namespace warren::cluster {
namespace {

constexpr Instant kRejectedMax_ms = 8000;
constexpr int kStatusTimeout_ms = 1000;
constexpr int kJoinTimeout_ms = 8000;
// Logs what the node waits for if that takes longer than this, and again when it changes.
constexpr Instant kLogAfter_ms = 1500;
constexpr Instant kLogAgain_ms = 10'000;
constexpr std::string_view kInvalidResponse = "the node sent an invalid response";

FormationSettings formation_settings(const ClusterSearchSettings& settings) {
  return {{.name = settings.name, .incarnation = settings.incarnation, .started_at = settings.started_at},
          settings.source};
}

}  // namespace

ClusterSearch::ClusterSearch(const ClusterSearchSettings& settings, Instant now)
    : settings_(settings), formation_(formation_settings(settings), now), log_at_(now + kLogAfter_ms) {
  formation_.set_seeds(settings.seeds, now);
}

void ClusterSearch::force_bootstrap() {
  if (needed_data_.empty()) return formation_.force_bootstrap();
  discards_data_ = true;
}

std::string ClusterSearch::waits_for(Instant now) const {
  return needed_data_.empty() ? formation_.describe_missing(now) : "its data: " + needed_data_;
}

void ClusterSearch::step(Instant now, ClusterSearchEffects& effects) {
  if (is_joining_) return;
  using Action = FormationDecision::Action;
  const FormationDecision decision = formation_.decide(now);
  switch (decision.action) {
    case Action::fail: effects.error = decision.error; return;
    case Action::bootstrap:
      effects.log.emplace_back("formation: bootstrapping a new cluster");
      effects.identity = founder_identity(settings_.name, settings_.generation);
      effects.identity->is_provisional = decision.is_provisional;
      return;
    case Action::join:
      is_joining_ = true;
      if (decision.lost_incarnation == 0) return ask_to_join(decision.seed, effects);
      return call(decision.seed, CallKind::rejoin,
                  encode(RejoinRequest{settings_.name, decision.lost_incarnation, discards_data_}), effects);
    case Action::wait: break;
  }
  for (const std::string& seed : decision.seeds_to_query)
    call(seed, CallKind::status, encode(FormationRequest{settings_.name}), effects);
  log_status(now, effects);
}

void ClusterSearch::log_status(Instant now, ClusterSearchEffects& effects) {
  if (now < log_at_) return;
  std::string status = waits_for(now);
  if (status == logged_status_) return;
  log_at_ = now + kLogAgain_ms;
  std::string line = "formation: waiting for " + status;
  if (!formation_.has_found_cluster())
    line += fmt::format(". To bootstrap a cluster without waiting, run 'warrenctl -n {} force_boot'", settings_.name);
  effects.log.push_back({std::move(line), needed_data_.empty() ? LogLevel::info : LogLevel::error});
  logged_status_ = std::move(status);
}

std::string ClusterSearch::on_request(std::string_view request) const {
  FormationMessage message;
  if (!decode(request, message) || !std::holds_alternative<FormationRequest>(message)) return {};
  return encode(formation_.response());
}

// ---- requests to seeds ----

void ClusterSearch::call(const std::string& seed, CallKind kind, std::string request, ClusterSearchEffects& effects) {
  pending_calls_[++last_call_] = {seed, kind};
  std::string to = seed;
  for (const std::string& configured : settings_.seeds)
    if (seed_name(configured) == seed) to = configured;
  effects.calls.push_back(
      {last_call_, std::move(to), std::move(request), kind == CallKind::status ? kStatusTimeout_ms : kJoinTimeout_ms});
}

void ClusterSearch::ask_to_join(const std::string& seed, ClusterSearchEffects& effects) {
  call(seed, CallKind::join,
       encode(JoinRequest{.name = settings_.name,
                          .kind = settings_.kind,
                          .host = host_of_node(settings_.name),
                          .port = settings_.cluster_port,
                          .feature_level = settings_.feature_level}),
       effects);
}

void ClusterSearch::on_result(const RpcResult& result, Instant now, ClusterSearchEffects& effects) {
  const auto found = pending_calls_.find(result.call);
  if (found == pending_calls_.end()) return;
  const PendingCall pending = std::move(found->second);
  pending_calls_.erase(found);
  if (pending.kind == CallKind::status) return on_status(pending.seed, result, now);
  is_joining_ = false;
  if (!result.ok) return formation_.on_failure(pending.seed, {result.text, result.error_kind}, now);
  if (pending.kind == CallKind::rejoin) return on_rejoin_response(pending.seed, result.text, now, effects);
  on_join_response(pending.seed, result.text, now, effects);
}

void ClusterSearch::on_status(const std::string& seed, const RpcResult& result, Instant now) {
  if (!result.ok) return formation_.on_failure(seed, {result.text, result.error_kind}, now);
  FormationMessage message;
  const auto* response = decode(result.text, message) ? std::get_if<FormationResponse>(&message) : nullptr;
  if (response == nullptr) return formation_.on_failure(seed, {"invalid response"}, now);
  formation_.on_response(seed, *response, now);
}

// The cluster has a member of this name that has run before. Its data is lost, and a new member replaces it.
void ClusterSearch::on_rejoin_response(const std::string& seed, const std::string& text, Instant now,
                                       ClusterSearchEffects& effects) {
  FormationMessage message;
  const auto* response = decode(text, message) ? std::get_if<RejoinResponse>(&message) : nullptr;
  if (response == nullptr) return on_rejected(seed, std::string(kInvalidResponse), now, effects);
  if (response->needs_data) {
    needed_data_ = response->error;
    rejected_since_ = kNever;
    return formation_.on_failure(seed, {response->error}, now);
  }
  if (!response->error.empty()) return on_rejected(seed, response->error, now, effects);
  effects.log.push_back({fmt::format("formation: the cluster already has a member with this node's name, but the data "
                                     "directory is new: joining as a new member{}{}",
                                     response->lost_data_warning.empty() ? "" : ". ", response->lost_data_warning),
                         LogLevel::warning});
  is_joining_ = true;
  ask_to_join(seed, effects);
}

void ClusterSearch::on_join_response(const std::string& seed, const std::string& text, Instant now,
                                     ClusterSearchEffects& effects) {
  RpcMessage message;
  const auto* response = decode(text, message) ? std::get_if<JoinResponse>(&message) : nullptr;
  if (response == nullptr) return on_rejected(seed, std::string(kInvalidResponse), now, effects);
  if (!response->error.empty()) return on_rejected(seed, response->error, now, effects);
  effects.identity = member_identity(settings_.name, settings_.kind, *response);
}

// A cluster rejects a join during another membership change, and until it notices the end of this node's last process.
void ClusterSearch::on_rejected(const std::string& seed, const std::string& why, Instant now,
                                ClusterSearchEffects& effects) {
  // A stopped broker is awaited for as long as one that is down.
  rejected_since_ = why == kNotServing ? kNever : std::min(rejected_since_, now);
  if (rejected_since_ <= now - kRejectedMax_ms) effects.error = why;
  formation_.on_failure(seed, {why}, now);
}

}  // namespace warren::cluster
