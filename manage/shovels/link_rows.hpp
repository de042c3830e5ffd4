// The rows and problems that a node reports about shovels, federation links and migrations.
#pragma once

#include "manage/core/problem.hpp"
#include "manage/core/shard_query.hpp"
#include "shovel/status.hpp"

namespace warren::broker {
class Catalog;
}
namespace warren::shovel {
class Link;
}

namespace warren::manage {

// A special `name` for the `link_restart` query, which makes all migrations recount their queues.
inline constexpr std::string_view kAllMigrations = "migrations";

// A shovel, federation link or migration to be listed by the node named `node`. `link` is null unless it runs on that
// node.
struct ListedLink {
  const broker::Catalog& catalog;
  std::string_view node;
  const shovel::LinkStatus& status;
  const shovel::Link* link;
  const shovel::Plan& latest;
};

// Adds a link's rows if the link runs on this node. The node named in `query.user` always adds them too, so that the
// link stays listed while it moves between nodes.
void add_link_rows(const ShardQuery& query, const ListedLink& listed, Rows& rows);
// Keeps one row per link, preferring the row from the node that runs it. Requires: the rows are sorted.
void merge_link_rows(Rows& rows);
bool is_restarted_by(const ShardQuery& query, const shovel::LinkKey& key);
void find_link_problems(const shovel::LinkStatus& status, ProblemList& problems);

}  // namespace warren::manage
