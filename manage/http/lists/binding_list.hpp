// Lists of bindings, which may be long.
#pragma once

#include "manage/http/routes.hpp"

namespace warren::manage {

// The bindings of the source or destination that the path names.
RequestStep bindings_step(const ApiRequest& request, const AdminContext& context);
// All bindings that the user may see, as JSON text: those to each queue by name, then those to exchanges. With the
// parameter `sort` the result has rows. respond_bindings() takes both.
RequestStep all_bindings_step(const ApiRequest& request, const AdminContext& context);
HttpResponse respond_bindings(const ApiRequest& request, const AdminResult& result);

}  // namespace warren::manage
