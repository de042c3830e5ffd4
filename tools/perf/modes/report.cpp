#include "tools/perf/modes/report.hpp"

#include "tools/perf/modes/clock.hpp"

namespace warren::perf {

Sample take_sample(const Plan& plan, const Counters& counters, std::uint64_t now_ns) {
  return {now_ns, counters.published, counters.confirmed, counters.delivered, own_cpu_s(), use_of(plan.pid)};
}

double rounded(double value, int digits) {
  const double scale = std::pow(10, digits);
  return std::round(value * scale) / scale;
}

JsonMap percentiles(const Histogram& ns) {
  constexpr double kMicrosecond_ns = 1e3;
  const auto us = [](std::uint64_t value) { return static_cast<double>(value) / kMicrosecond_ns; };
  JsonMap object;
  object["p50"] = rounded(us(ns.percentile(50)), 1);
  object["p90"] = rounded(us(ns.percentile(90)), 1);
  object["p99"] = rounded(us(ns.percentile(99)), 1);
  object["p99.9"] = rounded(us(ns.percentile(99.9)), 1);
  object["max"] = rounded(us(ns.max()), 1);
  return object;
}

JsonMap load_report(const Plan& plan, const Counters& counters, const Sample& from, const Sample& to,
                    std::uint64_t lost, bool drained) {
  constexpr double kMegabyte = 1 << 20;
  const double seconds = std::max(seconds_between(from.at_ns, to.at_ns), 1e-9);
  const auto rate = [&](std::uint64_t before, std::uint64_t after) {
    return static_cast<double>(after - before) / seconds;
  };
  const IntegrityCounts& found = counters.integrity.counts();
  JsonMap object;
  object["mode"] = "load";
  object["label"] = plan.label;
  object["seconds"] = rounded(seconds, 3);
  object["published_per_s"] = std::llround(rate(from.published, to.published));
  object["confirmed_per_s"] = std::llround(rate(from.confirmed, to.confirmed));
  object["delivered_per_s"] = std::llround(rate(from.delivered, to.delivered));
  object["published"] = counters.published;
  object["confirmed"] = counters.confirmed;
  object["nacked"] = counters.nacked;
  object["returned"] = counters.returned;
  object["delivered"] = counters.delivered;
  object["redelivered"] = counters.redelivered;
  object["cancelled"] = counters.cancelled;
  object["drained"] = drained;
  object["lost"] = lost;
  object["repeated"] = found.repeated;
  object["repeated_flagged"] = found.repeated_flagged;
  object["reordered"] = found.reordered;
  object["corrupted"] = found.corrupted;
  if (counters.latency_ns.count() != 0) object["latency_us"] = percentiles(counters.latency_ns);
  if (counters.confirm_latency_ns.count() != 0) object["confirm_latency_us"] = percentiles(counters.confirm_latency_ns);
  object["own_cpu"] = rounded((to.own_cpu_s - from.own_cpu_s) / seconds, 2);
  if (plan.pid != 0) {
    object["broker_cpu"] = rounded((to.broker.cpu_s - from.broker.cpu_s) / seconds, 2);
    object["broker_resident_mb"] = rounded(static_cast<double>(to.broker.resident_bytes) / kMegabyte, 1);
  }
  return object;
}

}  // namespace warren::perf
