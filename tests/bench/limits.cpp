// bench-limits log|relay|echo SECONDS: prints the operations per second that this machine reaches without a broker.
#include <fcntl.h>
#include <fmt/core.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "base/check.hpp"

namespace {

using Seconds = std::chrono::duration<double>;

// Repeats `step`, which returns an amount. Returns the amount per second.
template <class Step>
double rate_of(Seconds duration, Step step) {
  const auto begin = std::chrono::steady_clock::now();
  double total = 0;
  Seconds elapsed{};
  for (; elapsed < duration; elapsed = std::chrono::steady_clock::now() - begin) total += static_cast<double>(step());
  return total / elapsed.count();
}

// Appends 1,000 messages of 1 KiB per sync.
double append_only_log(Seconds duration) {
  constexpr std::size_t kMessages = 1000;
  const std::vector<char> batch(kMessages << 10, 'x');
  const int file = ::open(std::filesystem::temp_directory_path().c_str(), O_TMPFILE | O_WRONLY, 0600);
  return rate_of(duration, [&] {
    WARREN_CHECK(::write(file, batch.data(), batch.size()) == std::ssize(batch) && ::fdatasync(file) == 0,
                 "the disk works");
    return kMessages;
  });
}

// The sending and the receiving end of a TCP connection.
std::pair<int, int> connected_sockets() {
  sockaddr_in address{AF_INET, 0, {htonl(INADDR_LOOPBACK)}, {}};
  auto* const any = reinterpret_cast<sockaddr*>(&address);
  socklen_t length = sizeof address;
  const int listener = ::socket(AF_INET, SOCK_STREAM, 0);
  const int client = ::socket(AF_INET, SOCK_STREAM, 0);
  WARREN_CHECK(::bind(listener, any, length) == 0 && ::listen(listener, 1) == 0 &&
                   ::getsockname(listener, any, &length) == 0 && ::connect(client, any, length) == 0,
               "loopback works");
  const int on = 1;
  ::setsockopt(client, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  return {client, ::accept(listener, nullptr, nullptr)};
}

// One thread copies from socket to socket. Another one sends and receives bodies of 100 KiB, as warren-perf does.
double two_socket_relay(Seconds duration) {
  constexpr std::size_t kBodyBytes = 100 << 10;
  constexpr std::size_t kReadBytes = 256 << 10;
  const auto in = connected_sockets();
  const auto out = connected_sockets();
  std::thread([from = in.second, to = out.first] {
    std::vector<char> bytes(kReadBytes);
    for (ssize_t got = 0; (got = ::recv(from, bytes.data(), bytes.size(), 0)) > 0;)
      ::send(to, bytes.data(), static_cast<std::size_t>(got), MSG_NOSIGNAL);
  }).detach();
  std::vector<char> body(kBodyBytes, 'x');
  std::vector<char> received(kReadBytes);
  const double bytes_per_s = rate_of(duration, [&] {
    std::array<pollfd, 2> ends{{{in.first, POLLOUT, 0}, {out.second, POLLIN, 0}}};
    ::poll(ends.data(), ends.size(), -1);
    if (ends[0].revents != 0) ::send(in.first, body.data(), body.size(), MSG_DONTWAIT);
    return ends[1].revents == 0 ? 0 : ::recv(out.second, received.data(), received.size(), 0);
  });
  return bytes_per_s / kBodyBytes;
}

// One thread returns each request as it is. Four others make two round trips per cycle, as warren-perf does for a
// channel.
double echo_server(Seconds duration) {
  constexpr int kClients = 4;
  using Request = std::array<char, 16>;
  static std::atomic<std::uint64_t> round_trips{0};
  const int readable = ::epoll_create1(0);
  for (int i = 0; i < kClients; ++i) {
    const auto [client, server] = connected_sockets();
    epoll_event wanted{EPOLLIN, {.fd = server}};
    ::epoll_ctl(readable, EPOLL_CTL_ADD, server, &wanted);
    std::thread([client = client] {
      for (Request request{};; ++round_trips) {
        pollfd response{client, POLLIN, 0};
        ::send(client, request.data(), request.size(), MSG_NOSIGNAL);
        ::poll(&response, 1, -1);
        ::recv(client, request.data(), request.size(), 0);
      }
    }).detach();
  }
  return rate_of(duration, [&] {
    std::array<epoll_event, kClients> events;
    for (int left = ::epoll_wait(readable, events.data(), kClients, -1); left-- > 0;) {
      Request request;
      const ssize_t got = ::recv(events[left].data.fd, request.data(), request.size(), 0);
      ::send(events[left].data.fd, request.data(), static_cast<std::size_t>(got), MSG_NOSIGNAL);
    }
    return static_cast<double>(round_trips.exchange(0)) / 2;
  });
}

}  // namespace

int main(int argc, char** argv) {
  constexpr std::pair<std::string_view, double (*)(Seconds)> kLimits[] = {
      {"log", append_only_log}, {"relay", two_socket_relay}, {"echo", echo_server}};
  for (const auto& [name, measure] : kLimits)
    if (argc == 3 && argv[1] == name) return fmt::print("{:.0f}\n", measure(Seconds(std::atof(argv[2])))), 0;
  fmt::print(stderr, "usage: bench-limits log|relay|echo SECONDS\n");
  return 64;
}
