#include "server/descriptor_limit.hpp"

#include <fcntl.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <limits>

namespace warren::server {
namespace {

// Clients are accepted again when this part of their descriptors is free.
constexpr int kFreePart = 16;

// For operators, for the files of the storage, and for peers: each needs a control connection and a lane per shard.
std::uint64_t reserved_descriptors(std::uint64_t process_limit) {
  constexpr std::uint64_t kUsualMin = 256;
  constexpr std::uint64_t kReservedMax = 4096;
  return std::clamp(process_limit / 16, std::min(kUsualMin, process_limit / 4), kReservedMax);
}

}  // namespace

DescriptorLimit::DescriptorLimit(std::uint64_t process_limit)
    : clients_end_(static_cast<int>(std::min<std::uint64_t>(process_limit - reserved_descriptors(process_limit),
                                                            std::numeric_limits<int>::max()))) {}

bool DescriptorLimit::admits(int descriptor) {
  if (descriptor < clients_end_) return true;
  exhausted_ = true;
  return false;
}

bool DescriptorLimit::exhausted(int lowest_free) {
  if (lowest_free < clients_end_ - clients_end_ / kFreePart) exhausted_ = false;
  return exhausted_;
}

std::uint64_t raise_descriptor_limit() {
  ::rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return std::numeric_limits<int>::max();
  const ::rlim_t before = limit.rlim_cur;
  limit.rlim_cur = limit.rlim_max;
  return ::setrlimit(RLIMIT_NOFILE, &limit) == 0 ? limit.rlim_cur : before;
}

std::size_t strangers_max() {
  // Far more than the clients of one proxy have in their handshakes when they all reconnect.
  constexpr std::uint64_t kMost = 16'384;
  // With a low limit, the clients that reconnect at once may need most of the descriptors.
  const std::uint64_t limit = raise_descriptor_limit();
  const std::uint64_t for_clients = limit - reserved_descriptors(limit);
  return static_cast<std::size_t>(std::clamp<std::uint64_t>(for_clients - for_clients / 4, 1, kMost));
}

void reserve_descriptors() {
  constexpr std::uint64_t kTableEntries = 32 << 10;  // of 8 bytes each
  const auto last = static_cast<int>(std::min(raise_descriptor_limit(), kTableEntries) - 1);
  if (const int descriptor = ::fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, last); descriptor >= 0) ::close(descriptor);
}

int lowest_free_descriptor() {
  const int descriptor = ::fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 0);
  if (descriptor < 0) return std::numeric_limits<int>::max();
  ::close(descriptor);
  return descriptor;
}

}  // namespace warren::server
