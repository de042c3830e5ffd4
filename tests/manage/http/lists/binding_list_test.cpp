#include "manage/http/lists/binding_list.hpp"

#include <doctest/doctest.h>

#include "manage/core/text_source.hpp"
#include "tests/manage/core/ask.hpp"

namespace warren::manage::testing {
namespace {

struct BindingFixture : AdminFixture {
  BindingFixture() {
    declare_on(NodeId(1), "b");
    declare_on(NodeId(1), "a");
    const VhostId vhost = catalog.find_vhost("/")->id;
    apply(broker::Bind{vhost, "amq.topic", broker::DestinationKind::queue, "b", "key", {}});
    apply(broker::Bind{vhost, "amq.topic", broker::DestinationKind::exchange, "amq.fanout", "all", {}});
  }
  // "source>destination key" of each binding.
  std::string list(std::string_view target) {
    auto request = find_route(routes(), "GET", target);
    REQUIRE(request.ok());
    const RequestStep first = first_step(*request, admin_context(*this));
    JsonList objects;
    if (const auto* text = std::get_if<TextStep>(&first)) {
      std::string json;
      while (!std::holds_alternative<TextEnds>(text->source->step({}, admin_context(*this), json))) {}
      objects = read_json(json)->get_array();
    } else {
      const AdminResult& result = std::get<AdminResult>(first);
      if (!result) return result.error().kind;
      objects = read_json(respond(*request, result).body)->get_array();
    }
    std::string all;
    for (const JsonValue& object : objects) {
      const JsonMap& binding = object.get_object();
      all.append(text_of(binding, "source")).append(">").append(text_of(binding, "destination")).append(" ");
    }
    return all;
  }
};

}  // namespace

TEST_CASE_FIXTURE(BindingFixture, "all bindings are listed by destination, or as the request sorts them") {
  CHECK(list("/api/bindings") == ">a >b amq.topic>b amq.topic>amq.fanout ");
  CHECK(list("/api/bindings/%2F?sort=source&sort_reverse=true").ends_with(">b >a "));
}

TEST_CASE_FIXTURE(BindingFixture, "the bindings of one object are found from the object") {
  CHECK(list("/api/queues/%2F/b/bindings") == ">b amq.topic>b ");
  CHECK(list("/api/bindings/%2F/e/amq.topic/q/b") == "amq.topic>b ");
  CHECK(list("/api/bindings/%2F/e/amq.topic/e/amq.fanout") == "amq.topic>amq.fanout ");
  CHECK(list("/api/exchanges/%2F/amq.topic/bindings/source") == "amq.topic>amq.fanout amq.topic>b ");
  CHECK(list("/api/exchanges/%2F/amq.default/bindings/source") == ">a >b ");
  CHECK(list("/api/exchanges/%2F/amq.fanout/bindings/destination") == "amq.topic>amq.fanout ");
  CHECK(list("/api/queues/%2F/none/bindings").empty());
}

}  // namespace warren::manage::testing
