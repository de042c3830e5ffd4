// The rows of the registry's services, instances, values and history. Any thread may compute them.
#pragma once

#include <string>
#include <vector>

#include "base/text/json.hpp"
#include "manage/protocol/operation.hpp"
#include "registry/requests.hpp"

namespace warren::manage {

// The columns of list_services, list_instances, list_configs and config_history.
ColumnSpecs service_column_specs();
ColumnSpecs instance_column_specs();
ColumnSpecs config_column_specs();
ColumnSpecs history_column_specs();

// Each overload returns the cells of the given columns. Times are strings in UTC: "2026-01-31T09:05:00Z".
JsonMap registry_row(const std::vector<std::string>& columns, const registry::ServiceSummary& service);
JsonMap registry_row(const std::vector<std::string>& columns, const registry::ValuePtr& value);
JsonMap registry_row(const std::vector<std::string>& columns, const registry::HistoryPtr& entry);
JsonList instance_rows(const std::vector<std::string>& columns, const registry::InstanceList& list);

// Returns all columns of the value, plus its text as "content".
JsonMap config_object(const registry::ValuePtr& value);
JsonMap metadata_map(const registry::Metadata& metadata);

}  // namespace warren::manage
