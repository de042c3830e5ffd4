// The first steps of requests for one connection or channel, and their responses (management.md 1.7).
#pragma once

#include "manage/http/routes.hpp"

namespace warren::manage {

RequestStep connection_step(const ApiRequest& request, const AdminContext& context);
// A channel with its consumers.
RequestStep channel_step(const ApiRequest& request, const AdminContext& context);

// An object with `consumer_details`, and without the counters of `rates_mode = detailed`, which Warren does not have:
// the named lists are empty.
HttpResponse respond_queue(const ApiRequest& request, const AdminResult& result);
HttpResponse respond_channel(const ApiRequest& request, const AdminResult& result);
HttpResponse respond_exchange(const ApiRequest& request, const AdminResult& result);

}  // namespace warren::manage
