// Fuzzes the decoder for batches from other nodes: a decoded batch encodes and decodes again without change.
#include <cstdint>
#include <string>

#include "base/check.hpp"
#include "shard/wire/batch_codec.hpp"

using namespace warren;
using namespace warren::shard;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  ShardBatch batch;
  if (!decode({reinterpret_cast<const char*>(data), size}, batch)) return 0;
  std::string once;
  encode(batch, once);
  ShardBatch back;
  WARREN_CHECK(decode(once, back), "an encoded batch can be decoded");
  std::string twice;
  encode(back, twice);
  WARREN_CHECK(once == twice, "what is written is written the same again");
  WARREN_CHECK(batch.queue_commands.size() == back.queue_commands.size(), "no command is lost");
  WARREN_CHECK(batch.session_events.size() == back.session_events.size(), "no event is lost");
  WARREN_CHECK(batch.session_messages.size() == back.session_messages.size(), "no session message is lost");
  return 0;
}
