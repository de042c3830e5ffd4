#include "broker/queue/removal_recorder.hpp"
#include "base/text/words.hpp"

#include <fmt/core.h>

#include <algorithm>

namespace warren::broker {
namespace {

// Completes "..., because". Empty for the reasons that users ask for.
std::string_view cause_of(RemovalReason reason) {
  switch (reason) {
    case RemovalReason::dead_letter_unroutable: return "its dead-letter exchange is missing or routes them to no queue";
    case RemovalReason::dead_letter_cycle: return "dead-lettering them would form a cycle";
    case RemovalReason::dead_letter_unconfirmed:
      return "they were dead letters that are not retried, and their target did not accept them";
    case RemovalReason::delayed_unroutable: return "no binding matched when they were due";
    case RemovalReason::damaged: return "they are damaged on disk";
    case RemovalReason::unsynced_promotion: return "a mirror that was not in sync was promoted to owner";
    case RemovalReason::divergent_discarded:
      return "they were accepted by the losing side of a network partition, and the queue does not exist on the "
             "winning side";
    case RemovalReason::queue_unavailable:
      return "they were published without confirms while its node or a majority of its replicas was unavailable";
    default: return {};
  }
}

void set_subject(RemovalIncident& incident, const QueueDefinition& queue, std::string_view vhost) {
  incident.vhost = vhost;
  incident.subject =
      fmt::format("{} '{}' in vhost '{}'", queue.is_delayed() ? "delayed exchange" : "queue", queue.name, vhost);
}

}  // namespace

std::string describe(const RemovalIncident& incident, std::uint64_t messages) {
  const std::string_view cause = cause_of(incident.reason);
  if (incident.is_kept) return fmt::format("is holding dead-lettered messages and will retry, because {}", cause);
  // A mirror knows only what it lacked at the owner's last batch.
  const bool is_lower_bound = incident.reason == RemovalReason::unsynced_promotion;
  // A message without an answer may have arrived.
  const bool is_upper_bound =
      incident.reason == RemovalReason::dead_letter_unconfirmed || incident.reason == RemovalReason::queue_unavailable;
  const std::string_view bound = is_lower_bound ? "at least " : is_upper_bound ? "up to " : "";
  return fmt::format("has lost {}{}, because {}", bound, counted(messages, "message"), cause);
}

void RemovalRecorder::record(RemovalReason reason, const QueueDefinition& queue, std::string_view vhost,
                             std::uint64_t messages) {
  counts_.add(reason, messages);
  RemovalIncident& incident = add_to_incident(reason, false, queue.ref.id, messages);
  if (incident.subject.empty()) set_subject(incident, queue, vhost);
}

void RemovalRecorder::report(RemovalReason reason, bool is_kept, QueueId queue, std::uint64_t messages) {
  RemovalIncident& incident = add_to_incident(reason, is_kept, queue, messages);
  if (!incident.subject.empty()) return;
  const QueueInVhost found = find_queue_(queue);
  if (found.queue == nullptr)
    incident.subject = "a deleted queue";
  else
    set_subject(incident, *found.queue, found.vhost);
}

RemovalIncident& RemovalRecorder::add_to_incident(RemovalReason reason, bool is_kept, QueueId queue,
                                                  std::uint64_t messages) {
  const auto is_alike = [&](const RemovalIncident& one) { return one.reason == reason && one.is_kept == is_kept; };
  const auto find = [&] {
    return std::ranges::find_if(incidents_, [&](const auto& one) { return is_alike(one) && one.queue == queue; });
  };
  auto incident = find();
  if (incident == incidents_.end() &&
      static_cast<std::size_t>(std::ranges::count_if(incidents_, is_alike)) >= kQueuesPerReasonMax) {
    queue = {};
    incident = find();
  }
  if (incident == incidents_.end()) {
    incident = incidents_.insert(incidents_.end(), {.reason = reason, .is_kept = is_kept, .queue = queue});
    if (!queue) incident->subject = "the group of remaining queues";
  }
  incident->messages += messages;
  incident->is_logged = false;
  incident->ends_at = kNever;
  deadline_ = 0;
  return *incident;
}

void RemovalRecorder::update(Instant now, LogLines& log) {
  for (RemovalIncident& incident : incidents_) {
    if (incident.ends_at == kNever) incident.ends_at = now + (incident.is_kept ? kKeptRemembered_ms : kRemembered_ms);
    if (incident.is_logged || now < incident.next_line_at || now >= incident.ends_at) continue;
    log.emplace_back(fmt::format("{}: {} {}", name_of(incident.reason), incident.subject,
                                 describe(incident, incident.messages - incident.logged_messages)),
                     LogLevel::warning, LogCategory::queue);
    incident.logged_messages = incident.messages;
    incident.is_logged = true;
    incident.next_line_at = now + kLineInterval_ms;
  }
  std::erase_if(incidents_, [now](const RemovalIncident& incident) { return now >= incident.ends_at; });
  deadline_ = kNever;
  for (const RemovalIncident& incident : incidents_)
    deadline_ = std::min({deadline_, incident.ends_at, incident.is_logged ? kNever : incident.next_line_at});
}

}  // namespace warren::broker
