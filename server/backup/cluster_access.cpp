#include "server/backup/cluster_access.hpp"

#include <utility>

#include "base/records.hpp"
#include "broker/catalog/assignment/members.hpp"
#include "server/admin/node_admin.hpp"
#include "server/shard_thread.hpp"

namespace warren::server {
namespace {

constexpr std::chrono::seconds kFirstShardTimeout{30};

// Runs on the thread of the first shard.
BackupMembers members_seen_by(const shard::Shard& first, const std::string& name) {
  const broker::Catalog& catalog = first.catalog();
  BackupMembers seen;
  catalog.for_each_node([&](const broker::NodeDefinition& node) {
    seen.members[node.id] = {node, catalog.node_reachable(node.id)};
  });
  // A node that continues alone has a majority only of its own generation.
  if (!first.controller()->is_majority_reachable() || broker::are_members_suspended(catalog))
    seen.why_outdated = "node " + name + " cannot reach a majority of the cluster";
  else if (!first.serving())
    seen.why_outdated = "the broker on node " + name + " is not running";
  return seen;
}

}  // namespace

std::optional<BackupMembers> ClusterAccess::members() const {
  ShardThread& first = *node_.shards.front();
  const auto read = [&first, name = node_.name] { return members_seen_by(first.shard(), name); };
  return node_.await(run_on(first.context(), read), BackupNode::Clock::now() + kFirstShardTimeout);
}

// A proposal is applied after all earlier entries. This one names no queue and so changes nothing, and it needs no disc
// node.
bool ClusterAccess::catch_up(std::chrono::seconds timeout) const {
  const auto applied = std::make_shared<std::promise<bool>>();
  std::future<bool> is_applied = applied->get_future();
  boost::asio::post(node_.shards.front()->context(), [&admin = admin_, applied] {
    admin.run(manage::ChangeCatalog{broker::EndHandOver{}}, access::Principal::of_operator(),
              [applied](const manage::NodeReply& reply) { applied->set_value(std::holds_alternative<Done>(reply)); });
  });
  return node_.await(std::move(is_applied), BackupNode::Clock::now() + timeout).value_or(false);
}

std::future<ClusterAccess::Answer> ClusterAccess::send(const broker::NodeDefinition& to, std::string request,
                                                       std::chrono::seconds timeout) const {
  const auto answer = std::make_shared<std::promise<Answer>>();
  std::future<Answer> future = answer->get_future();
  if (to.id == node_.self) {
    own_part_.post(std::move(request), [answer](std::string bytes) { answer->set_value({true, std::move(bytes)}); });
    return future;
  }
  const auto timeout_ms = static_cast<int>(std::chrono::milliseconds(timeout).count());
  boost::asio::post(node_.shards.front()->context(),
                    [&peers = peers_, to, sent = std::move(request), timeout_ms, answer] {
                      peers.call(to.host, to.cluster_port, sent, timeout_ms, [answer](RpcOutcome response) {
                        answer->set_value({response.ok(), std::move(response ? *response : response.error().text)});
                      });
                    });
  return future;
}

ClusterAccess::Responses ClusterAccess::call(const BackupMembers& members, const Requests& requests,
                                             std::chrono::seconds timeout) const {
  std::map<NodeId, std::future<Answer>> answers;
  for (const auto& [id, request] : requests)
    answers[id] = send(members.members.at(id).node, write_message(shard::BackupMessage(request)), timeout);
  const auto deadline = BackupNode::Clock::now() + timeout;
  Responses responses;
  for (auto& [id, future] : answers) {
    const std::optional<Answer> answer = node_.await(std::move(future), deadline);
    shard::BackupMessage message;
    if (!answer)
      responses[id].error = "it did not respond in time";
    else if (!answer->has_arrived)
      responses[id].error = "it did not respond: " + answer->bytes;
    else if (!read_message(answer->bytes, message) || !std::holds_alternative<shard::BackupResponse>(message))
      responses[id].error = "its response is invalid";
    else
      responses[id] = std::get<shard::BackupResponse>(std::move(message));
  }
  return responses;
}

bool ClusterAccess::on_rpc(std::uint64_t rpc_id, const std::string& request) const {
  if (!PartServer::accepts(request)) return false;
  own_part_.post(request, [&context = node_.shards.front()->context(), &peers = peers_, rpc_id](std::string response) {
    boost::asio::post(context, [&peers, rpc_id, bytes = std::move(response)] { peers.reply(rpc_id, bytes); });
  });
  return true;
}

}  // namespace warren::server
