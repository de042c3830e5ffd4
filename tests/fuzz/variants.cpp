// For tools/fuzz, which links parsers without the rest of their modules (base/out_of_line.hpp).
#include "broker/definitions/commands.hpp"
#include "registry/requests.hpp"

template struct warren::OutOfLine<warren::broker::CommandVariant>;
template struct warren::OutOfLine<warren::registry::CallVariant>;
