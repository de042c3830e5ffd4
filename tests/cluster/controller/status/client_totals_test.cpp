#include "cluster/controller/status/client_totals.hpp"

#include <doctest/doctest.h>

namespace warren::client_counts_test {

using namespace warren::cluster;
using Counts = broker::session::ClientTotals;

TEST_CASE("connections are added and subtracted by vhost") {
  Counts sum{{VhostId(2), 3}};
  add_counts(sum, {{VhostId(1), 1}, {VhostId(2), 2}, {VhostId(3), 4}});
  CHECK(sum == Counts{{VhostId(1), 1}, {VhostId(2), 5}, {VhostId(3), 4}});
  subtract_counts(sum, {{VhostId(1), 5}, {VhostId(2), 2}, {VhostId(9), 1}});
  CHECK(sum == Counts{{VhostId(1), 0}, {VhostId(2), 3}, {VhostId(3), 4}});
}

TEST_CASE("users and vhosts are counted separately") {
  Counts sum{{VhostId(1), 1}};
  add_counts(sum, {{{}, 2, "bob", 3}});
  add_counts(sum, {{{}, 1, "bob", 1}});
  CHECK(sum == Counts{{{}, 3, "bob", 4}, {VhostId(1), 1}});
}

}  // namespace warren::client_counts_test
