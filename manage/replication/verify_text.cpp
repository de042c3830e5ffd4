#include "manage/replication/verify_text.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <string>
#include <utility>

#include "base/text/words.hpp"
#include "broker/queue/storage/contents.hpp"
#include "manage/core/columns.hpp"
#include "manage/protocol/exit_codes.hpp"

namespace warren::manage {
namespace {

using broker::QueueDefinition;

// A mirror according to the catalog and the owner.
struct MirrorLine {
  std::string node;
  std::string state;
  const VerifiedMirror* mirror = nullptr;  // null: not in the owner's result
};

MirrorLine describe(NodeId node, const VerifiedMirror* mirror, const broker::Catalog& catalog) {
  const VerifyState mirror_state = mirror == nullptr ? VerifyState::not_in_sync : mirror->state;
  const bool known = mirror_state == VerifyState::same || mirror_state == VerifyState::differs;
  const std::string_view state = known || catalog.node_running(node) ? verify_state_name(mirror_state) : "not_running";
  return {std::string(node_name(catalog, node)), std::string(state), mirror};
}

// The mirrors in the owner's result, and those added since.
std::vector<MirrorLine> describe(const VerifyResult& compared, const QueueDefinition& queue,
                                 const broker::Catalog& catalog) {
  std::vector<MirrorLine> all;
  for (const VerifiedMirror& mirror : compared.mirrors) all.push_back(describe(mirror.node, &mirror, catalog));
  for (const NodeId node : queue.mirrors)
    if (std::ranges::count(compared.mirrors, node, &VerifiedMirror::node) == 0)
      all.push_back(describe(node, nullptr, catalog));
  return all;
}

bool is(const MirrorLine& line, VerifyState state) { return line.state == verify_state_name(state); }

std::string difference_kind_text(VerifyDifferenceKind fault) {
  switch (fault) {
    case VerifyDifferenceKind::missing: return "only the owner has this message";
    case VerifyDifferenceKind::extra: return "only the mirror has this message";
    case VerifyDifferenceKind::content: break;
  }
  return "the mirror has a different message";
}

// Requires: the mirror differs.
std::string difference_text(const VerifyDifference& first, std::uint64_t messages) {
  const Epoch epoch = broker::epoch_of(first.position);
  return fmt::format("position {} of epoch {} (message {} of {}): {}",
                     first.position - broker::first_position(epoch) + 1, epoch.value, first.ordinal, messages,
                     difference_kind_text(first.kind));
}

// Further lines about mirrors that were not compared completely.
std::string remarks(const std::vector<MirrorLine>& all, const VerifyResult& compared) {
  std::string lines;
  for (const MirrorLine& one : all) {
    if (is(one, VerifyState::not_in_sync)) lines += fmt::format("\n  node {}: not in sync: not compared", one.node);
    if (is(one, VerifyState::no_response)) lines += fmt::format("\n  node {}: no response", one.node);
    if (one.state == "not_running") lines += fmt::format("\n  node {}: not running: not compared", one.node);
    if (is(one, VerifyState::same) && one.mirror->compared_by_content < compared.messages)
      lines += fmt::format("\n  node {}: {} by content, {} by position only", one.node, one.mirror->compared_by_content,
                           compared.messages - one.mirror->compared_by_content);
  }
  return lines;
}

std::string summary(const std::vector<MirrorLine>& all, const VerifyResult& compared) {
  const auto same = std::ranges::count_if(all, [](const MirrorLine& one) { return is(one, VerifyState::same); });
  std::string_view outcome = "is the same on every node";
  if (all.empty())
    outcome = "has no mirrors";
  else if (same == 0)
    outcome = "was not compared with any mirror";
  else if (std::cmp_less(same, all.size()))
    outcome = "is the same on every node that was compared";
  return fmt::format("{}: {} (digest {})", outcome, counted(compared.messages, "message"),
                     digest_text(compared.digest));
}

// One line for each replica with messages that it could not read.
std::string unreadable_lines(const std::vector<MirrorLine>& all, const VerifyResult& compared, std::string_view owner) {
  std::string lines;
  const auto add = [&](std::string_view node, std::uint64_t count) {
    if (count != 0) lines += fmt::format("\n  node {}: cannot read {}", node, counted(count, "message"));
  };
  add(owner, compared.unreadable);
  for (const MirrorLine& one : all)
    if (one.mirror != nullptr) add(one.node, one.mirror->unreadable);
  return lines;
}

JsonList details(const std::vector<MirrorLine>& all) {
  JsonList mirrors;
  for (const MirrorLine& one : all) {
    JsonMap cells;
    cells["node"] = one.node;
    cells["state"] = one.state;
    if (one.mirror != nullptr) cells["compared_by_content"] = one.mirror->compared_by_content;
    mirrors.emplace_back(std::move(cells));
  }
  return mirrors;
}

}  // namespace

AdminResult describe_verification(const VerifyResult& compared, const QueueDefinition& queue,
                                  const broker::Catalog& catalog) {
  const std::string phrase = fmt::format("Queue '{}' in vhost '{}'", queue.name, vhost_name(catalog, queue.vhost));
  const std::vector<MirrorLine> all = describe(compared, queue, catalog);
  std::string faults;
  for (const MirrorLine& one : all)
    if (is(one, VerifyState::differs) && one.mirror->difference)
      faults += fmt::format("{}{} differs on node {}: {}", faults.empty() ? "" : "\n", phrase, one.node,
                            difference_text(*one.mirror->difference, compared.messages));
  if (!faults.empty()) return AdminError{std::move(faults), kUnavailable, "copies_differ", details(all)};
  if (const std::string lines = unreadable_lines(all, compared, node_name(catalog, queue.owner)); !lines.empty())
    return AdminError{fmt::format("{} is damaged on disk; run 'warrenctl doctor' for advice{}", phrase, lines),
                      kUnavailable, "unreadable", details(all)};
  std::string message = fmt::format("{} {}{}", phrase, summary(all, compared), remarks(all, compared));
  const auto is_unresponsive = [](const MirrorLine& one) { return is(one, VerifyState::no_response); };
  if (std::ranges::any_of(all, is_unresponsive))
    return AdminError{std::move(message), kTemporary, "no_answer", details(all)};
  JsonMap state;
  state["queue"] = queue.name;
  state["vhost"] = vhost_name(catalog, queue.vhost);
  state["node"] = node_name(catalog, queue.owner);
  state["messages"] = compared.messages;
  state["compared_by_content"] = compared.compared_by_content;
  state["digest"] = digest_text(compared.digest);
  state["mirrors"] = details(all);
  state["message"] = std::move(message);
  return JsonValue(std::move(state));
}

}  // namespace warren::manage
