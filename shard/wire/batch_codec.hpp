// Encodes batches between shards of different nodes.
//
//   batch    shard, catalog revision, publish bytes, returned bytes, then four lists, each after its length:
//            queue commands, session events, session messages, replication messages
//   item     tag (message_fields.hpp), receiver, fields
//   queue    id, epoch
//   session  id rotated left by 16 bits, since its upper ones hold the shard; node, shard
//   message  0: none; 1: the message follows (message_codec.hpp); 2: it follows, and later items may refer to it;
//            3 to 10: the (n - 2)th last message that was sent with 2
//            with kSharedBodies, for large messages, which are numbered from 0 in their batch:
//            11: it follows; 12: the number of an earlier one; 13: the number of one with the same body, and the head;
//            14: the head, whose body is the next one of those that have travelled ahead (body_parts.hpp)
//   records  a text, of length 0 for none; after the tag replication_batch_referring without their large messages,
//   which follow: their
//            count, and for each the distance from the offset of the one before, and the message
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

// Appends to `out`; an Output refers to the large bodies. Requires: the batch has nothing that must not leave its node:
// no catalog commands, history, proposals or replies to proposals.
//
// If `detached` is given and the batch shares its bodies, the longest ones are left out. Their messages are appended to
// `detached`, and the receiver needs these bodies in that order.
void encode(const ShardBatch& batch, broker::session::Output& out, std::vector<broker::MessageRef>* detached = nullptr);
void encode(const ShardBatch& batch, std::string& out);

// Adds the items and the bytes in flight to those of `batch`. False: the bytes are invalid; `batch` may have some of
// the items. `detached` are exactly the bodies that encode() has left out. Requires: they are large, and `batch` is
// empty, or continues().
bool decode(std::string_view bytes, ShardBatch& batch, std::span<const SharedBytesRef> detached = {});
// Whether the encoded batch has the same sender and catalog revision as `earlier`. The two are then together what the
// sender would have sent if it had done its two steps in one.
bool continues(std::string_view bytes, const ShardBatch& earlier);

}  // namespace warren::shard
