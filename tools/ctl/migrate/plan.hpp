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
  std::string vhost = {};          // empty: all
  std::string queue_pattern = {};  // empty: all. The definitions of other queues are copied too, but not their messages
  Regex queues = std::move(*Regex::compile(queue_pattern));  // requires a valid pattern

  bool is_pilot() const { return !vhost.empty() || !queue_pattern.empty(); }
  bool has_vhost(std::string_view name) const { return vhost.empty() || vhost == name; }
  bool has_queue(std::string_view its_vhost, std::string_view name) const {
    return has_vhost(its_vhost) && queues.matches(name);
  }
};

// Requires: the referenced objects outlive the call.
struct MigrationRequest {
  const MigrationScope& scope;
  bool is_outbound = false;  // from Warren to RabbitMQ
  bool is_resumed = false;   // the first run also replaces users, permissions and policies that Warren has
  // Returns the rows of check_definitions for these definitions.
  std::function<JsonList(const JsonMap&)> refused_of;
  bool has_external_backend = false;  // Warren's node authenticates users with LDAP, OAuth 2 or HTTP
};

struct MigrationPlan {
  std::vector<std::string> vhosts;       // the source's vhosts that are within the scope
  std::set<std::string> limited_vhosts;  // those `vhosts` in which the migration opens only one connection
  JsonMap definitions;                   // to be added to the destination, with shovels and upstreams
  bool deletes_default_user = false;     // the migration deletes Warren's user guest
  Findings findings;
  Findings changed_defaults;  // see changed_defaults_of(); printed apart from the findings
  // The next two fields repeat findings that prevent the migration.
  bool has_conflicts = false;  // see conflicts_of()
  Findings new_ttls;           // see new_quorum_ttls()
};

// `present`: Warren's definitions.
MigrationPlan plan_migration(Survey survey, JsonMap present, const MigrationRequest& request);

}  // namespace warren::ctl
