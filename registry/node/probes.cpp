#include "registry/node/probes.hpp"

#include <algorithm>

namespace warren::registry {

void Probes::start_due(const Services& services, Instant now, std::vector<Output>& outputs) {
  const auto& persistent = services.of_addresses(Lifetime::persistent);
  std::erase_if(probed_, [&](const auto& one) { return !one.second.is_open && !persistent.contains(one.first); });
  struct VhostProbes {
    std::size_t open = 0;
    std::vector<std::pair<Instant, RecordId>> due;
  };
  std::map<std::string_view, VhostProbes> by_vhost;
  for (const auto& [id, registration] : persistent) {
    VhostProbes& vhost = by_vhost[registration->service.vhost];
    const Probed& probed = probed_[id];
    vhost.open += probed.is_open ? 1 : 0;
    if (!probed.is_open && probed.next_at <= now) vhost.due.emplace_back(probed.next_at, id);
  }
  std::vector<std::pair<Instant, RecordId>> chosen;
  for (auto& [name, vhost] : by_vhost) {
    const std::size_t share = std::max<std::size_t>(kOpenMax / by_vhost.size(), 1);
    const auto count = static_cast<std::ptrdiff_t>(std::min(share - std::min(share, vhost.open), vhost.due.size()));
    std::ranges::nth_element(vhost.due, vhost.due.begin() + count);
    chosen.insert(chosen.end(), vhost.due.begin(), vhost.due.begin() + count);
  }
  std::ranges::sort(chosen);
  chosen.resize(std::min(chosen.size(), kOpenMax - open_));
  for (const auto& [due_at, id] : chosen) {
    const Registration& registration = *persistent.at(id);
    probed_[id].is_open = true;
    probed_[id].next_at = now + kProbeEach_ms;
    ++open_;
    outputs.emplace_back(Probe{id, registration.instances.front().address, registration.service.vhost});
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
