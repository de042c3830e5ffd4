// Lists of bindings, which may be long.
#pragma once

#include "manage/http/routes.hpp"

namespace warren::manage {

// Lists the bindings of the source or destination that the path names.
RequestStep bindings_step(const ApiRequest& request, const AdminContext& context);
// Lists all bindings that the user may see: bindings to queues first, by queue name, and then bindings to exchanges.
// The result is JSON text, or rows if the parameter `sort` is given. respond_bindings() accepts both.
RequestStep all_bindings_step(const ApiRequest& request, const AdminContext& context);
HttpResponse respond_bindings(const ApiRequest& request, const AdminResult& result);

}  // namespace warren::manage
