#include "tests/server/settings/configured.hpp"

namespace warren::http_rows_test {

using namespace warren::server;

TEST_CASE("an address or a port enables an HTTP listener") {
  using Listeners = std::vector<ListenerSettings>;
  CHECK(configured("").management.listeners.empty());
  CHECK(configured("management.tcp.ip = 127.0.0.1").management.listeners == Listeners{{"127.0.0.1", 15672}});
  CHECK(configured("management.ssl.ip = ::1").management.listeners == Listeners{{"::1", 15671, true}});
  CHECK(configured("prometheus.tcp.port = 9000").prometheus.listeners == Listeners{{"::", 9000}});
  CHECK(configured("management.tcp.port = 1\nmanagement.ssl.port = 2").management.listeners.size() == 2);
  CHECK(configured("management.listener.port = 3\nmanagement.listener.ssl = true").management.listeners ==
        Listeners{{"::", 3, true}});
}

TEST_CASE("the path of the metrics and its registry can be set") {
  CHECK(configured("").metrics.path == "/metrics");
  CHECK(configured("prometheus.path = /m").metrics.path == "/m");
  CHECK_FALSE(is_valid("prometheus.path = m"));
  CHECK(configured("prometheus.return_per_object_metrics = true").metrics.per_object);
}

TEST_CASE("the metrics need a login only if that is configured") {
  CHECK_FALSE(configured("").metrics.needs_login);
  CHECK(configured("prometheus.authentication.enabled = true").metrics.needs_login);
}

TEST_CASE("OAuth can only be disabled") {
  CHECK(is_valid("management.oauth_enabled = false"));
  CHECK_FALSE(is_valid("management.oauth_enabled = true"));
}

}  // namespace warren::http_rows_test
