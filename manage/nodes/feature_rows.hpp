// Feature flags and deprecated features of RabbitMQ 3.13, for tools that look for them.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/text/json.hpp"
#include "broker/catalog/catalog.hpp"
#include "manage/protocol/request.hpp"

namespace warren::manage {

// Checks that the whole cluster supports the feature. Until the catalog has committed the feature's level, returns an
// error that names the members to upgrade.
std::optional<AdminError> check_supported(const Feature& feature, const broker::Catalog& catalog);

// Returns the RabbitMQ feature flags that Warren supports, and Warren's own from base/features.
JsonList feature_flag_rows(const std::vector<std::string>& columns, const broker::Catalog& catalog);
bool is_feature_flag(std::string_view name);

// Returns a row for each deprecated RabbitMQ feature. With `used_only`, omits the features that the cluster's
// definitions do not use.
JsonList deprecated_feature_rows(const broker::Catalog& catalog, bool used_only,
                                 const std::vector<std::string>& columns);

}  // namespace warren::manage
