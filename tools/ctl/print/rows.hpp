// Formats lists of rows. A row is a map; the first one names the columns.
#pragma once

#include <string>

#include "base/text/json.hpp"
#include "tools/ctl/invocation.hpp"

namespace warren::ctl {

// Formats the rows in the given format. The text ends with a newline unless it is empty. Without rows, no header is
// printed.
std::string print_rows(const JsonList& rows, Format format, bool headers);

// Replaces list and map cells with their JSON text. A table would otherwise show them as Erlang terms, as rabbitmqctl
// does.
JsonList with_json_cells(JsonList rows);

}  // namespace warren::ctl
