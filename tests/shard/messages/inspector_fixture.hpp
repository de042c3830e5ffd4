// A queue with the messages a, b and c, whose jobs send their copies to the test.
#pragma once

#include "shard/messages/message_inspector.hpp"
#include "tests/shard/queues/mirrored_world.hpp"

namespace warren::shard::testing {

struct InspectorFixture : warren::shard::testing::MirroredHostFixture {
  InspectorFixture() {
    apply(broker::ClearPolicy{"/", broker::PolicyKind::user, "ha"});
    source = host_queue("source");
    destination = host_queue("destination");
    for (const char* key : {"a", "b", "c"})
      run(source, broker::Enqueue{broker::make_message("", key, amqp::kNoProperties, "body", {}), {}, {}});
  }

  // Runs the steps that are due.
  void run_due_steps() {
    while (inspector.deadline() <= now.instant_ms)
      inspector.step({catalog, host, {}, now, false, effects}), end_batch();
  }

  JsonMap ask(manage::QueryKind kind, manage::MessageQuery messages = {}) {
    inspector.start({1,
                     {.kind = kind,
                      .vhost = "/",
                      .columns = {},
                      .queue = source,
                      .timeout_ms = 1000,
                      .user = user,
                      .messages = messages}},
                    catalog, host, now);
    run_due_steps();
    std::vector<QueryResult> results;
    inspector.take_results(results);
    return results.at(0).rows.at(0).cells;
  }

  template <class Reply>
  void reply(std::uint64_t first, std::uint64_t last) {
    inspector.on_reply(Reply{std::get<broker::Enqueue>(queue_commands.back().command).channel, first, last});
    run_due_steps();
  }

  std::string job_state() { return std::string(text_of(ask(manage::QueryKind::jobs), "state")); }
  std::uint64_t left() const { return host.queue(source).depth().ready; }

  std::string user;
  QueueId source;
  QueueId destination;
  MessageInspector inspector;
};

}  // namespace warren::shard::testing
