#include "cluster/raft/persistent_state.hpp"

#include <doctest/doctest.h>

#include "cluster/raft/limits.hpp"
#include "tests/base/hex.hpp"
#include "tests/cluster/raft/sim/kinds.hpp"

namespace warren::persistent_state_test {

using namespace warren::raft;

namespace {}  // namespace

TEST_CASE("the encoding of the hard state does not change") {
  const HardState state{5, NodeId(2), {4, 9}, 77, 88, true};
  CHECK(hex(encode(state)) ==
        "01000000080000000000000005"
        "020000000400000002"
        "030000001a0100000008000000000000000402000000080000000000000009"
        "0400000008000000000000004d"
        "05000000080000000000000058"
        "060000000101");
  HardState back;
  CHECK(decode(encode(state), back));
  CHECK(back == state);
  CHECK_FALSE(decode("torn", back));
}

TEST_CASE("the encoding of an entry does not change") {
  const Entry entry{{4, 9}, EntryType::guarded_command, "q"};
  CHECK(hex(encode(entry)) ==
        "01000000080000000000000004"
        "02000000080000000000000009"
        "030000000103"
        "040000000171");
  Entry back;
  CHECK(decode(encode(entry), back));
  CHECK(back == entry);
  CHECK_FALSE(decode(encode(Entry{}), back));  // no entry type
  CHECK_FALSE(decode(encode(Entry{{4, 9}, EntryType::configuration, "q"}), back));
  CHECK_FALSE(decode(encode({{1, 1}, EntryType::command, std::string(limits::kCommandBytesMax + 1, 'x')}), back));
}

TEST_CASE("the keys of entries are sorted by index") { CHECK(entry_key(255) < entry_key(256)); }

}  // namespace warren::persistent_state_test
