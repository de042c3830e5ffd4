#include "manage/http/lists/queue_list.hpp"

#include <doctest/doctest.h>

#include "manage/queues/queue_rows.hpp"
#include "tests/manage/core/ask.hpp"

namespace warren::manage::testing {
namespace {

// Runs a list to its end. `count_of`: the ready messages of a queue, as its owner would report them.
struct ListFixture : AdminFixture {
  ListFixture() {
    apply(broker::AddVhost{"other"});
    for (const char* name : {"b", "a", "c10", "c9"}) declare_on(NodeId(1), name);
    declare_on(NodeId(2), "down");
  }

  std::string list(std::string_view target) {
    auto request = find_route(routes(), "GET", target);
    REQUIRE(request.ok());
    const RequestStep first = first_step(*request, admin_context(*this));
    if (const auto* error = std::get_if<AdminResult>(&first)) return error->error().kind;
    TextSource& source = *std::get<TextStep>(first).source;
    std::string text;
    Rows rows;
    for (;;) {
      TextProgress progress = source.step(std::move(rows), admin_context(*this), text);
      rows.clear();
      if (const auto* query = std::get_if<TextQuery>(&progress)) rows = answer(query->query);
      if (const auto* error = std::get_if<AdminError>(&progress)) return error->kind;
      if (std::holds_alternative<TextEnds>(progress)) return to_json(*read_json(text));
    }
  }

  Rows answer(const ShardQuery& query) {
    ++queries;
    Rows rows;
    for (const QueueId id : query.only) {
      const broker::QueueDefinition& queue = *catalog.queue(id);
      if (queue.owner != NodeId(1)) continue;
      broker::QueueStats stats;
      stats.ready = queue.name.size();
      rows.push_back(queue_row(query, {catalog, queue, &stats}));
    }
    return rows;
  }

  int queries = 0;
};

}  // namespace

TEST_CASE_FIXTURE(ListFixture, "queues are listed by vhost and name, also those of nodes that are down") {
  CHECK(list("/api/queues?columns=name,state") ==
        R"([{"name":"a","state":"running"},{"name":"b","state":"running"},{"name":"c10","state":"running"},)"
        R"({"name":"c9","state":"running"},{"name":"down","state":"down"}])");
  CHECK(list("/api/queues/other") == "[]");
}

TEST_CASE_FIXTURE(ListFixture, "values of the catalog need no query") {
  CHECK(list("/api/queues?columns=name&sort=name&sort_reverse=true&page=1&page_size=2") ==
        R"({"items":[{"name":"down"},{"name":"c9"}],"filtered_count":5,"page":1,"page_count":3,"page_size":2,)"
        R"("total_count":5,"item_count":2})");
  CHECK(queries == 0);
}

TEST_CASE_FIXTURE(ListFixture, "a page queries only the owners of its queues") {
  CHECK(list("/api/queues?columns=name,messages&page=2&page_size=1&name=C") ==
        R"({"items":[{"name":"c9","messages":2}],"filtered_count":2,"page":2,"page_count":2,"page_size":1,)"
        R"("total_count":5,"item_count":1})");
  CHECK(queries == 1);
}

TEST_CASE_FIXTURE(ListFixture, "queues are sorted by values that only their owners know") {
  CHECK(list("/api/queues?columns=name&sort=messages&sort_reverse=true&page=1&page_size=2")
            .find(R"([{"name":"c10"},{"name":"c9"}])") != std::string::npos);
}

TEST_CASE_FIXTURE(ListFixture, "invalid pages are rejected before any text") {
  CHECK(list("/api/queues?page=0") == "invalid_pagination_parameters");
  CHECK(list("/api/queues?page=2") == "page_out_of_range");
}

TEST_CASE_FIXTURE(ListFixture, "many queues are listed in order") {
  for (int i = 0; i < 12'000; ++i) declare_on(NodeId(1), std::to_string(100'000 + i));
  const std::string text = list("/api/queues?columns=name&name=^1&use_regex=true&page=121");
  CHECK(text == "page_out_of_range");
  const std::string last = list("/api/queues?columns=name&name=^1&use_regex=true&page=120");
  CHECK(last.starts_with(R"({"items":[{"name":"111900"},{"name":"111901"})"));
  CHECK(last.find(R"({"name":"111999"}])") != std::string::npos);
  CHECK(list("/api/queues?disable_stats=true").size() > 1'000'000);
}

TEST_CASE_FIXTURE(ListFixture, "one queue needs one query") {
  const auto step_for = [this](const char* target) {
    auto request = find_route(routes(), "GET", target);
    return first_step(*request, admin_context(*this));
  };
  const RequestStep known = step_for("/api/queues/%2F/a");
  const auto* query = std::get_if<ShardQueryStep>(&known);
  REQUIRE(query != nullptr);
  CHECK(query->query.only == std::vector<QueueId>{queue("a").ref.id});
  const RequestStep unanswered = next_step(*query, {}, admin_context(*this));
  CHECK(text_of(std::get<AdminResult>(unanswered)->get_array().front().get_object(), "name") == "a");
  CHECK(std::get<AdminResult>(step_for("/api/queues/%2F/none"))->get_array().empty());
}

}  // namespace warren::manage::testing
