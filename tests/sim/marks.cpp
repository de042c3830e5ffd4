#include "tests/sim/marks.hpp"

namespace warren::sim {
namespace {

// In the order of Mark.
constexpr std::array<std::string_view, kMarks> kNames = {
    "bytes came one at a time",
    "a socket was not read for a while",
    "a socket was reset in the middle of a write",
    "a socket stalled",
    "a client did not read until its socket was full",
    "a client was cut off for missed heartbeats",
    "a batch waited for the catalog",
    "a session moved to the shard of its queue",
    "a shard sent a session back",
    "an undelivered message was returned to a queue on another shard",
    "a consumer was paused on another shard",
    "a window update was sent to another shard",
    "publish credit was returned by another shard",
    "a client disconnected with unacked deliveries",
    "a client disconnected in a transaction",
    "a publish was nacked",
    "a publish was returned",
    "one confirm covered several publishes",
    "a confirm came before an older one",
    "a transaction was committed",
    "a transaction was rolled back",
    "a transaction was refused",
    "a message was redelivered",
    "a requeued message returned to its position",
    "a dead letter arrived",
    "a get found nothing",
    "a channel was refused something",
    "a connection was refused something",
    "a consumer lost its queue",
    "publishers were blocked by an alarm",
    "commands were sent while a channel waited",
    "the node was killed",
    "the power was lost",
    "the number of shards changed",
    "a WAL segment was recycled",
    "a chunk of messages was written to the store",
    "a chunk of messages was read from the store",
    "a body shared by several queues was written to the store",
    "a body shared by several queues was erased from the store",
    "a WAL write failed",
    "a store job failed",
    "a recovery was interrupted",
    "the disk was full",
};

}  // namespace

std::string_view mark_name(Mark mark) { return kNames[static_cast<std::size_t>(mark)]; }

}  // namespace warren::sim
