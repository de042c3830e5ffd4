#include "manage/clients/session_rows.hpp"

#include <doctest/doctest.h>

#include <algorithm>

#include "tests/manage/core/surroundings.hpp"

namespace warren::manage::testing {
namespace {

Rows rows_of(const AdminFixture& fixture, QueryKind subject, std::string vhost) {
  Rows rows;
  add_session_rows(query_for(subject, {"vhost"}, std::move(vhost)), {fixture.catalog, fixture.session}, rows);
  return rows;
}

}  // namespace

TEST_CASE("sessions of other vhosts are not listed") {
  AdminFixture fixture;
  fixture.open_channel();
  for (const QueryKind subject : {QueryKind::connections, QueryKind::channels}) {
    CHECK(rows_of(fixture, subject, "/").size() == 1);
    CHECK(rows_of(fixture, subject, "").size() == 1);
    CHECK(rows_of(fixture, subject, "other").empty());
  }
  CHECK(rows_of(fixture, QueryKind::consumers, "/").empty());
}

TEST_CASE("channels and consumers have one row each, in order") {
  AdminFixture fixture;
  fixture.declare_on(NodeId(1), "q");
  fixture.open_channel();
  ByteBuffer bytes;
  append_method_text(bytes, 2, "channel.open");
  append_method_text(bytes, 10, "channel.open");
  append_method_text(bytes, 10, "basic.consume queue='q' consumer-tag='c'");
  append_method_text(bytes, 2, "basic.consume queue='q' consumer-tag='c'");
  fixture.session.receive(bytes.view(), fixture.context);
  Rows channels;
  add_session_rows(query_for(QueryKind::channels, {"number"}), {fixture.catalog, fixture.session}, channels);
  std::ranges::sort(channels, {}, &Row::sort_key);
  REQUIRE(channels.size() == 3);
  CHECK(cells_text(channels[1]) == R"({"number":2})");
  CHECK(cells_text(channels[2]) == R"({"number":10})");
  CHECK(rows_of(fixture, QueryKind::consumers, "/").size() == 2);
}

}  // namespace warren::manage::testing
