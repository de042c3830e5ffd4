#include "tools/ctl/restore/restore.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <set>
#include <utility>

#include "base/base64.hpp"
#include "base/text/utf8.hpp"
#include "broker/queue/storage/message_codec.hpp"
#include "manage/protocol/limits.hpp"
#include "tools/ctl/restore/plan.hpp"
#include "tools/ctl/restore/saved_data.hpp"

namespace warren::ctl {
namespace {

// A node decodes a batch in one step.
constexpr std::size_t kRestoreBatchBytes = 512 << 10;

manage::AdminError restore_error(std::string text) { return {std::move(text), manage::kDataError, "bad_argument", {}}; }

std::string text_or(const JsonMap& arguments, std::string_view name, std::string_view otherwise) {
  return std::string(arguments.contains(name) ? text_of(arguments, name) : otherwise);
}

class RestoreRun {
 public:
  RestoreRun(const JsonMap& arguments, const SavedData& saved, const RestoreEnvironment& environment)
      : arguments_(arguments),
        saved_(saved),
        environment_(environment),
        saved_vhost_(text_or(arguments, "name", text_or(arguments, "vhost", "/"))),
        vhost_(text_or(arguments, "to_vhost", saved_vhost_)) {}

  Result<RestoreReport, manage::AdminError> run();

 private:
  using Failure = std::optional<manage::AdminError>;

  Failure read_present_definitions();
  Failure make_plan();
  void report_known_gaps();
  Failure refuse_used_queues() const;
  Failure carry_out();
  Failure copy_messages(const RestoredQueue& queue);
  Failure send(const manage::OperationRequest& request) const;
  void add_row(const RestoredQueue& queue, std::uint64_t messages);

