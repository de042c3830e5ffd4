// bench-limits NAME SECONDS: prints the operations per second that this machine reaches without a broker.
#include <fcntl.h>
#include <fmt/core.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <future>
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

// Appends 1,000 messages of 1 KiB per fsync.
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

// Three logs at once, as three nodes on one disk have. Returns the rate of the slowest.
double three_logs(Seconds duration) {
  auto second = std::async(std::launch::async, append_only_log, duration);
  auto third = std::async(std::launch::async, append_only_log, duration);
  const double first = append_only_log(duration);
  return std::min({first, second.get(), third.get()});
}

using Request = std::array<char, 16>;

// Listens on a free port of the loopback interface until the process ends.
class Listener {
 public:
  Listener() {
    socklen_t length = sizeof address_;
    WARREN_CHECK(::bind(socket_, address(), length) == 0 && ::listen(socket_, 1) == 0 &&
                     ::getsockname(socket_, address(), &length) == 0,
                 "loopback works");
  }

  int connect() {
    const int client = ::socket(AF_INET, SOCK_STREAM, 0);
    WARREN_CHECK(::connect(client, address(), sizeof address_) == 0, "loopback works");
    const int on = 1;
    ::setsockopt(client, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    return client;
  }

  // Polls until a client has connected.
  int accept() const {
    for (pollfd waiting{socket_, POLLIN, 0}; ::poll(&waiting, 1, 0) == 0;) {}
    return ::accept(socket_, nullptr, nullptr);
  }

 private:
  sockaddr* address() { return reinterpret_cast<sockaddr*>(&address_); }

  sockaddr_in address_{AF_INET, 0, {htonl(INADDR_LOOPBACK)}, {}};
  const int socket_ = ::socket(AF_INET, SOCK_STREAM, 0);
};

// The sending and the receiving end of a TCP connection.
std::pair<int, int> connected_sockets() {
  Listener listener;
  const int client = listener.connect();
  return {client, listener.accept()};
}

// Sends a request and sleeps until the response comes, as warren-perf does.
void round_trip(int client) {
  Request request{};
  pollfd response{client, POLLIN, 0};
  ::send(client, request.data(), request.size(), MSG_NOSIGNAL);
  ::poll(&response, 1, -1);
  ::recv(client, request.data(), request.size(), 0);
}

// One thread opens a fixed number of connections, each with the round trips of an AMQP handshake and of channel.open.
// Another one never sleeps, and returns each request as it is.
double accepting_server(Seconds) {
  constexpr int kConnections = 500;  // both ends within the default limit on descriptors
  constexpr int kRoundTrips = 4;
  Listener listener;
  const std::jthread server([&listener] {
    for (int accepted = 0; accepted < kConnections; ++accepted)
      for (int client = listener.accept(), served = 0; served < kRoundTrips; ++served) {
        Request request;
        while (::recv(client, request.data(), request.size(), MSG_DONTWAIT) < 0) {}
        ::send(client, request.data(), request.size(), MSG_NOSIGNAL);
      }
  });
  const auto begin = std::chrono::steady_clock::now();
  for (int connected = 0; connected < kConnections; ++connected)
    for (int client = listener.connect(), sent = 0; sent < kRoundTrips; ++sent) round_trip(client);
  return kConnections / Seconds(std::chrono::steady_clock::now() - begin).count();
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
  static std::atomic<std::uint64_t> round_trips{0};
  const int readable = ::epoll_create1(0);
  for (int i = 0; i < kClients; ++i) {
    const auto [client, server] = connected_sockets();
    epoll_event wanted{EPOLLIN, {.fd = server}};
    ::epoll_ctl(readable, EPOLL_CTL_ADD, server, &wanted);
    std::thread([client = client] {
      for (;; ++round_trips) round_trip(client);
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
  constexpr std::pair<std::string_view, double (*)(Seconds)> kLimits[] = {{"log", append_only_log},
                                                                          {"logs", three_logs},
                                                                          {"accept", accepting_server},
                                                                          {"relay", two_socket_relay},
                                                                          {"echo", echo_server}};
  for (const auto& [name, measure] : kLimits)
    if (argc == 3 && argv[1] == name) return fmt::print("{:.0f}\n", measure(Seconds(std::atof(argv[2])))), 0;
  fmt::print(stderr, "usage: bench-limits log|logs|accept|relay|echo SECONDS\n");
  return 64;
}
