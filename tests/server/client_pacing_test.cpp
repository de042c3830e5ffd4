#include "server/client_pacing.hpp"

#include <doctest/doctest.h>

namespace warren::client_pacing_test {

using server::ClientPacing;
using std::chrono::microseconds;

TEST_CASE("a greedy client reads what takes 100 microseconds, only while a light client is active") {
  ClientPacing pacing;
  ClientPacing::Client greedy;
  ClientPacing::Client light;
  for (int i = 0; i < 20; ++i) pacing.on_read(greedy, 100'000, {microseconds(1000)}, 1);
  CHECK(pacing.read_bytes(greedy, 1) == limits::kReadBytesMax);
  pacing.on_read(light, 70, {microseconds(1)}, 2);
  CHECK(pacing.read_bytes(greedy, 3) == 10'000);
  CHECK(pacing.read_bytes(greedy, 100) == limits::kReadBytesMax);
}

TEST_CASE("a short turn grows with the time of its writes") {
  ClientPacing pacing;
  ClientPacing::Client greedy;
  for (int i = 0; i < 20; ++i) pacing.on_read(greedy, 100'000, {microseconds(1000), microseconds(300)}, 1);
  CHECK(greedy.turn_bytes == 15'000);
}

TEST_CASE("heartbeats and the acks of a consumer shorten no turns") {
  ClientPacing pacing;
  ClientPacing::Client client;
  pacing.on_read(client, 8, {microseconds(1)}, 1);
  ClientPacing::on_write(client, 100, 1);
  pacing.on_read(client, 21, {microseconds(1)}, 2);
  CHECK_FALSE(pacing.has_short_turns(2));
}

}  // namespace warren::client_pacing_test
