// Decides when persistent instances are probed, and what the results mean.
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

  // Appends the probes that are due, those that have waited longest first. The vhosts have equal parts of kOpenMax.
  void start_due(const Services& services, Instant now, std::vector<Output>& outputs);
  // Returns the change of health, if there is one.
  std::optional<SetHealth> on_result(const ProbeResult& result, const Services& services);

 private:
  struct Probed {
    Instant next_at = 0;
    int failures = 0;  // in a row
    bool is_open = false;
  };

  std::map<RecordId, Probed> probed_;
  std::size_t open_ = 0;
};

}  // namespace warren::registry
