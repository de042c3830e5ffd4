// Handlers that import and export a vhost's configuration values as a Nacos zip archive (config_archive.hpp). In
// arguments and results, "archive" is the zip file in Base64. Both require that the registry is enabled and the vhost
// exists.
#pragma once

#include "manage/core/request_step.hpp"

namespace warren::manage {

// Imports configuration values from a Nacos zip archive. Returns the number of "imported" values, and the lists
// "skipped" (objects with "group" and "name") and "other_files". An error changes nothing. The details of a
// "config_exists" error list the conflicting values in the same form as "skipped".
RequestStep import_config_archive(const JsonMap& arguments, const AdminContext& context);
// Exports a vhost's configuration values. Returns the Nacos zip as "archive", and the number of "values" in it.
RequestStep export_config_archive(const JsonMap& arguments, const AdminContext& context);

}  // namespace warren::manage
