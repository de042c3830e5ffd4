// Permissions of the users of the HTTP API (docs/guides/security.md).
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "broker/catalog/catalog.hpp"
#include "manage/core/admin_rules.hpp"
#include "manage/http/api_request.hpp"

namespace warren::manage {

// Whether the tags grant what `required` does. Each tag includes those of less power.
bool grants(const std::vector<std::string>& tags, RequiredTag required);

// Whether the user of the request has the tag, or one that includes it. An operator on the control socket has all.
bool has_tag(const AdminContext& context, RequiredTag required);

// "administrator"
std::string_view tag_name(RequiredTag tag);

// Sets request.caller and request.existed, and returns the error response if the user may not make this request.
// The result counts only if it leaves the user without new questions (RequestUser). Requires: request.user is set.
std::optional<HttpResponse> authorize(ApiRequest& request, const broker::Catalog& catalog);
// Returns the error response if the settings keep this change from the HTTP API.
std::optional<HttpResponse> check_restrictions(const ApiRequest& request, const AdminRules& rules);

}  // namespace warren::manage
