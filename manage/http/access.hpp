// Authorization of HTTP API users (docs/guides/security.md).
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "broker/catalog/catalog.hpp"
#include "manage/core/admin_rules.hpp"
#include "manage/http/api_request.hpp"

namespace warren::manage {

// Whether the user tags satisfy `required`. A more privileged tag, such as administrator, implies the lesser ones.
bool grants(const std::vector<std::string>& tags, RequiredTag required);

// Whether the request's user has this tag or one that implies it. An operator on the control socket has every tag.
bool has_tag(const AdminContext& context, RequiredTag required);

// Returns the tag's name, such as "administrator".
std::string_view tag_name(RequiredTag tag);

// Sets request.caller and request.existed, and returns the error response if the user may not make this request. The
// result is final only if the call recorded no new questions for a backend (see RequestUser). Requires: request.user is
// set.
std::optional<HttpResponse> authorize(ApiRequest& request, const broker::Catalog& catalog);
// Returns an error response if management.restrictions.* forbids this change over the HTTP API.
std::optional<HttpResponse> check_restrictions(const ApiRequest& request, const AdminRules& rules);

}  // namespace warren::manage
