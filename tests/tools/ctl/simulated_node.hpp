// A simulated node for the tool: the real handlers on a catalog that applies proposals, with fixed queue counts.
// It has no shards and no controller.
#pragma once

#include <string>
#include <utility>

#include "manage/clients/session_rows.hpp"
#include "manage/core/operation_table.hpp"
#include "manage/queues/queue_rows.hpp"
#include "tests/manage/core/surroundings.hpp"
#include "tests/tools/ctl/fake_client.hpp"

namespace warren::ctl::testing {

class SimulatedNode {
 public:
  SimulatedNode() {
    node_.respond = [this](const OperationRequest& request) { return Response(run_request(request)); };
  }

  ToolOutput run(std::string_view line, std::optional<std::string> password = std::nullopt) {
    return run_line(node_, line, std::move(password));
  }

  manage::testing::AdminFixture fixture;
  bool app_running = true;
  manage::NodeReply command_reply = Done{};  // reply to all other commands

 private:
  AdminResult run_request(const OperationRequest& request) {
    const manage::AdminContext facts{fixture.catalog,
                                     std::make_shared<manage::RequestUser>(access::Principal::of_operator()), "a@h",
                                     app_running, 1};
    manage::RequestStep step = manage::first_step(request, facts);
    while (auto* query = std::get_if<manage::ShardQueryStep>(&step)) {
      manage::Rows rows = query_rows(query->query);
      step = manage::next_step(std::move(*query), std::move(rows), facts);
    }
    if (auto* command = std::get_if<manage::NodeCommandStep>(&step)) {
      manage::NodeReply reply = run_command(command->command);
      step = manage::next_step(std::move(*command), std::move(reply));
    }
    // As the control socket does.
    return *manage::decode_result(manage::encode_result(std::get<AdminResult>(step)));
  }

  manage::Rows query_rows(const manage::ShardQuery& query) {
    manage::Rows rows;
    if (query.kind != manage::QueryKind::queues) {
      manage::testing::add_session_rows(query, {fixture.catalog, fixture.session}, rows);
      return rows;
    }
    const broker::QueueStats stats{3, 1, 0, 300, 5000};
    fixture.catalog.for_each_queue(fixture.catalog.find_vhost("/")->id, [&](const broker::QueueDefinition& queue) {
      const manage::QueueListing facts{fixture.catalog, queue, &stats};
      if (queue.owner == NodeId(1) && manage::matches_query(query, facts)) rows.push_back(queue_row(query, facts));
    });
    return rows;
  }

  manage::NodeReply run_command(const manage::NodeCommand& request) {
    // join_cluster asks for the status, to see whether the node has arrived in its cluster.
    if (std::holds_alternative<manage::GetProcessStatus>(request) && std::holds_alternative<Done>(command_reply))
      return manage::ProcessStatus{};
    const auto* propose = std::get_if<manage::ChangeCatalog>(&request);
    if (propose == nullptr) return command_reply;
    auto outcome = fixture.catalog.apply(propose->command);
    if (!outcome) return outcome.error();
    return Done{};
  }

  FakeNode node_;
};

}  // namespace warren::ctl::testing
