#include "broker/session/stale_events.hpp"

#include <concepts>
#include <variant>

namespace warren::broker::session {

bool is_stale(const QueueRef& queue, const Catalog& catalog) {
  const QueueDefinition* now = catalog.queue(queue.id);
  return now != nullptr && queue != now->ref;
}

bool is_stale(const QueueEvent& event, const Catalog& catalog) {
  return std::visit(
      [&]<class Event>(const Event& any) {
        if constexpr (requires { any.queue; } && !std::same_as<Event, Delivery>)
          return is_stale(any.queue, catalog);
        else
          return false;
      },
      event);
}

}  // namespace warren::broker::session
