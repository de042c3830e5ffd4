#include "registry/node/probes.hpp"

#include <algorithm>

namespace warren::registry {

void Probes::start_due(const Services& services, Instant now, std::vector<Output>& outputs) {
  const auto& persistent = services.of_addresses(Lifetime::persistent);
  std::erase_if(probed_, [&](const auto& one) { return !one.second.is_open && !persistent.contains(one.first); });
  auto at = persistent.upper_bound(last_started_);
  for (std::size_t left = persistent.size(); left > 0 && open_ < kOpenMax; --left, ++at) {
    if (at == persistent.end()) at = persistent.begin();
    Probed& probed = probed_[at->first];
    if (probed.is_open || now < probed.next_at) continue;
    probed.is_open = true;
    probed.next_at = now + kProbeEach_ms;
    ++open_;
    last_started_ = at->first;
    outputs.emplace_back(Probe{at->first, at->second->instances.front().address});
  }
}

std::optional<SetHealth> Probes::on_result(const ProbeResult& result, const Services& services) {
  Probed& probed = probed_.at(result.registration);
  probed.is_open = false;
  --open_;
  probed.failures = result.is_reachable ? 0 : std::min(probed.failures + 1, kFailuresMax);
  const auto& persistent = services.of_addresses(Lifetime::persistent);
  const auto found = persistent.find(result.registration);
  if (found == persistent.end()) return std::nullopt;
  const bool is_unhealthy = found->second->instances.front().is_unhealthy;
  if (probed.failures != (is_unhealthy ? 0 : kFailuresMax)) return std::nullopt;
  return SetHealth{result.registration, is_unhealthy ? Health::healthy : Health::unhealthy};
}

}  // namespace warren::registry
