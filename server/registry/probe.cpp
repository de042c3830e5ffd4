#include "server/registry/probe.hpp"

#include <boost/asio/connect.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <memory>
#include <string>
#include <utility>

#include "server/transport/lookup.hpp"

namespace warren::server {

using boost::asio::ip::tcp;
using boost::system::error_code;

namespace {

constexpr std::chrono::seconds kProbeTimeout{2};

struct RunningProbe {
  tcp::socket socket;
  boost::asio::steady_timer timer;
  std::function<void(bool)> done;       // null: it was called
  std::shared_ptr<Lookup> lookup = {};  // null: the instance has an IP address

  RunningProbe(boost::asio::io_context& context, std::function<void(bool)> on_done)
      : socket(context), timer(context, kProbeTimeout), done(std::move(on_done)) {}
  // The context may end before the probe does.
  ~RunningProbe() {
    if (lookup) lookup->cancel();
  }

  void finish(bool is_reachable) {
    error_code ignored;
    if (lookup) lookup->cancel();
    socket.close(ignored);
    timer.cancel();
    if (done) std::exchange(done, nullptr)(is_reachable);
  }
};

}  // namespace

void start_probe(boost::asio::io_context& context, const registry::Probe& wanted, std::function<void(bool)> done) {
  const auto probe = std::make_shared<RunningProbe>(context, std::move(done));
  probe->timer.async_wait([probe](error_code) { probe->finish(false); });
  const registry::Address& address = wanted.address;
  error_code is_name;
  if (const auto ip = boost::asio::ip::make_address(address.host, is_name); !is_name)
    return probe->socket.async_connect({ip, address.port}, [probe](error_code error) { probe->finish(!error); });
  // The timer keeps the probe alive.
  const auto on_resolved = [weak = std::weak_ptr(probe)](error_code failed, const Lookup::Results& found) {
    const std::shared_ptr<RunningProbe> self = weak.lock();
    if (failed) return self->finish(false);
    boost::asio::async_connect(self->socket, found, [self](error_code error, const auto&) { self->finish(!error); });
  };
  probe->lookup = Lookup::start(context.get_executor(), address.host, address.port, on_resolved, wanted.vhost);
}

}  // namespace warren::server
