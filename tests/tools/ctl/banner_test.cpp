#include "tools/ctl/banner.hpp"

#include <doctest/doctest.h>

#include "tools/ctl/commands.hpp"

namespace warren::ctl {
namespace {

std::string banner_of(std::string_view operation, JsonMap arguments, BannerValues values = {"a@h", 7, 5000}) {
  return banner({find_command("warrenctl", operation), std::move(arguments), {}}, values);
}

}  // namespace

TEST_CASE("the default vhost is '/'") {
  CHECK(banner_of("list_permissions", {}) == "Listing permissions for vhost \"/\" ...");
  CHECK(banner_of("list_bindings", JsonMap{{"vhost", "v"}}) == "Listing bindings for vhost v...");
}

TEST_CASE("placeholders in argument values are not replaced") {
  CHECK(banner_of("add_user", JsonMap{{"username", "{node}"}}) == "Adding user \"{node}\" ...");
}

}  // namespace warren::ctl
