// Decides what a step of a migration copies. --check prints the findings of the plan that the migration then carries
// out, so the two cannot disagree. No I/O.
#pragma once

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "base/regex.hpp"
#include "tools/ctl/migrate/findings.hpp"
#include "tools/ctl/migrate/survey.hpp"

namespace warren::ctl {

// The part of the source that moves. A migration of less than everything is a *pilot*.
struct MigrationScope {
  std::string vhost = {};  // the vhost to migrate; empty for all vhosts
  // Selects the queues whose messages move; empty for all. The definitions of other queues are still copied.
  std::string queue_pattern = {};
  Regex queues = std::move(*Regex::compile(queue_pattern));  // the compiled `queue_pattern`, which must be valid

  bool is_pilot() const { return !vhost.empty() || !queue_pattern.empty(); }
  bool has_vhost(std::string_view name) const { return vhost.empty() || vhost == name; }
  bool has_queue(std::string_view its_vhost, std::string_view name) const {
    return has_vhost(its_vhost) && queues.matches(name);
  }
};

// The inputs of plan_migration(). Requires: the referenced objects outlive the call.
struct MigrationRequest {
  const MigrationScope& scope;
  bool is_outbound = false;  // the migration goes from Warren to RabbitMQ
  // The migration has run before; only its first run replaces Warren's existing users, permissions and policies.
  bool is_resumed = false;
  // Runs the check_definitions command on the definitions, and returns its rows, which describe the refused ones.
  std::function<JsonList(const JsonMap&)> refused_of;
  bool has_external_backend = false;  // Warren's node authenticates users with LDAP, OAuth 2 or HTTP
};

struct MigrationPlan {
  std::vector<std::string> vhosts;       // the source's vhosts that are within the scope
  std::set<std::string> limited_vhosts;  // those `vhosts` in which the migration opens only one connection
  JsonMap definitions;                   // the definitions to add to the destination, including shovels and upstreams
  bool deletes_default_user = false;     // the migration deletes Warren's user guest
  Findings findings;
  Findings changed_defaults;  // the relevant defaults that differ in Warren; printed apart from the findings
  // The next two fields repeat findings that prevent the migration.
  bool has_conflicts = false;  // same-named queues differ between the brokers; see conflicts_of()
  Findings new_ttls;           // policies that would newly give quorum queues a TTL; see new_quorum_ttls()
};

// Decides which definitions the migration copies, and collects its findings. `present`: Warren's definitions.
MigrationPlan plan_migration(Survey survey, JsonMap present, const MigrationRequest& request);

}  // namespace warren::ctl
