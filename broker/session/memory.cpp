// The memory that a session holds, and what it can release during a memory alarm.
#include "broker/session/session.hpp"

namespace warren::broker::session {
namespace {

std::uint64_t held_bytes_of(const Channel& channel) {
  return sizeof(Channel) + channel.method_payload.capacity() + channel.consumer_bytes + channel.content.heap_bytes() +
         channel.unacked.heap_bytes() + channel.unacked.size() * kQueueUnackedBytes + channel.unconfirmed.heap_bytes() +
         channel.deferred.heap_bytes();
}

}  // namespace

std::uint64_t Session::held_bytes() const {
  std::uint64_t bytes = incomplete_bytes() + transaction_bytes() + session_.pending_output_bytes();
  for_each_channel([&](const Channel& channel) { bytes += held_bytes_of(channel); });
  return bytes;
}

void Session::release_idle_buffers() {
  channels_.for_each([](Channel& channel) {
    channel.unacked.shrink();
    channel.unconfirmed.shrink();
    channel.deferred.shrink();
  });
}

void Session::drop_caches() {
  release_idle_buffers();
  session_.sockets.drop_history();
  channels_.for_each([](Channel& channel) {
    if (channel.counts != nullptr) channel.counts->drop_history();
    channel.content.drop_cache();
  });
}

}  // namespace warren::broker::session
