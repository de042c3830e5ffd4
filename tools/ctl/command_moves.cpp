// Commands that move queues. The cluster does the work, and continues if this process ends; the tool only watches.
#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "tools/ctl/command.hpp"
#include "tools/ctl/print/cells.hpp"

namespace warren::ctl {
namespace {

constexpr std::int64_t kMovePollInterval_ms = 50;
// The node that is asked may restart meanwhile.
constexpr std::int64_t kNodeAwayMax_ms = 30'000;
constexpr std::int64_t kProgressBarWidth = 20;

// "[#####...............] 12 of 48 moves"
std::string progress_bar(std::int64_t done, std::int64_t all) {
  const auto filled = static_cast<std::size_t>(all == 0 ? kProgressBarWidth : kProgressBarWidth * done / all);
  return fmt::format("[{:.<{}}] {} of {} moves", std::string(filled, '#'), kProgressBarWidth, done, all);
}

// With the titles of RabbitMQ's rebalance.
JsonList node_table(const JsonList& shares) {
  JsonList rows;
  for (const JsonValue& share : shares)
    rows.emplace_back(JsonMap{{"Node name", share.at("node")},
                              {"Number of quorum queues", share.at("quorum_queues")},
                              {"Number of replicated classic queues", share.at("mirrored_queues")},
                              {"Number of streams", share.at("streams")},
                              {"Queues owned", share.at("owned")},
                              {"Copies", share.at("copies")}});
  return rows;
}

bool has_text(const JsonList& list, std::string_view text) {
  return std::ranges::find(list, JsonValue(text)) != list.end();
}

}  // namespace

int CommandRun::rebalance() {
  auto started =
      client_.send_request({std::string(invocation_.operation->name), invocation_.arguments}, remaining_ms());
  if (!started) return print_error(started.error());
  if (!*started) return print_error(started->error());
  const JsonMap& plan = (*started)->as_object();
  if (flag("dry_run") || flag("no_wait")) {
    print_plan(plan, list_of(plan, "shares"));
    return manage::kOk;
  }
  return await_moves([&](const JsonMap& status) -> std::optional<int> {
    if (text_of(status, "rebalance") == "cancelled")
      return print_error("Error:\nthe rebalance was cancelled", manage::kUnavailable);
    if (text_of(status, "rebalance") != "finished") return std::nullopt;
    print_plan(plan, list_of(status, "shares"));
    return manage::kOk;
  });
}

int CommandRun::decommission() {
  auto started = client_.send_request({"decommission", invocation_.arguments}, remaining_ms());
  if (!started) return print_error(started.error());
  if (!*started) return print_error(started->error());
  const JsonMap& plan = (*started)->as_object();
  if (flag("dry_run") || flag("no_wait")) {
    print_plan(plan, list_of(plan, "shares"));
    return manage::kOk;
  }
  const std::string_view node = text_of(invocation_.arguments, "member");
  return await_moves([&](const JsonMap& status) -> std::optional<int> {
    if (has_text(list_of(status, "decommissioning"), node)) return std::nullopt;
    if (has_text(list_of(status, "members"), node))
      return print_error("Error:\nthe decommission was cancelled", manage::kUnavailable);
    JsonList shares;
    for (const JsonValue& share : list_of(status, "shares"))
      if (share.at("node") != JsonValue(node)) shares.push_back(share);
    print_plan(plan, shares);
    print_progress(fmt::format("Node {} has left the cluster and can be shut down.", node));
    return manage::kOk;
  });
}

int CommandRun::await_moves(const std::function<std::optional<int>(const JsonMap& status)>& outcome) {
  std::int64_t all = 0;
  std::string last_wait;
  for (std::int64_t answered_at_ms = client_.now_ms();; client_.pause_ms(kMovePollInterval_ms)) {
    const std::int64_t asked_at_ms = client_.now_ms();
    auto answer = client_.send_request({"placement_status", {}}, remaining_ms());
    if (answer && *answer) {
      answered_at_ms = client_.now_ms();
      const JsonMap& status = (*answer)->as_object();
      if (const std::optional<int> code = outcome(status)) return *code;
      const std::int64_t left = integer_of(status, "moves_left").value_or(0);
      all = std::max(all, left);
      const JsonList& waits = list_of(status, "waits_for");
      const std::string wait = waits.empty() ? std::string() : cell(waits.front());
      if (std::exchange(last_wait, wait) != wait && !wait.empty())
        environment_.err(fmt::format("Waiting, because {}\n", wait));
      show_waiting(progress_bar(all - left, all));
      // With many queues an answer takes long, and the node has other work to do.
      client_.pause_ms(4 * (answered_at_ms - asked_at_ms));
    }
    const bool is_node_away = client_.now_ms() - answered_at_ms >= kNodeAwayMax_ms && !(answer && *answer);
    if (!is_timed_out() && !is_node_away) continue;
    environment_.err("The moves continue in the background; run placement_status to follow them.\n");
    if (!is_node_away) return print_timeout();
    return answer ? print_error(answer->error()) : print_error(answer.error());
  }
}

// Only a dry run lists the moves for people. A real one would bury the result below them.
void CommandRun::print_plan(const JsonMap& plan, const JsonList& shares) {
  const JsonList& moves = list_of(plan, "moves");
  JsonMap tables;
  if (invocation_.common.format == Format::json || (flag("dry_run") && !moves.empty())) tables["moves"] = moves;
  tables["nodes"] = node_table(shares);
  const std::int64_t count = integer_of(plan, "move_count").value_or(0);
  if (flag("no_wait") && !flag("dry_run"))
    print_progress(fmt::format("Planned moves: {}. Resulting placement:", count));
  print(tables);
  for (const JsonValue& value : shares) {
    const JsonMap& share = value.get_object();
    const std::string_view state = text_of(share, "state");
    if (!state.empty() && state != "running" && state != "decommissioning")
      print_progress(fmt::format("Node {} receives no queues; its state is: {}.", text_of(share, "node"), state));
  }
  if (!flag("dry_run")) return;
  const bool is_cut = std::cmp_less(moves.size(), count);
  print_progress(fmt::format("This was a dry run. Planned moves: {}{}.", count,
                             is_cut ? fmt::format(", of which the first {} are listed", moves.size()) : ""));
}

int CommandRun::transfer_queue() {
  show_waiting(fmt::format("Waiting for node {}", client_.name()));
  auto started = client_.send_request({"transfer_queue", invocation_.arguments}, remaining_ms());
  if (!started) return print_error(started.error());
  if (!*started) return print_error(started->error());
  const JsonMap* begun = (*started)->if_object();
  if (begun == nullptr || flag("no_wait")) {
    print(begun == nullptr ? **started : JsonValue(text_of(*begun, "message")));
    return manage::kOk;
  }
  for (;; client_.pause_ms(kMovePollInterval_ms)) {
    auto answer = client_.send_request({"move_state", queue_arguments()}, remaining_ms());
    if (!answer) return print_error(answer.error());
    if (!*answer) return print_error(answer->error());
    const JsonMap& row = (*answer)->at(0).as_object();
    const std::string queue = fmt::format("queue '{}' in vhost '{}'", text_of(row, "name"), text_of(row, "vhost"));
    const std::string_view owner = text_of(row, "owner");
    const std::string_view state = text_of(row, "state");
    const bool has_arrived = owner == text_of(invocation_.arguments, "member");
    if (has_arrived && (state.empty() || state == "waiting for a node")) {
      print(JsonValue(fmt::format("{} is now owned by node {}", queue, owner)));
      return manage::kOk;
    }
    if (state.empty())
      return print_error(
          fmt::format("Error: the move of {} was cancelled, or one of its nodes went down; node {} owns it", queue,
                      owner),
          manage::kTemporary);
    const std::optional<std::int64_t> left_s = integer_of(row, "time_left_s");
    show_waiting(fmt::format("Moving the queue: {}{}", state, left_s ? fmt::format(", {} s left", *left_s) : ""));
    if (is_timed_out()) return print_timeout();
  }
}

}  // namespace warren::ctl
