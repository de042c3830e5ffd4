#include "shovel/close_cause.hpp"

namespace warren::shovel {

CloseCause close_cause(std::string_view reply_text) {
  if (reply_text.starts_with("NOT_FOUND - no ")) return CloseCause::absent;
  // The text for a connection limit continues after the quoted user name.
  if (reply_text.starts_with("NOT_ALLOWED - access to vhost") && reply_text.ends_with('\''))
    return CloseCause::vhost_forbidden;
  if (reply_text.starts_with("PRECONDITION_FAILED - inequivalent arg 'x-")) return CloseCause::arguments_differ;
  return CloseCause::other;
}

}  // namespace warren::shovel
