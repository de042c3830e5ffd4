// Formats lists of rows. A row is a map; the first one names the columns.
#pragma once

#include <string>

#include "base/text/json.hpp"
#include "tools/ctl/invocation.hpp"

namespace warren::ctl {

// The text ends with a newline unless it is empty. Without rows there is no header.
std::string print_rows(const JsonList& rows, Format format, bool headers);

// Replaces the lists and maps in the cells with their JSON. A table would show them as Erlang terms, as rabbitmqctl
// does.
JsonList with_json_cells(JsonList rows);

}  // namespace warren::ctl
