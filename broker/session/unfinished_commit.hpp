// Buffered publishes of a transaction that the shard processes independently of the channel: the rest of a tx.commit
// whose channel has closed, and the discarded messages of a large tx.rollback.
#pragma once

#include "base/ids.hpp"
#include "base/ring.hpp"
#include "broker/queue/queue_protocol.hpp"
#include "broker/session/channel/transaction.hpp"

namespace warren::broker::session {

struct SessionContext;

struct UnfinishedCommit {
  SessionRef publisher;
  ChannelRef channel;
  Ring<BufferedPublish> publishes;
  bool rolled_back = false;
};

// Publishes the transaction's messages until the work budget is spent, without confirms and returns because the
// publisher is gone. If the transaction was rolled back, only frees the messages.
void continue_commit(UnfinishedCommit& commit, SessionContext& context);

}  // namespace warren::broker::session
