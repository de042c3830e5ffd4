#include "server/links/link_driver.hpp"

#include <boost/asio/post.hpp>
#include <utility>

#include "base/fair_share.hpp"
#include "manage/secret/random.hpp"
#include "manage/shovels/link_rows.hpp"
#include "server/clocks.hpp"
#include "server/descriptor_limit.hpp"
#include "server/log.hpp"
#include "server/shard_thread.hpp"

namespace warren::server {
namespace {

constexpr std::int64_t kLinkVisitUnits = 50'000;
// NodeAdmin never reaches this number, and so ignores the reply.
constexpr cluster::AdminRequestId kProgressRequest = cluster::AdminRequestId{1} << 61;

}  // namespace

LinkDriver::LinkDriver(ShardThread& thread, const cluster::NodeIdentity& identity, std::string default_cluster_name,
                       std::uint64_t max_message_size, shovel::TlsOptions tls_defaults)
    : thread_(thread),
      node_(identity.name),
      sockets_max_(raise_descriptor_limit() / 4),
      tls_defaults_(std::move(tls_defaults)),
      supervisor_(identity.self,
                  {thread.shard().catalog(), node_, std::move(default_cluster_name), identity.generation,
                   Rng(manage::random_value<std::uint64_t>()), max_message_size,
                   thread.shard().settings().controller.definition_limits.vhost_bytes.value_or(SIZE_MAX)}),
      timer_(thread.context()) {}

LinkDriver::~LinkDriver() {
  for (const auto& [id, socket] : sockets_) socket->close();
}

// ---- inputs ----

void LinkDriver::on_shard_stepped(bool has_serving_changed) {
  wake_at(has_serving_changed ? 0 : supervisor_.deadline());
}

void LinkDriver::wake_at(Instant at_ms) {
  if (at_ms >= wakeup_at_ms_) return;
  wakeup_at_ms_ = at_ms;
  timer_.expires_at(std::chrono::steady_clock::time_point(std::chrono::milliseconds(at_ms)));
  timer_.async_wait([this](boost::system::error_code error) {
    if (error) return;
    wakeup_at_ms_ = kNever;
    tick();
  });
}

void LinkDriver::tick() {
  const Now now = read_clocks();
  supervisor_.tick(shovel::conditions_of(*thread_.shard().controller(), thread_.shard().serving(), now.instant_ms),
                   now);
  apply_effects();
  // No event reports that the majority is out of reach.
  if (supervisor_.has_links()) wake_at(now.instant_ms + shovel::Supervisor::kConditionsEach_ms);
}

void LinkDriver::on_bytes(shovel::SocketId socket, std::string_view bytes) {
  supervisor_.on_bytes(socket, bytes, read_clocks());
  apply_effects();
}

void LinkDriver::on_written(shovel::SocketId socket, ByteBuffer buffer) {
  supervisor_.on_written(socket, std::move(buffer), read_clocks());
  apply_effects();
}

void LinkDriver::on_closed(shovel::SocketId socket, std::string reason) {
  supervisor_.on_closed(socket, std::move(reason), read_clocks());
  apply_effects();
}

// ---- effects ----

void LinkDriver::apply_effects() {
  for (shovel::Effect& effect : supervisor_.effects()) std::visit([this](auto& one) { this->apply(one); }, effect);
  supervisor_.effects().clear();
  wake_at(supervisor_.deadline());
}

void LinkDriver::apply(shovel::Connect& connect) {
  Owner& owner = *this;
  LinkSocket& socket =
      *(sockets_[connect.socket] = std::make_shared<LinkSocket>(thread_.context(), connect.socket, owner));
  const auto own = sockets_by_vhost_.find(connect.vhost);
  const std::size_t total = vhost_by_socket_.size() + 1;
  if (total > sockets_max_)
    return socket.fail("the node has too few file descriptors for more shovel or federation links");
  if (thread_.shard().catalog().vhost_count() > 1 && own != sockets_by_vhost_.end() &&
      exceeds_fair_share(own->second + 1, total, sockets_max_))
    return socket.fail("the node has too few file descriptors for more shovel or federation links in this vhost");
  ++sockets_by_vhost_[connect.vhost];
  vhost_by_socket_[connect.socket] = connect.vhost;
  if (connect.uri.is_local()) return socket.connect(thread_, std::move(connect.client));
  if (connect.uri.tls) connect.uri.tls = shovel::with_defaults(*std::move(connect.uri.tls), tls_defaults_);
  socket.connect(std::move(connect.uri), std::move(connect.vhost));
}

void LinkDriver::apply(const shovel::Close& close) {
  sockets_.extract(close.socket).mapped()->close();
  const auto allowed = vhost_by_socket_.extract(close.socket);
  if (allowed && --sockets_by_vhost_.at(allowed.mapped()) == 0) sockets_by_vhost_.erase(allowed.mapped());
}

void LinkDriver::apply(broker::Command& command) {
  thread_.post_input(shard::AdminProposal{kProgressRequest, {}, std::move(command)});
}

void LinkDriver::apply(const LogLine& line) { log(line); }

// ---- queries ----

void LinkDriver::visit(std::uint64_t pass, shovel::LinkKey cursor, shovel::Supervisor::Visitor visitor,
                       std::function<void()> done) {
  boost::asio::post(thread_.context(),
                    [this, pass, cursor, visitor = std::move(visitor), done = std::move(done)]() mutable {
                      if (supervisor_.passes() < pass) tick();
                      WorkBudget work;
                      work.refill(kLinkVisitUnits);
                      if (supervisor_.passes() >= pass && supervisor_.visit(cursor, work, visitor)) return done();
                      visit(pass, std::move(cursor), std::move(visitor), std::move(done));
                    });
}

void LinkDriver::run(manage::ShardQuery query, std::function<void(manage::Rows)> done) {
  struct Found {
    manage::Rows rows;
    manage::ProblemList problems;
    std::vector<shovel::LinkKey> restarted;
  };
  const auto found = std::make_shared<Found>();
  const auto examine = [this, query, found](const shovel::LinkStatus& status, const shovel::Link* link,
                                            const shovel::Plan& latest) {
    if (query.kind == manage::QueryKind::problems) manage::find_link_problems(status, found->problems);
    if (manage::is_restarted_by(query, latest.key)) found->restarted.push_back(latest.key);
    manage::add_link_rows(query, {thread_.shard().catalog(), node_, status, link, latest}, found->rows);
  };
  visit(supervisor_.plan_soon(), {}, examine, [this, found, done = std::move(done)] {
    for (const shovel::LinkKey& key : found->restarted) {
      supervisor_.restart(key, read_clocks());
      found->rows.push_back({key.name, {}});
    }
    apply_effects();
    found->problems.append_rows(found->rows);
    done(std::move(found->rows));
  });
}

void LinkDriver::sample(manage::MetricSamples& samples, std::function<void()> done) {
  const auto add = [&samples](const shovel::LinkStatus& status, const shovel::Link*, const shovel::Plan& latest) {
    if (status.is_here && samples.request().wants_vhost(latest.key.vhost)) samples.add(manage::LinkStats{status});
  };
  visit(0, {}, add, std::move(done));
}

}  // namespace warren::server
