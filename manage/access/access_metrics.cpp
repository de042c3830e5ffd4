// The metrics of logins, and of the limits and certificates that admit clients.
#include "manage/core/metric_table.hpp"

namespace warren::manage {
namespace {

double logins(const NodeStats& node) {
  return static_cast<double>(node.traffic.churn.logins_accepted + node.traffic.churn.logins_refused);
}

}  // namespace

std::span<const Metric> login_metrics() {
  using enum MetricType;
  using enum MetricLabels;
  static constexpr Metric kRows[] = {
      {"auth_attempt_metrics", "auth_attempts_total", counter, "Logins", protocol, logins},
      {"auth_attempt_metrics", "auth_attempts_succeeded_total", counter, "Accepted logins", protocol,
       churn_counter<&broker::ChurnCounts::logins_accepted>},
      {"auth_attempt_metrics", "auth_attempts_failed_total", counter, "Refused logins", protocol,
       churn_counter<&broker::ChurnCounts::logins_refused>},
  };
  return kRows;
}

std::span<const Metric> admission_metrics() {
  using enum MetricType;
  using enum MetricLabels;
  static constexpr Metric kRows[] = {
      {"", "password_hashes_waiting", gauge, "Logins and changes of passwords that wait for a slow hash", none,
       process_value<&ProcessStatus::password_hashes_waiting>},
      {"", "password_hashes_dropped_total", counter, "Slow hashes that were not computed because too many waited", none,
       process_value<&ProcessStatus::password_hashes_dropped>},
      {"", "http_logins_failed_total", counter, "HTTP requests with a wrong name or password, or of a blocked user",
       none, process_value<&ProcessStatus::http_logins_failed>},
      {"", "http_requests_waiting", gauge, "HTTP requests that wait because too many are in progress", none,
       process_value<&ProcessStatus::http_requests_waiting>},
      {"", "http_requests_rejected_total", counter, "HTTP requests that ended because too many were in progress", none,
       process_value<&ProcessStatus::http_requests_rejected>},
      {"", "auth_backend_up", gauge, "1 unless the last request to an external backend for logins has failed", always,
       metric_source<BackendStatus>([](const BackendStatus& one) { return one.last_error.empty(); })},
      {"", "auth_backend_granted_total", counter, "Logins and accesses that it has granted", always,
       metric_source<BackendStatus>([](const BackendStatus& one) { return one.granted; })},
      {"", "auth_backend_refused_total", counter, "Logins and accesses that it has refused", always,
       metric_source<BackendStatus>([](const BackendStatus& one) { return one.refused; })},
      {"", "auth_backend_failed_total", counter, "Requests to it that got no valid answer", always,
       metric_source<BackendStatus>([](const BackendStatus& one) { return one.failed; })},
      {"", "auth_backend_dropped_total", counter,
       "Requests that it never got, because they waited too long or among too many", always,
       metric_source<BackendStatus>([](const BackendStatus& one) { return one.dropped; })},
      {"", "auth_backend_cache_hits_total", counter, "Requests that the cache has answered for it", always,
       metric_source<BackendStatus>([](const BackendStatus& one) { return one.cache_hits; })},
      {"", "auth_backend_seconds_total", counter, "Time that its answers have taken", always,
       metric_source<BackendStatus>([](const BackendStatus& one) { return static_cast<double>(one.time_ms) / 1000; })},
      {"", "auth_backend_waiting", gauge, "Requests that wait for its answer", always,
       metric_source<BackendStatus>([](const BackendStatus& one) { return one.waiting; })},
      {"", "certificate_expiry_timestamp_seconds", gauge, "Time at which the first certificate of a file expires",
       always, metric_source<CertificateStats>([](const CertificateStats& file) { return file.expires_at_s; })},
  };
  return kRows;
}

}  // namespace warren::manage
