// Schedules the health probes of persistent instances, and interprets their results.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "registry/requests.hpp"
#include "registry/store/services.hpp"

namespace warren::registry {

class Probes {
 public:
  static constexpr Instant kProbeEach_ms = 3000;
  static constexpr std::size_t kOpenMax = 200;
  static constexpr int kFailuresMax = 3;

  // Appends the probes that are due, longest-waiting first. Each vhost gets an equal share of kOpenMax.
  void start_due(const Services& services, Instant now, std::vector<Output>& outputs);
  // Records a probe's result, and returns a command if it changes the instance's health.
  std::optional<SetHealth> on_result(const ProbeResult& result, const Services& services);

 private:
  struct Probed {
    Instant next_at = 0;
    int failures = 0;  // consecutive failed probes
    bool is_open = false;
  };

  std::map<RecordId, Probed> probed_;
  std::size_t open_ = 0;
};

}  // namespace warren::registry
