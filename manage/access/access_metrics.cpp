// Metrics for authentication, and for the limits and certificates that admit clients.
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
      {"auth_attempt_metrics", "auth_attempts_total", counter, "Authentication attempts", protocol, logins},
      {"auth_attempt_metrics", "auth_attempts_succeeded_total", counter, "Successful authentication attempts", protocol,
       churn_counter<&broker::ChurnCounts::logins_accepted>},
      {"auth_attempt_metrics", "auth_attempts_failed_total", counter, "Failed authentication attempts", protocol,
       churn_counter<&broker::ChurnCounts::logins_refused>},
  };
  return kRows;
}

std::span<const Metric> admission_metrics() {
  using enum MetricType;
  using enum MetricLabels;
  static constexpr Metric kRows[] = {
      {"", "password_hashes_waiting", gauge, "Logins and password changes waiting for a slow password hash", none,
       process_value<&ProcessStatus::password_hashes_waiting>},
      {"", "password_hashes_dropped_total", counter,
       "Slow password hashes that were dropped because too many were queued", none,
       process_value<&ProcessStatus::password_hashes_dropped>},
      {"", "http_logins_failed_total", counter, "HTTP requests with invalid credentials or from a blocked user", none,
       process_value<&ProcessStatus::http_logins_failed>},
      {"", "http_requests_waiting", gauge, "HTTP requests queued because too many are in progress", none,
       process_value<&ProcessStatus::http_requests_waiting>},
      {"", "http_requests_rejected_total", counter, "HTTP requests rejected because too many were in progress", none,
       process_value<&ProcessStatus::http_requests_rejected>},
      {"", "auth_backend_up", gauge, "0 if the last request to the external authentication backend failed, otherwise 1",
       always, metric_source<BackendStatus>([](const BackendStatus& one) { return one.last_error.empty(); })},
      {"", "auth_backend_granted_total", counter, "Logins and access checks granted by the backend", always,
       metric_source<BackendStatus>([](const BackendStatus& one) { return one.granted; })},
      {"", "auth_backend_refused_total", counter, "Logins and access checks refused by the backend", always,
       metric_source<BackendStatus>([](const BackendStatus& one) { return one.refused; })},
      {"", "auth_backend_failed_total", counter, "Backend requests that received no valid response", always,
       metric_source<BackendStatus>([](const BackendStatus& one) { return one.failed; })},
      {"", "auth_backend_dropped_total", counter,
       "Backend requests dropped unsent because they waited too long or too many were queued", always,
       metric_source<BackendStatus>([](const BackendStatus& one) { return one.dropped; })},
      {"", "auth_backend_cache_hits_total", counter, "Backend requests answered from the cache", always,
       metric_source<BackendStatus>([](const BackendStatus& one) { return one.cache_hits; })},
      {"", "auth_backend_seconds_total", counter, "Total response time of the backend", always,
       metric_source<BackendStatus>([](const BackendStatus& one) { return static_cast<double>(one.time_ms) / 1000; })},
      {"", "auth_backend_waiting", gauge, "Requests waiting for a response from the backend", always,
       metric_source<BackendStatus>([](const BackendStatus& one) { return one.waiting; })},
      {"", "certificate_expiry_timestamp_seconds", gauge, "Earliest expiry time of the certificates in a file", always,
       metric_source<CertificateStats>([](const CertificateStats& file) { return file.expires_at_s; })},
  };
  return kRows;
}

}  // namespace warren::manage