  const JsonMap& arguments_;
  const SavedData& saved_;
  const RestoreEnvironment& environment_;
  const std::string saved_vhost_;
  const std::string vhost_;         // in the cluster
  std::optional<JsonMap> present_;  // its definitions; none: it does not exist
  RestorePlan plan_;
  RestoreReport report_;
};

Result<RestoreReport, manage::AdminError> RestoreRun::run() {
  if (Failure failure = read_present_definitions()) return *failure;
  if (Failure failure = make_plan()) return *failure;
  report_known_gaps();
  if (Failure failure = refuse_used_queues()) return *failure;
  if (flag_of(arguments_, "dry_run")) {
    for (const RestoredQueue& queue : plan_.queues)
      add_row(queue, saved_.message_count(saved_vhost_, queue.saved_name));
  } else if (Failure failure = carry_out()) {
    return *failure;
  }
  return std::move(report_);
}

RestoreRun::Failure RestoreRun::read_present_definitions() {
  const manage::AdminResult vhosts = environment_.request({"list_vhosts", {}});
  if (!vhosts) return vhosts.error();
  const auto is_target = [this](const JsonValue& row) { return text_of(row.as_object(), "name") == vhost_; };
  if (std::ranges::none_of(vhosts->as_array(), is_target)) return {};
  const manage::AdminResult text = environment_.request({"export_definitions", {{"vhost", vhost_}}});
  if (!text) return text.error();
  const auto definitions = read_trusted_json(text->as_string());
  if (!definitions) return restore_error("cannot parse the node's definitions: " + definitions.error());
  present_ = definitions->as_object();
  return {};
}

RestoreRun::Failure RestoreRun::make_plan() {
  const std::string_view directory = text_of(arguments_, "directory");
  const std::optional<JsonMap> definitions = saved_.definitions(saved_vhost_);
  if (!definitions && !saved_.damage().empty())
    return restore_error(fmt::format("{} is damaged: {}", directory, saved_.damage().front()));
  const SavedIdentity& node = saved_.identity();
  if (node.id && node.is_disc && saved_.damage().empty() && saved_.catalog().node(node.id) == nullptr)
    return restore_error(
        fmt::format("{} contains no messages: node {} was running when it was removed from its cluster, and deleted "
                    "its queues. Restore from a backup instead",
                    directory, node.name));
  if (!definitions) return restore_error(fmt::format("{} contains no vhost '{}'", directory, saved_vhost_));
  std::optional<RestoredQueue> only;
  const std::string queue(text_of(arguments_, "queue"));
  if (arguments_.contains("queue")) only = {queue, text_or(arguments_, "to_queue", queue)};
  if (vhost_.empty() || (only && only->name.empty())) return restore_error("vhost and queue names must not be empty");
  plan_ = plan_restore(*definitions, present_, only);
  if (only && !plan_.reserved_names.empty())
    return restore_error(fmt::format("the name '{}' is reserved: choose another one with --to-queue", only->name));
  if (only && plan_.queues.empty())
    return restore_error(
        fmt::format("{} contains no durable queue '{}' in vhost '{}'", directory, queue, saved_vhost_));
  return {};
}

void RestoreRun::report_known_gaps() {
  std::vector<std::string>& gaps = report_.gaps;
  for (const std::string& line : saved_.damage()) gaps.push_back("the data is damaged: " + line);
  if (const std::uint64_t count = saved_.delayed_count(saved_vhost_); count != 0 && !arguments_.contains("queue"))
    gaps.push_back(fmt::format("messages waiting in delayed exchanges are not restored: {}", count));
  const bool lacks_definitions = !saved_.identity().is_disc;
  if (lacks_definitions && !arguments_.contains("queue"))
    gaps.emplace_back("exchanges, bindings and policies are not restored, because a ram node does not store them");
  for (const RestoredQueue& queue : plan_.queues)
    if (lacks_definitions && queue.is_new)
      gaps.push_back(fmt::format(
          "queue '{}' is created without its bindings and arguments, because a ram node does not store them. To keep "
          "them, declare the queue or import its definitions before you restore it",
          printable_text(queue.name)));
  for (const std::string& name : plan_.reserved_names)
    gaps.push_back(fmt::format("queue '{}' is skipped because its name is reserved: use restore_queue --to-queue",
                               printable_text(name)));
  for (const RestoredQueue& queue : plan_.queues)
    if (saved_.is_incomplete(saved_vhost_, queue.saved_name))
      gaps.push_back(
          fmt::format("queue '{}': the directory contains no complete replica of it; its messages were on another node",
                      printable_text(queue.saved_name)));
}

// A command that is repeated by mistake would add every message twice.
RestoreRun::Failure RestoreRun::refuse_used_queues() const {
  std::set<std::string_view> extended;
  for (const RestoredQueue& queue : plan_.queues)
    if (!queue.is_new && saved_.message_count(saved_vhost_, queue.saved_name) != 0) extended.insert(queue.name);
  if (extended.empty() || flag_of(arguments_, "append")) return {};
  const manage::AdminResult rows = environment_.request({"list_queues", {{"vhost", vhost_}}});
  if (!rows) return rows.error();
  std::string obstacles;
  for (const JsonValue& row : rows->as_array()) {
    const std::string_view name = text_of(row.as_object(), "name");
    const std::optional<std::int64_t> messages = integer_of(row.as_object(), "messages");
    if (extended.contains(name) && messages != 0)
      obstacles += fmt::format("\n  queue '{}' {}", printable_text(name),
                               messages ? "has messages: use --append to add to them"
                                        : "is unavailable: start its node, or remove that node or the queue");
  }
  if (obstacles.empty()) return {};
  return restore_error(fmt::format("nothing was restored, because in vhost '{}'{}\nOr choose another name with {}.",
                                   vhost_, obstacles, arguments_.contains("queue") ? "--to-queue" : "--to-vhost"));
}

RestoreRun::Failure RestoreRun::carry_out() {
  report_.has_added_vhost = !present_;
  if (Failure failure = present_ ? Failure() : send({"add_vhost", {{"name", vhost_}}})) return failure;
  if (Failure failure = send({"import_definitions", {{"vhost", vhost_}, {"definitions", to_json(plan_.definitions)}}}))
    return failure;
  for (const RestoredQueue& queue : plan_.queues)
    if (Failure failure = copy_messages(queue)) return failure;
  return {};
}

RestoreRun::Failure RestoreRun::copy_messages(const RestoredQueue& queue) {
  const std::string name = printable_text(queue.name);
  const std::uint64_t total = saved_.message_count(saved_vhost_, queue.saved_name);
  std::uint64_t confirmed = 0;
  std::size_t in_batch = 0;
  ByteBuffer batch;
  Failure failure;
  const auto send_batch = [&] {
    environment_.show_progress(fmt::format("Queue '{}': {} of {} messages", name, confirmed, total));
    failure = send(
        {"restore_messages", {{"vhost", vhost_}, {"queue", queue.name}, {"messages", encode_base64(batch.view())}}});
    if (!failure)
      confirmed += in_batch;
    else if (const JsonMap* details = failure->details.if_object())
      confirmed += static_cast<std::uint64_t>(integer_of(*details, "accepted").value_or(0));
    in_batch = 0;
    batch.clear();
  };
  saved_.read_messages(saved_vhost_, queue.saved_name, [&](const broker::MessageRef& message) {
    if (message->footprint_bytes() > manage::limits::kRestoredMessageBytesMax) return true;
    broker::append_message(batch, *message);
    ++in_batch;
    if (batch.size() >= kRestoreBatchBytes || in_batch == manage::limits::kRestoredMessagesMax) send_batch();
    return !failure;
  });
  if (in_batch != 0) send_batch();
  if (failure) failure->message = fmt::format("queue '{}' was only partially restored: {}", name, failure->message);
  // A full queue is no reason to leave the other ones empty.
  if (failure && failure->kind != "refused") return failure;
  add_row(queue, confirmed);
  if (failure)
    report_.gaps.push_back(failure->message);
  else if (confirmed != total)
    report_.gaps.push_back(fmt::format("queue '{}': messages that are unreadable or larger than {} MiB are skipped: {}",
                                       name, manage::limits::kRestoredMessageBytesMax >> 20, total - confirmed));
  return {};
}

RestoreRun::Failure RestoreRun::send(const manage::OperationRequest& request) const {
  const manage::AdminResult result = environment_.request(request);
  return result ? Failure() : result.error();
}

void RestoreRun::add_row(const RestoredQueue& queue, std::uint64_t messages) {
  const std::string action =
      fmt::format("{}{}", flag_of(arguments_, "dry_run") ? "would " : "", queue.is_new ? "create" : "append");
  report_.rows.push_back(JsonMap{{"vhost", vhost_}, {"name", queue.name}, {"action", action}, {"messages", messages}});
}

}  // namespace

Result<RestoreReport, manage::AdminError> restore_into_cluster(const JsonMap& arguments,
                                                               const RestoreEnvironment& environment) {
  const auto saved = SavedData::open(std::string(text_of(arguments, "directory")));
  if (!saved) return restore_error(saved.error());
  return RestoreRun(arguments, **saved, environment).run();
}

}  // namespace warren::ctl
