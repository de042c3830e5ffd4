// Collects the rows of a query from the shards of this node, and from other nodes.
#include <algorithm>
#include <boost/asio/post.hpp>
#include <chrono>
#include <set>

#include "broker/catalog/assignment/partitions.hpp"
#include "manage/core/rules.hpp"
#include "manage/nodes/node_cells.hpp"
#include "server/admin/node_admin.hpp"
#include "server/admin/offload.hpp"
#include "server/backup/backup_listing.hpp"
#include "server/clocks.hpp"
#include "server/log.hpp"
#include "server/shard_thread.hpp"
#include "shard/status/metric_sampler.hpp"

namespace warren::server {
namespace {

constexpr int kRowsTimeout_ms = 5000;
// A shard that waits for a hung disk must not hold up the status of its node.
constexpr std::chrono::milliseconds kDamageTimeout{500};
// More rows, or a longer text of rows, are converted on another thread.
constexpr std::size_t kEncodedRowsMax = 16;
constexpr std::size_t kDecodedBytesMax = 64 << 10;

// None: the text is no valid response.
std::optional<manage::Rows> rows_in_response(const std::string& text) {
  cluster::RpcMessage message;
  const auto* answer = cluster::decode(text, message) ? std::get_if<cluster::QueryResponse>(&message) : nullptr;
  if (answer == nullptr) return std::nullopt;
  Result<manage::Rows, std::string> rows = manage::decode_rows(answer->rows);
  return rows ? std::optional(std::move(*rows)) : std::nullopt;
}

std::set<NodeId> owners_of(const std::vector<QueueId>& queues, const broker::Catalog& catalog) {
  std::set<NodeId> owners;
  for (const QueueId id : queues)
    if (const broker::QueueDefinition* queue = catalog.queue(id))
      broker::for_each_partition(catalog, *queue,
                                 [&](const broker::QueueDefinition& one) { owners.insert(one.owner); });
  return owners;
}

}  // namespace

void NodeAdmin::run(const manage::ShardQuery& query, ClusterRowsHandler found) {
  const std::uint64_t number = ++last_id_;
  PendingListing& gathering = pending_listings_[number];
  gathering.on_done = std::move(found);
  std::vector<const broker::NodeDefinition*> others;
  const std::set<NodeId> owners = owners_of(query.only, catalog());
  const bool asks_all_members = query.kind == manage::QueryKind::problems || query.kind == manage::QueryKind::secrets ||
                                query.kind == manage::QueryKind::backups;
  catalog().for_each_node([&](const broker::NodeDefinition& node) {
    // A node that is down, but whose process may still run, may also have clients.
    const bool is_unresponsive = view().controller().detector().is_unreachable(node.id);
    const bool may_run = node.may_return && is_unresponsive && !catalog().peer(node.id).seems_gone;
    const bool has_rows = node.running || may_run || asks_all_members;
    if (node.id == identity_.self || !has_rows || (!query.only.empty() && !owners.contains(node.id))) return;
    if (is_unresponsive)
      gathering.unanswered.push_back(node.name);
    else
      others.push_back(&node);
  });
  gathering.pending = 1 + others.size();
  for (const broker::NodeDefinition* node : others) query_node(*node, query, number);
  run_local(query, [this, number](manage::Rows rows) { on_rows(number, std::move(rows)); });
}

void NodeAdmin::query_node(const broker::NodeDefinition& node, const manage::ShardQuery& query, std::uint64_t number) {
  const std::string line = cluster::encode(cluster::QueryRequest{manage::encode_query(query)});
  const int timeout_ms = kRowsTimeout_ms + static_cast<int>(query.timeout_ms);
  peer_driver_.peers().call(node.host, node.cluster_port, line, timeout_ms,
                            [this, number, name = node.name](RpcOutcome response) {
                              if (!response) return on_unanswered(number, name);
                              const bool takes_long = response->size() > kDecodedBytesMax;
                              offload_if(
                                  takes_long, threads_.front()->context().get_executor(),
                                  [text = std::move(*response)] { return rows_in_response(text); },
                                  [this, number, name](std::optional<manage::Rows> rows) {
                                    if (rows)
                                      on_rows(number, std::move(*rows));
                                    else
                                      on_unanswered(number, name);
                                  },
                                  [this, number, name](std::string_view description) {
                                    log(closed_after_exception("query to node " + name, description));
                                    on_unanswered(number, name);
                                  });
                            });
}

// The queues are examined one after another, so a single pass could miss a dead letter that moves between them.
void NodeAdmin::find_empty_queues(NodeId node) {
  const auto list = [this, node](std::function<void(const manage::Rows&)> done) {
    const manage::ShardQuery query{manage::QueryKind::empty_queues, {}, {}};
    if (node == identity_.self) return run_local(query, std::move(done));
    if (catalog().node(node) == nullptr || view().controller().detector().is_unreachable(node)) return done({});
    const std::uint64_t number = ++last_id_;
    pending_listings_[number] = {[done](const manage::Rows& rows, const auto&) { done(rows); }, {}, 1};
    query_node(*catalog().node(node), query, number);
  };
  list([this, list](const manage::Rows& first) {
    std::set<std::string> before;
    for (const manage::Row& row : first) before.insert(to_json(row.cells));
    list([this, before = std::move(before)](const manage::Rows& second) {
      cluster::EmptyQueuesFound found;
      for (const manage::Row& row : second)
        if (before.contains(to_json(row.cells)))
          found.queues.emplace(static_cast<std::uint64_t>(integer_of(row.cells, manage::kEmptyQueue).value_or(0)));
      step(found);
    });
  });
}

void NodeAdmin::collect_status(std::function<void(manage::ProcessStatus)> done) {
  struct Collection {
    boost::asio::steady_timer timer;  // the last answer cancels it
    std::size_t pending = 0;
    manage::DamageCounts sum = {};
  };
  const auto home = threads_.front()->context().get_executor();
  const auto collection =
      std::make_shared<Collection>(Collection{boost::asio::steady_timer(home, kDamageTimeout), threads_.size()});
  collection->timer.async_wait([this, collection, done = std::move(done)](const boost::system::error_code&) {
    manage::ProcessStatus status = process_status();
    if (collection->pending == 0) status.damage = collection->sum;
    done(std::move(status));
  });
  // Other threads must not own the timer: their contexts may outlive that of this one.
  const std::weak_ptr<Collection> weak = collection;
  for (const std::unique_ptr<ShardThread>& thread : threads_)
    boost::asio::post(thread->context(), [home, weak, counted = &thread->shard()] {
      boost::asio::post(home, [weak, counts = shard::damage_counts(*counted)] {
        const std::shared_ptr<Collection> waiting = weak.lock();
        if (waiting == nullptr) return;
        waiting->sum += counts;
        if (--waiting->pending == 0) waiting->timer.cancel();
      });
    });
}

void NodeAdmin::run_local(const manage::ShardQuery& query, RowsHandler found) {
  if (query.kind == manage::QueryKind::process)
    return collect_status([this, found = std::move(found)](const manage::ProcessStatus& status) {
      found({{identity_.name, node_cells(status)}});
    });
  if (query.kind == manage::QueryKind::secrets)
    return found({{identity_.name, manage::secret_cells(process_.secret_status())}});
  if (query.kind == manage::QueryKind::backups)
    return offload_if(
        !settings_.backups.directory.empty(), threads_.front()->context().get_executor(),
        [this] { return backup_rows(settings_, read_clocks().wall_s); }, found,
        [found](std::string_view description) {
          log(closed_after_exception("listing of backups", description));
          found({});
        });
  if (query.kind >= manage::QueryKind::shovels && query.kind <= manage::QueryKind::link_restart)
    return links_.run(query, std::move(found));
  const std::uint64_t number = ++last_id_;
  auto on_done = [found = std::move(found)](manage::Rows rows, const std::vector<std::string>&) {
    found(std::move(rows));
  };
  pending_listings_[number] = {std::move(on_done), {}, threads_.size()};
  if (query.kind == manage::QueryKind::problems) {
    manage::ProblemList problems;
    const manage::ProcessStatus status = process_status();
    manage::ProcessFindings findings = process_.findings();
    findings.seeds_elsewhere = membership_check_.seeds_elsewhere(view());
    findings.vhost_definition_bytes_max = view().controller().view().definition_limits.vhost_bytes.value_or(0);
    findings.suspended_queues.assign(settings_.suspended_queues.begin(), settings_.suspended_queues.end());
    for (const NodeId id : shard().stalled_nodes())
      if (const broker::NodeDefinition* node = catalog().node(id);
          node != nullptr && !view().controller().detector().is_unreachable(id))
        findings.stalled_peers.push_back(node->name);
    manage::find_node_problems(status, problems);
    manage::find_process_problems(status, findings, catalog(), problems);
    manage::find_registry_problems(status, node_registry(), catalog(), problems);
    problems.append_rows(pending_listings_[number].rows);
    pending_listings_[number].pending += 2;
    collect_status([this, number](const manage::ProcessStatus& complete) {
      manage::ProblemList of_damage;
      manage::find_damage_problems(complete, of_damage);
      manage::Rows rows;
      of_damage.append_rows(rows);
      on_rows(number, std::move(rows));
    });
    links_.run(query, [this, number](manage::Rows rows) { on_rows(number, std::move(rows)); });
  }
  for (const std::unique_ptr<ShardThread>& thread : threads_) thread->post_input(shard::RunQuery{number, query});
}

void NodeAdmin::on_query_results(std::vector<shard::QueryResult> results) {
  for (shard::QueryResult& one : results) on_rows(one.query_id, std::move(one.rows));
}

void NodeAdmin::on_rows(std::uint64_t number, manage::Rows rows) {
  const auto at = pending_listings_.find(number);
  if (at == pending_listings_.end()) return;
  if (rows.size() > at->second.rows.size()) rows.swap(at->second.rows);
  std::ranges::move(rows, std::back_inserter(at->second.rows));
  if (--at->second.pending > 0) return;
  PendingListing done = std::move(at->second);
  pending_listings_.erase(at);
  done.on_done(std::move(done.rows), std::move(done.unanswered));
}

void NodeAdmin::on_unanswered(std::uint64_t number, const std::string& node) {
  const auto at = pending_listings_.find(number);
  if (at != pending_listings_.end()) at->second.unanswered.push_back(node);
  on_rows(number, {});
}

bool NodeAdmin::on_query(std::uint64_t rpc_id, const std::string& request) {
  cluster::RpcMessage message;
  const auto* rows = cluster::decode(request, message) ? std::get_if<cluster::QueryRequest>(&message) : nullptr;
  if (rows == nullptr) return false;
  const std::optional<manage::ShardQuery> wanted = manage::decode_query(rows->line);
  if (!wanted) {
    peer_driver_.peers().reply(rpc_id, {});
    return true;
  }
  run_local(*wanted, [this, rpc_id](manage::Rows found) {
    const bool takes_long = found.size() > kEncodedRowsMax;
    offload_if(
        takes_long, threads_.front()->context().get_executor(),
        [found = std::move(found)] { return cluster::encode(cluster::QueryResponse{manage::encode_rows(found)}); },
        [this, rpc_id](std::string text) { peer_driver_.peers().reply(rpc_id, std::move(text)); },
        [this, rpc_id](std::string_view description) {
          log(closed_after_exception("query from another node", description));
          peer_driver_.peers().reply(rpc_id, {});
        });
  });
  return true;
}

}  // namespace warren::server
