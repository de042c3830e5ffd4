#include "manage/http/api_rows.hpp"

#include <doctest/doctest.h>

#include "manage/http/routes.hpp"

namespace warren::manage {
namespace {

JsonList queues() {
  return *read_json(
              R"([{"name":"b","vhost":"/","n":{"m":1}},{"name":"A","vhost":"/","n":{"m":3}},{"name":"c","vhost":"v"}])")
              ->if_array();
}

std::string names(const JsonList& objects) {
  std::string text;
  for (const JsonValue& object : objects) text += text_of(*object.if_object(), "name");
  return text;
}

std::string page(const char* query) {
  auto found = page_of(queues(), parse_query(query));
  return found ? to_json(*found) : found.error().kind;
}

}  // namespace

TEST_CASE("objects are sorted by a value, also within another one, and a missing value counts as zero") {
  const auto sorted = [](const char* query) {
    JsonList objects = queues();
    sort_objects(objects, parse_query(query));
    return names(objects);
  };
  CHECK(sorted("") == "bAc");
  CHECK(sorted("sort=name") == "Abc");
  CHECK(sorted("sort=n.m") == "cbA");
  CHECK(sorted("sort=n.m&sort_reverse=true") == "Abc");
}

TEST_CASE("only requested columns remain") {
  JsonList objects = queues();
  select_columns(objects, parse_query("columns=name,n.m"));
  CHECK(to_json(objects) == R"([{"name":"b","n":{"m":1}},{"name":"A","n":{"m":3}},{"name":"c"}])");
}

TEST_CASE("a field is not copied for each column that names it") {
  JsonList objects{JsonMap{{"a", JsonList{1, 2}}, {"b", JsonList{JsonMap{{"c", 1}, {"d", 2}}, 3}}, {"e", 4}}};
  const JsonValue* items = objects[0].at("a").get_array().data();
  select_columns(objects, parse_query("columns=a,a,a.x,b.c,b.x,e.x,."));
  CHECK(to_json(objects) == R"([{"a":[1,2],"b":[{"c":1},null]}])");
  CHECK(objects[0].at("a").get_array().data() == items);
}

TEST_CASE("a page has its numbers, and names are filtered without regard to case") {
  CHECK(
      page("page=2&page_size=2&columns=name") ==
      R"({"filtered_count":3,"page":2,"page_count":2,"page_size":2,"total_count":3,"item_count":1,"items":[{"name":"c"}]})");
  CHECK(page("page=1&name=a&columns=name").find(R"("item_count":1,"items":[{"name":"A"}])") != std::string::npos);
  CHECK(page("page=1&name=^[ab]&use_regex=true").find(R"("filtered_count":2)") != std::string::npos);
}

TEST_CASE("invalid pages are rejected") {
  for (const char* query : {"page=a", "page=1&page_size=x", "page=1&name=(&use_regex=true"})
    CHECK_MESSAGE(page(query) == "bad_argument", query);
  for (const char* query : {"page=0", "page=1&page_size=501"}) {
    CAPTURE(query);
    CHECK(page(query).find("invalid_pagination_parameters") != std::string::npos);
  }
  CHECK(page("page=9").find("page_out_of_range") != std::string::npos);
}

TEST_CASE("rows get the names of the API, and users see what their vhosts and connections have") {
  auto request = find_route(routes(), "GET", "/api/connections");
  const JsonList rows{JsonMap{{"name", "1"}, {"user", "bob"}, {"vhost", "/"}},
                      JsonMap{{"name", "2"}, {"user", "eve"}, {"vhost", "/"}}};
  CHECK(api_objects(*request, rows).size() == 2);
  request->caller = {"bob", false, std::set<std::string>{"/"}};
  CHECK(names(api_objects(*request, rows)) == "1");
  auto bindings = find_route(routes(), "GET", "/api/bindings/%2F/e/amq.default/q/q");
  const JsonList found = api_objects(
      *bindings,
      {JsonMap{{"source_name", ""}, {"destination_name", "q"}, {"destination_kind", "queue"}, {"vhost", "/"}},
       JsonMap{{"source_name", "x"}, {"destination_name", "q"}, {"destination_kind", "queue"}, {"vhost", "/"}}});
  CHECK(to_json(found) == R"([{"source":"","destination":"q","destination_type":"queue","vhost":"/"}])");
  auto all = find_route(routes(), "GET", "/api/bindings");
  CHECK(api_objects(*all, {JsonMap{{"destination_kind", "queue"}}, JsonMap{{"destination_kind", "exchange"}}}).size() ==
        2);
}

}  // namespace warren::manage
