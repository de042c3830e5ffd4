// The handlers that move the configuration values of a vhost as a zip of Nacos (config_archive.hpp). In arguments and
// results, "archive" is that zip in Base64. Both require: the registry is on, and the vhost exists.
#pragma once

#include "manage/core/request_step.hpp"

namespace warren::manage {

// The result has the number of "imported" values, and the lists "skipped" (objects with "group" and "name") and
// "other_files". An error changes nothing; that of the kind "config_exists" has such a list of objects as its details.
RequestStep import_config_archive(const JsonMap& arguments, const AdminContext& context);
// The result has "archive", and the number of its "values".
RequestStep export_config_archive(const JsonMap& arguments, const AdminContext& context);

}  // namespace warren::manage
