// The texts that are generated from the table of operations. Nodes do not link this code.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace warren::manage {

struct ReferencePage {
  std::string_view path;  // relative to the repository root
  std::string text;
};

// The references of the commands and of the HTTP API, in Markdown, and the OpenAPI file.
std::vector<ReferencePage> reference_pages();

// Returns the C++ source of ctl::node_commands(): warrenctl's copy of the operation table, without handlers and routes.
std::string command_table_source();

}  // namespace warren::manage
