// Encodes batches between shards of different nodes.
//
//   batch    shard, catalog revision, publish bytes, returned bytes, then four lists, each after its length:
//            queue commands, session events, session messages, replication messages
//   item     tag (message_fields.hpp), receiver, fields
//   queue    id, epoch
//   session  id rotated left by 16 bits, since its upper ones hold the shard; node, shard
//   message  0: none; 1: the message follows (message_codec.hpp); 2: it follows, and later items may refer to it;
//            3 to 10: the (n - 2)th last message that was sent with 2
//            for large messages, which are numbered from 0 in their batch:
//            11: it follows; 12: the number of an earlier one; 13: the number of one with the same body, and the head;
//            14: the head, whose body is the next one of those that have travelled ahead (body_parts.hpp)
//   records  a text, of length 0 for none. After the tag replication_batch_referring it omits the large messages,
//            which follow it: their count, then for each its distance from the previous one's offset, and
//            the message
//   text     length, bytes; a table as AMQP encodes it
//   ranges   count; for each the distance from the end of the one before, and its length less one
//   digests  count; for each the distance from the position of the one before, and the digest
//
// Numbers are varints (varint.hpp), signed ones with the sign in the lowest bit.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "broker/session/output.hpp"
#include "shard/shard_batch.hpp"

namespace warren::shard {

// Encodes the batch and appends it to `out`; an Output references large bodies instead of copying them. Requires: the
// batch contains no node-local items: no catalog commands, history, proposals or replies to proposals.
//
// If `detached` is given, the longest bodies are omitted. Their messages are appended to
// `detached`, and the caller must send these bodies to the receiver in that order.
void encode(const ShardBatch& batch, broker::session::Output& out, std::vector<broker::MessageRef>* detached = nullptr);
void encode(const ShardBatch& batch, std::string& out);

// Decodes `bytes`, and adds their items and flow-control byte counts to `batch`. Returns false if the bytes are
// invalid; `batch` may then contain some of the items. `detached` must be exactly the bodies that encode() omitted.
// Requires: those bodies are large, and either `batch` is empty or continues(bytes, batch) is true.
bool decode(std::string_view bytes, ShardBatch& batch, std::span<const SharedBytesRef> detached = {});
// Whether the encoded batch has the same sender and catalog revision as `earlier`. If so, the two can be merged, as if
// the sender had produced both in one step.
bool continues(std::string_view bytes, const ShardBatch& earlier);

}  // namespace warren::shard
