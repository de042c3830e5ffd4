#include "tests/sim/cluster/links/link_work.hpp"

#include <algorithm>

#include "tests/sim/cluster/world.hpp"

namespace warren::sim::multi_node {
namespace {

constexpr std::string_view kFarUri = "amqp://far?heartbeat=1&connection_timeout=2000";
constexpr std::string_view kNearUri = "amqp://";
constexpr Micros kLinkTurn = 25 * kMilli;
constexpr Micros kDoubledMax = 10 * kSecond;
constexpr Micros kLinksSettleMax = 120 * kSecond;

JsonMap shovel_value(std::string_view from, std::string_view source, std::string_view to,
                     std::string_view destination) {
  return {{"src-uri", from},           {"src-queue", source},  {"dest-uri", to},
          {"dest-queue", destination}, {"reconnect-delay", 1}, {"src-prefetch-count", 8}};
}

}  // namespace

LinkWork::LinkWork(World& world, std::uint64_t seed)
    : world_(world), rng_(seed), now_{1000, 1'700'000'000}, far_("far", now_) {}

// ---- definitions ----

void LinkWork::propose(Member& at, broker::Command command) {
  world_.feed(at, shard::AdminProposal{++world_.requests_, "operator", std::move(command)});
}

void LinkWork::set_parameter(Member& at, std::string_view component, std::string name, const JsonMap& value) {
  propose(at, broker::SetParameter{.vhost = "/",
                                   .component = std::string(component),
                                   .name = std::move(name),
                                   .value = to_json(value),
                                   .id = ++last_number_});
}

void LinkWork::define_links(Member& at) {
  const VhostId vhost = at.shard->catalog().find_vhost("/")->id;
  for (const char* name : {"mid", "old"}) {
    broker::DeclareQueue declare;
    declare.queue.vhost = vhost;
    declare.queue.name = name;
    declare.queue.type = broker::QueueType::quorum;
    declare.queue.durable = true;
    declare.queue.owner = at.identity.self;
    propose(at, std::move(declare));
    set_parameter(at, shovel::kShovelComponent, name, shovel_value(kNearUri, name, kFarUri, "out"));
  }
  propose(at, broker::Bind{vhost, "amq.fanout", broker::DestinationKind::queue, "mid", {}, {}});
  set_parameter(at, shovel::kShovelComponent, "in", shovel_value(kFarUri, "in", kNearUri, "mid"));
  set_parameter(at, shovel::kUpstreamComponent, "far", {{"uri", kFarUri}, {"queue", "shared"}, {"reconnect-delay", 1}});
  set_parameter(at, shovel::kMigrationComponent, "far", {{"direction", "from"}, {"uri", kFarUri}, {"is-warren", true}});
  broker::PolicyDefinition policy;
  policy.name = "federated";
  policy.pattern = "^(mid|amq.fanout)$";
  policy.definition.set("federation-upstream", "far");
  propose(at, broker::SetPolicy{"/", std::move(policy)});
}

void LinkWork::start() {
  std::string why;
  if (!world_.converge(&why)) return;
  for (const char* name : {"in", "shared", "old", "out", "extra"})
    far_.call(amqp::QueueDeclare{.queue = name, .durable = true});
  far_.call(amqp::BasicConsume{.queue = "out", .no_ack = true});
  define_links(*world_.members_.front());
  turn();
  // Before that, the upstream drops what is published to its exchange.
  const broker::Catalog& catalog = far_.shard().catalog();
  const broker::Exchange& upstream = *catalog.find_exchange(catalog.find_vhost("/")->id, "amq.fanout");
  is_publishing_ = world_.wait_for(20 * kSecond, [&] { return upstream.outgoing_count != 0; });
  if (!is_publishing_ && !world_.sim_.failed()) world_.sim_.fail("links start", "the upstream has no binding");
}

void LinkWork::operate(Member& at) {
  const auto extra = shovels_.lower_bound("x");
  if (rng_.one_in(2) && far_.pipes().size() > 1) {
    Pipe& pipe = *far_.pipes()[1 + rng_.below(far_.pipes().size() - 1)];
    pipe.to_broker.resize(rng_.below(pipe.to_broker.size() + 1));
    pipe.to_client.clear();
    (rng_.one_in(3) ? pipe.is_unresponsive : pipe.is_abandoned) = true;
    ++world_.checks_.counts["connections of links broken"];
  } else if (extra == shovels_.end()) {
    JsonMap value = shovel_value(kFarUri, "extra", kFarUri, "out");
    value["src-delete-after"] = rng_.below(20);
    set_parameter(at, shovel::kShovelComponent, fmt::format("x{}", last_number_), value);
  } else if (rng_.one_in(2)) {
    propose(at, broker::ClearParameter{"/", std::string(shovel::kShovelComponent), *extra});
  }
}

// ---- turns ----

void LinkWork::turn() {
  world_.schedule(kLinkTurn, 0, ClientTurn{});
  now_.instant_ms = world_.sim_.now / kMilli;
  if (is_publishing_ && rng_.one_in(world_.faults_off_ ? 20 : 2)) publish();
  far_.turn();
  for (const shovel::Delivered& one : std::exchange(far_.received, {}))
    ++world_.checks_.counts[missing_.erase(std::string(one.message->body())) != 0 ? "messages through links"
                                                                                  : "duplicates of links"];
  for (const auto& member : world_.members_)
    if (member->up() && !member->frozen(world_.sim_.now)) turn_of(*member);
  std::erase_if(world_.connections_, [](const Connection* one) { return !one->connected(); });
  std::erase_if(local_pipes_, [](const PipePtr& one) { return !one->connected(); });
  if (++turns_ % 20 == 0) check_instances();
  for (const auto& [index, host] : hosts_) check_successors(*world_.members_[index]);
}

void LinkWork::turn_of(Member& member) {
  std::unique_ptr<LinkHost>& host = hosts_[member.index];
  const auto connect = [this, &member](const PipePtr& pipe, const shovel::Connect& wanted) {
    if (!wanted.uri.is_local()) return far_.accept(pipe);
    world_.connections_.push_back(local_pipes_.emplace_back(pipe).get());
    world_.open_session(member, world_.connections_.size() - 1, wanted.client.link, wanted.client.user);
  };
  if (host == nullptr)
    host = std::make_unique<LinkHost>(
        *member.shard, rng_.next(),
        LinkHost::Handlers{connect, [this, &member](broker::Command command) { propose(member, std::move(command)); },
                           [this, &member](const std::string& line) {
                             world_.sim_.log("{} logs: {}", member.identity.name, line);
                             if (line.find("user '") != line.npos)
                               world_.sim_.fail("an operator's link needs no user", "{}", line);
                           }});
  host->turn(world_.clock(member));
  for (const PipePtr& pipe : local_pipes_)
    if (pipe->connected() && pipe->at() == member.index)
      pipe->is_abandoned ? world_.disconnect(*pipe) : world_.send_client_output(*pipe);
  check_deletions(member);
}

void LinkWork::publish() {
  constexpr std::string_view kEntrances[] = {"in", "shared", "old", "extra", "amq.fanout"};
  const std::string_view name = kEntrances[rng_.below(std::size(kEntrances))];
  const std::string& body = *missing_.insert(fmt::format("{} to {}", ++last_number_, name)).first;
  world_.sim_.log("far gets message {}", body);
  far_.publish(name.starts_with("amq.") ? name : "", name, body);
}

void LinkWork::on_crash(const Member& member, CrashKind kind) {
  if (const auto host = hosts_.extract(member.index)) host.mapped()->crash(kind != CrashKind::power);
}

// ---- checks ----

std::map<shovel::LinkKey, int> LinkWork::instances() const {
  std::map<shovel::LinkKey, int> counts;
  for (const auto& [index, host] : hosts_)
    if (const Member& member = *world_.members_[index]; !member.frozen(world_.sim_.now))
      host->for_each([&](const shovel::LinkStatus&, const shovel::Link* link, const shovel::Plan& plan) {
        // A node that has joined only a discarded generation keeps its definitions, which no cluster must follow.
        const bool is_orphan = world_.leader() != nullptr && !world_.is_in_catalog(member);
        if (link != nullptr || (member.serving && !is_orphan)) counts[plan.key] += link != nullptr;
      });
  return counts;
}

void LinkWork::check_instances() {
  std::map<shovel::LinkKey, Micros> doubled;
  for (const auto& [key, count] : instances()) {
    if (count < 2 || has_forked_) continue;
    const Micros since = doubled[key] = doubled_since_.try_emplace(key, world_.sim_.now).first->second;
    if (world_.sim_.now > since + kDoubledMax + world_.timeouts_.detection_delay())
      world_.sim_.fail("a link does not run twice for long", "{}", shovel::subject_of(key));
  }
  doubled_since_ = std::move(doubled);
}

bool LinkWork::lacks_majority(const Member& member) const {
  const raft::Configuration& group = member.controller()->status().configuration;
  const auto missing = std::ranges::count_if(group.members(), [&](const raft::Member& voter) {
    return voter.voter && std::ranges::none_of(world_.members_, [&](const auto& other) {
             return other->up() && other->identity.self == voter.id &&
                    world_.network_.linked(member.index, other->index);
           });
  });
  return static_cast<std::size_t>(missing) >= group.majority();
}

// A link that is bound to its node is exempt, because its successor can move no message.
void LinkWork::check_successors(const Member& former) {
  // A node that thaws needs one step to notice that it was stalled.
  if (has_forked_ || world_.sim_.now < former.thawed_at + 2 * kLinkTurn || !lacks_majority(former)) return;
  std::set<shovel::LinkKey> running;
  hosts_.at(former.index)->for_each([&](const shovel::LinkStatus&, const shovel::Link* link, const shovel::Plan& plan) {
    if (link != nullptr && plan.bound_to != former.identity.self) running.insert(plan.key);
  });
  for (const auto& [index, host] : hosts_) {
    const Member& successor = *world_.members_[index];
    const broker::Catalog& catalog = successor.shard->catalog();
    if (running.empty() || successor.frozen(world_.sim_.now) || catalog.node_running(former.identity.self) ||
        catalog.revision() <= former.shard->catalog().revision())
      continue;
    host->for_each([&](const shovel::LinkStatus&, const shovel::Link* link, const shovel::Plan& plan) {
      if (link != nullptr && running.contains(plan.key) && !world_.sim_.failed())
        world_.sim_.fail("a link without a majority does not run beside its successor", "{} runs on {} and {}",
                         shovel::subject_of(plan.key), former.identity.name, successor.identity.name);
    });
  }
}

void LinkWork::check_deletions(const Member& member) {
  const broker::Catalog& catalog = member.shard->catalog();
  has_forked_ |= !member.controller()->generation().ancestors.empty();
  if (!member.serving || catalog.revision() <= seen_revision_) return;
  seen_revision_ = catalog.revision();
  std::set<std::string> former = std::exchange(shovels_, {});
  for (const auto& [key, parameter] : catalog.parameters(catalog.find_vhost("/")->id)) {
    if (parameter.component != shovel::kShovelComponent) continue;
    if (deleted_.contains(parameter.name) && !has_forked_)
      world_.sim_.fail("a deleted shovel never returns", "{}", parameter.name);
    former.erase(*shovels_.insert(parameter.name).first);
  }
  world_.checks_.counts["shovels deleted"] += std::ssize(former);
  deleted_.merge(former);
}

void LinkWork::check_end() {
  ++world_.checks_.counts[!is_publishing_ ? "runs with links excused"
                          : has_forked_   ? "runs with links and forks"
                                          : "runs with links"];
  if (!std::exchange(is_publishing_, false)) return;
  far_.call(amqp::BasicConsume{.queue = "extra", .no_ack = true});
  if (!world_.wait_for(kLinksSettleMax, [this] { return missing_.empty(); }) && !world_.sim_.failed())
    return world_.sim_.fail("links lose no message", "message {} has not arrived, of {}", *missing_.begin(),
                            missing_.size());
  const auto is_right = [this](const auto& one) {
    return one.second == 1 && (has_forked_ || !deleted_.contains(one.first.name));
  };
  if (!world_.wait_for(kDoubledMax, [&] { return std::ranges::all_of(instances(), is_right); }) &&
      !world_.sim_.failed())
    world_.sim_.fail("in the end each link runs once", "one runs twice, not at all, or after its deletion");
}

}  // namespace warren::sim::multi_node
