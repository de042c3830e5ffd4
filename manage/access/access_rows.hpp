// The rows of users, vhosts, permissions and limits. Lists are sorted by name.
#pragma once

#include <string_view>

#include "base/text/json.hpp"
#include "broker/catalog/catalog.hpp"
#include "manage/core/columns.hpp"

namespace warren::manage {

// The columns of list_users and list_vhosts, and the requested cells of one row.
ColumnSpecs user_column_specs();
ColumnSpecs vhost_column_specs();
JsonMap user_cells(const broker::UserDefinition& user, const ColumnNames& columns);
JsonMap vhost_cells(const broker::Catalog& catalog, const broker::VhostDefinition& vhost, const ColumnNames& columns);
// Returns the permissions in the vhost, or an empty list if the vhost does not exist.
JsonList permission_rows(const broker::Catalog& catalog, std::string_view vhost);
JsonList user_permission_rows(const broker::Catalog& catalog, std::string_view user);
JsonList topic_permission_rows(const broker::Catalog& catalog, std::string_view vhost);
JsonList user_topic_permission_rows(const broker::Catalog& catalog, std::string_view user);
// Returns the limits that are set, keyed by names such as "max-queues".
JsonMap limits_map(const broker::VhostLimits& limits);
JsonMap limits_map(const broker::UserLimits& limits);
// Returns a row for each vhost that has limits. The limits are JSON text.
JsonList vhost_limit_rows(const broker::Catalog& catalog);
// Returns a row for each user that has limits. The limits are JSON text.
JsonList user_limit_rows(const broker::Catalog& catalog);

}  // namespace warren::manage
