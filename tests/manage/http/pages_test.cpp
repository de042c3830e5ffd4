#include "manage/http/pages.hpp"

#include <doctest/doctest.h>

#include "manage/http/routes.hpp"

namespace warren::manage {

TEST_CASE("the start of the API leads to a page with all routes") {
  for (const char* path : {"/api", "/api/"}) {
    const auto response = find_page(routes(), path);
    REQUIRE(response);
    CHECK(response->status == 301);
    CHECK(response->location == "/api/index.html");
  }
  const auto page = find_page(routes(), "/api/index.html");
  REQUIRE(page);
  CHECK(page->content_type.starts_with("text/html"));
  CHECK(page->body.find("<tr><td>GET</td><td>/api/nodes</td><td>monitoring</td></tr>") != std::string::npos);
}

TEST_CASE("the tools of RabbitMQ are not served") {
  CHECK(find_page(routes(), "/cli")->location == "/cli/index.html");
  CHECK(find_page(routes(), "/cli/index.html")->body.find("warrenctl") != std::string::npos);
  CHECK_FALSE(find_page(routes(), "/cli/rabbitmqadmin"));
}

TEST_CASE("the web interface is served beside the routes of the API, and beside no others") {
  CHECK(find_page(routes(), "/").value().content_type.starts_with("text/html"));
  CHECK(find_page(routes(), "").value().location == "/");
  CHECK_FALSE(find_page({}, "/"));
}

}  // namespace warren::manage
