// Responses to the results of operations.
#pragma once

#include "manage/http/api_request.hpp"
#include "manage/http/http_response.hpp"

namespace warren::manage {

HttpResponse json_response(JsonValue value);

// With the status that fits the error.
HttpResponse failure_response(const AdminError& error);

// For Route::without_vhost: status 400, and status 200 with an empty list.
HttpResponse vhost_is_invalid();
HttpResponse empty_list();

// The value alone, or status 204 if there is none.
HttpResponse respond_value(const ApiRequest& request, const AdminResult& result);
// Status 201 if the object is new, else 204.
HttpResponse respond_put(const ApiRequest& request, const AdminResult& result);
// Like respond_put(), but an unknown user gets status 400.
HttpResponse respond_permission(const ApiRequest& request, const AdminResult& result);
// Like respond_value(), but an unknown user gets status 400.
HttpResponse respond_user_limit(const ApiRequest& request, const AdminResult& result);
// The line of the control socket, for warrenctl.
HttpResponse respond_operation(const ApiRequest& request, const AdminResult& result);

// The rows as objects of the API, which the parameters of the request filter, sort, divide into pages and reduce to
// some columns.
HttpResponse respond_list(const ApiRequest& request, const AdminResult& result);
// Like respond_list(), but without pages.
HttpResponse respond_plain_list(const ApiRequest& request, const AdminResult& result);
// Like respond_plain_list(), but with status 404 instead of an empty list.
HttpResponse respond_found_list(const ApiRequest& request, const AdminResult& result);
// Like respond_plain_list(), but with status 401 if the path selects connections or channels of another user.
HttpResponse respond_own_list(const ApiRequest& request, const AdminResult& result);
// The only row.
HttpResponse respond_row(const ApiRequest& request, const AdminResult& result);
// The result, which is JSON text already.
HttpResponse respond_text(const ApiRequest& request, const AdminResult& result);
// Definitions as JSON text, which a browser saves if the request has the parameter `download`.
HttpResponse respond_definitions(const ApiRequest& request, const AdminResult& result);
// Status 204; after the form of a browser a redirect to the field `redirect`.
HttpResponse respond_import(const ApiRequest& request, const AdminResult& result);
// Status 204 whatever the result is.
HttpResponse respond_done(const ApiRequest& request, const AdminResult& result);
// Like respond_object(), but with all columns, empty texts instead of null, and status 401 for another user's.
HttpResponse respond_connection(const ApiRequest& request, const AdminResult& result);
// Status 201 with the location of a binding, whose key is the result.
HttpResponse respond_binding(const ApiRequest& request, const AdminResult& result);
// The end of the result of a check that needs several nodes.
inline constexpr std::string_view kCheckDoesNotApply =
    "seems to be the only one in a single node cluster, the check does not apply";
// {"status":"ok"}, with a reason if the check does not apply, or status 503 with the reason.
HttpResponse respond_health(const ApiRequest& request, const AdminResult& result);
// The only object that the path names, or status 404.
HttpResponse respond_object(const ApiRequest& request, const AdminResult& result);
// An object with `consumer_details`, and without the counters of `rates_mode = detailed`, which Warren does not have:
// the named lists are empty.
HttpResponse respond_queue(const ApiRequest& request, const AdminResult& result);
HttpResponse respond_channel(const ApiRequest& request, const AdminResult& result);
HttpResponse respond_exchange(const ApiRequest& request, const AdminResult& result);

}  // namespace warren::manage
