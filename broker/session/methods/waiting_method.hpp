// Starts a method, and continues it when the reply that it waits for arrives.
//
// A handler never blocks. It calls MethodContext::propose() or request() and returns, and the channel keeps the
// method's payload. The reply continues the method in one of two ways:
//
// - The reply of a queue goes to the on_*_reply function of the method (handlers.hpp).
// - The reply of the controller runs the same handler again, with Channel::catalog_reply set. The handler then sees the
//   catalog as it is now, which other clients may have changed too. So queue.declare finds no queue in its first run
//   and proposes one; in its second run it finds the queue, checks that it is equivalent, and sends declare-ok.
//
// A handler also runs again, with catalog_reply unchanged, when its queue was deleted or got another owner before it
// replied, and when a backend has answered its check of a permission (access.hpp). So whatever a handler does before it
// proposes or requests must be harmless when it is repeated.
#pragma once

#include <string_view>

#include "broker/session/channel/method_context.hpp"

namespace warren::broker::session {

// Runs the handler of a method frame for the first time. Requires: the payload contains a method id, and the channel
// waits for nothing.
MethodError start_method(MethodContext& ctx, std::string_view payload);
// Runs the handler of the waiting method again. Requires: Channel::awaiting was reset; on_proposal_reply() and
// on_queue_reply() require that too.
MethodError retry_method(MethodContext& ctx);

// Continues the waiting method with the controller's reply: fails it with the reply's error, or runs its handler again.
MethodError on_proposal_reply(MethodContext& ctx, ProposalReply& reply);
// Continues the waiting method with a queue's reply. Requires: is_awaited() was true for the event.
MethodError on_queue_reply(MethodContext& ctx, QueueEvent& event);

// Whether the event is the reply that the channel waits for.
bool is_awaited(const Channel& channel, const QueueEvent& event);
// Whether the event completes the waiting method even if it comes from the queue's former owner. That is the case for a
// new no-ack consumer: the deliveries after the reply may be the last copies of their messages, and must follow
// basic.consume-ok.
bool takes_late_reply(const Channel& channel, const QueueEvent& event);

}  // namespace warren::broker::session
