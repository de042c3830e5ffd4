#include "server/http/http_quota.hpp"

#include <doctest/doctest.h>

#include <vector>

namespace warren::server::http_quota_test {
namespace {

constexpr std::uint64_t kLongest = 1'000'000;

struct QuotaFixture {
  HttpQuota::ClaimId add(const std::string& user, std::uint64_t body_bytes = 0) {
    return quota.add({user, user == "admin", body_bytes, [this, user] { ++granted[user]; }});
  }

  HttpQuota quota{kLongest};
  std::map<std::string, std::size_t> granted;
};

}  // namespace

TEST_CASE_FIXTURE(QuotaFixture, "the requests of one user wait for each other, and not those of others") {
  std::vector<HttpQuota::ClaimId> ids;
  for (std::size_t i = 0; i < HttpQuota::kClaimsMax; ++i) ids.push_back(add("eve"));
  CHECK(add("eve") == 0);
  add("bob");
  CHECK(granted["eve"] == HttpQuota::kOfTenant.requests);
  CHECK(granted["bob"] == 1);
  quota.remove(ids.back());
  CHECK(granted["eve"] == HttpQuota::kOfTenant.requests);
  quota.remove(ids.front());
  CHECK(granted["eve"] == HttpQuota::kOfTenant.requests + 1);
  CHECK(quota.counts().waiting == HttpQuota::kClaimsMax - HttpQuota::kOfTenant.requests - 2);
  CHECK(quota.counts().rejected == 2);
}

TEST_CASE_FIXTURE(QuotaFixture, "all tenants together leave the administrator its requests and its memory") {
  for (int i = 0; i < 3; ++i) add("long" + std::to_string(i), kLongest);
  add("one more", kLongest);
  CHECK(granted["one more"] == 0);
  for (int i = 0; i < 100; ++i) add(std::to_string(i));
  CHECK(granted["99"] == 0);
  add("admin", kLongest);
  CHECK(granted["admin"] == 1);
}

TEST_CASE_FIXTURE(QuotaFixture, "a body of unknown length counts as the longest until it has arrived") {
  const HttpQuota::ClaimId first = add("eve", kLongest);
  add("eve", kLongest);
  CHECK(granted["eve"] == 1);
  quota.shrink(first, 100);
  CHECK(granted["eve"] == 2);
}

}  // namespace warren::server::http_quota_test
