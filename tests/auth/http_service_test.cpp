#include "auth/http_service.hpp"

#include <doctest/doctest.h>

namespace warren::auth::http_service_test {
namespace {

using Status = access::BackendReply::Status;

constexpr access::BackendUse kService{access::Backend::http};

access::BackendRequest login() { return {0, kService, "10.0.0.1", access::UserQuestion{"a&b", "p=+ %"}}; }

std::string form_for(const access::Question& question) {
  const auto user = access::Principal::of_login({kService, kService}, {"ann", {"management", "x"}}, {});
  return std::string(form_of(access::BackendRequest::for_access(0, user, question, "10.0.0.1")).reveal());
}

}  // namespace

TEST_CASE("the service gets RabbitMQ's fields, and no value can add one") {
  using access::Permission;
  using access::Resource;
  CHECK(form_of(login()).reveal() == "username=a%26b&password=p%3D%2B%20%25");
  CHECK(form_for({"/"}) == "username=ann&vhost=%2F&ip=10.0.0.1&tags=management%20x");
  CHECK(form_for({"v", Resource::queue, Permission::read, "q"}) ==
        "username=ann&vhost=v&resource=queue&name=q&permission=read&tags=management%20x");
  CHECK(form_for({"v", Resource::topic, Permission::write, "x", "k"})
            .ends_with("&routing_key=k&variable_map.username=ann&variable_map.vhost=v"));
}

TEST_CASE("only the first word 'allow' with the status 200 or 201 grants") {
  CHECK(read_service_answer(login(), 201, " ALLOW  Monitoring x\n").identity.tags ==
        std::vector<std::string>{"monitoring", "x"});
  CHECK(read_service_answer(login(), 200, "Deny locked").reason == "the service denied access: locked");
  for (const char* body : {"", "allowed", "<p>allow</p>", "\"allow\"", "not allow"})
    CHECK(read_service_answer(login(), 200, body).status == Status::failed);
  for (const unsigned status : {100u, 204u, 302u, 403u, 500u})
    CHECK(read_service_answer(login(), status, "allow").status == Status::failed);
  CHECK(read_service_answer(login(), 200, "allow " + std::string(300, 't')).status == Status::failed);
}

TEST_CASE("a reason of the service that has the password is not passed on") {
  for (const char* body : {"deny p=+ % is wrong", "deny password=p%3D%2B%20%25"})
    CHECK(read_service_answer(login(), 200, body).reason ==
          "the service denied access: (hidden because it contains the password)");
}

}  // namespace warren::auth::http_service_test
