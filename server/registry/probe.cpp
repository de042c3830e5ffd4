#include "server/registry/probe.hpp"

#include <boost/asio/connect.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <memory>
#include <string>
#include <utility>

namespace warren::server {

using boost::asio::ip::tcp;
using boost::system::error_code;

namespace {

constexpr std::chrono::seconds kProbeTimeout{2};

struct RunningProbe {
  tcp::resolver resolver;
  tcp::socket socket;
  boost::asio::steady_timer timer;
  std::function<void(bool)> done;  // null: it was called

  void finish(bool is_reachable) {
    error_code ignored;
    resolver.cancel();
    socket.close(ignored);
    timer.cancel();
    if (done) std::exchange(done, nullptr)(is_reachable);
  }
};

}  // namespace

void start_probe(boost::asio::io_context& context, const registry::Address& address, std::function<void(bool)> done) {
  const auto probe =
      std::make_shared<RunningProbe>(RunningProbe{tcp::resolver(context), tcp::socket(context),
                                                  boost::asio::steady_timer(context, kProbeTimeout), std::move(done)});
  probe->timer.async_wait([probe](error_code) { probe->finish(false); });
  const auto on_connected = [probe](error_code error, const auto&...) { probe->finish(!error); };
  // A slow lookup of one name must not delay the probes of addresses.
  error_code is_name;
  if (const auto ip = boost::asio::ip::make_address(address.host, is_name); !is_name)
    return probe->socket.async_connect({ip, address.port}, on_connected);
  probe->resolver.async_resolve(address.host, std::to_string(address.port),
                                [probe, on_connected](error_code error, const tcp::resolver::results_type& found) {
                                  if (error || !probe->done) return probe->finish(false);
                                  boost::asio::async_connect(probe->socket, found, on_connected);
                                });
}

}  // namespace warren::server
