// Converts the results of operations to HTTP responses.
#pragma once

#include "manage/http/api_request.hpp"
#include "manage/http/http_response.hpp"

namespace warren::manage {

HttpResponse json_response(JsonValue value);

// Returns an error response with the HTTP status that fits the error.
HttpResponse failure_response(const AdminError& error);

// Responses to a request for a missing vhost (Route::without_vhost). The first has status 400; the second has status
// 200 and an empty list.
HttpResponse vhost_is_invalid();
HttpResponse empty_list();

// Responds with the result as JSON, or with status 204 if there is none.
HttpResponse respond_value(const ApiRequest& request, const AdminResult& result);
// Responds with status 201 if the object is new, otherwise 204.
HttpResponse respond_put(const ApiRequest& request, const AdminResult& result);
// Like respond_put(), but an unknown user gets status 400.
HttpResponse respond_permission(const ApiRequest& request, const AdminResult& result);
// Like respond_value(), but an unknown user gets status 400.
HttpResponse respond_user_limit(const ApiRequest& request, const AdminResult& result);
// Responds with the result in the control socket's format, for warrenctl.
HttpResponse respond_operation(const ApiRequest& request, const AdminResult& result);

// Responds with the rows as API objects, applying the request's filter, sort, page and column parameters.
HttpResponse respond_list(const ApiRequest& request, const AdminResult& result);
// Like respond_list(), but without pages.
HttpResponse respond_plain_list(const ApiRequest& request, const AdminResult& result);
// Like respond_plain_list(), but with status 404 instead of an empty list.
HttpResponse respond_found_list(const ApiRequest& request, const AdminResult& result);
// Like respond_plain_list(), but with status 401 if the path selects connections or channels of another user.
HttpResponse respond_own_list(const ApiRequest& request, const AdminResult& result);
// Responds with the result's only row.
HttpResponse respond_row(const ApiRequest& request, const AdminResult& result);
// Responds with a result that is already JSON text.
HttpResponse respond_text(const ApiRequest& request, const AdminResult& result);
// Responds with a definitions file, which a browser saves if the request has the parameter `download`.
HttpResponse respond_definitions(const ApiRequest& request, const AdminResult& result);
// Responds with status 204 or, for a browser's form, with a redirect to the URL in the field `redirect`.
HttpResponse respond_import(const ApiRequest& request, const AdminResult& result);
// Responds with status 204 on success, ignoring the result's value.
HttpResponse respond_done(const ApiRequest& request, const AdminResult& result);
// Like respond_object(), but with all columns, empty strings instead of null, and status 401 for another user's
// connection.
HttpResponse respond_connection(const ApiRequest& request, const AdminResult& result);
// Responds with status 201 and the location of the new binding. The result is the binding's key.
HttpResponse respond_binding(const ApiRequest& request, const AdminResult& result);
// The text that ends a health check's result on a single node, if the check needs a cluster of several nodes.
inline constexpr std::string_view kCheckDoesNotApply =
    "seems to be the only one in a single node cluster, the check does not apply";
// Responds to a health check. Success gives {"status":"ok"}, plus a reason if the check does not apply; failure gives
// status 503 and the reason.
HttpResponse respond_health(const ApiRequest& request, const AdminResult& result);
// Responds with the single object that the path names, or with status 404.
HttpResponse respond_object(const ApiRequest& request, const AdminResult& result);
// Respond with one object that includes `consumer_details`. The lists of `rates_mode = detailed`, which Warren does not
// support, are empty.
HttpResponse respond_queue(const ApiRequest& request, const AdminResult& result);
HttpResponse respond_channel(const ApiRequest& request, const AdminResult& result);
HttpResponse respond_exchange(const ApiRequest& request, const AdminResult& result);

}  // namespace warren::manage
