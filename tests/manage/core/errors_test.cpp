#include "manage/core/errors.hpp"

#include <doctest/doctest.h>

namespace warren::manage {

using cluster::membership_error;
using enum cluster::MembershipErrorKind;

TEST_CASE("texts and codes are those of RabbitMQ") {
  CHECK(admin_error(membership_error(with_itself, "b@h")).message == "cannot cluster node with itself: b@h");
  CHECK(admin_error(membership_error(with_itself, "b@h")).code == 70);
  CHECK(app_must_stop().code == 64);
  CHECK(app_must_run().message.starts_with("this command requires the 'rabbit' app to be running on the target node."));
  CHECK(membership_error(not_a_cluster_node).message ==
        "{:not_a_cluster_node, 'The node selected is not in the cluster.'}");
}

TEST_CASE("every error of membership has a text and a name, whatever the node is called") {
  for (int kind = static_cast<int>(busy); kind < static_cast<int>(would_lose); ++kind) {
    const AdminError error = admin_error(membership_error(static_cast<cluster::MembershipErrorKind>(kind), "{1}"));
    CHECK_FALSE(error.message.empty());
    CHECK_FALSE(error.kind.empty());
  }
}

TEST_CASE("errors of the catalog get a code by their cause, whatever their text") {
  using amqp::ReplyCode;
  using enum broker::ClientError::Cause;
  CHECK(admin_error(broker::ClientError{ReplyCode::not_found, "no", unknown_user}).code == 67);
  CHECK(admin_error(broker::ClientError{ReplyCode::not_found, "User 'x' does not exist"}).code == 69);
  CHECK(admin_error(broker::ClientError{ReplyCode::precondition_failed, "no", node_running}).kind == "still_running");
  CHECK(admin_error(broker::ClientError{ReplyCode::not_allowed, "no", unknown_vhost}).code == 65);
  CHECK(admin_error(broker::ClientError{ReplyCode::precondition_failed, "no"}).code == 69);
  CHECK(no_such_user("x").message == "User \"x\" does not exist");
  CHECK(no_such_vhost("v").code == 65);
}

TEST_CASE("the error about queues that would be lost has their number, node and list") {
  const AdminError failure = admin_error(cluster::queues_would_be_lost("a@h", {{"/", "q"}}));
  CHECK(failure.kind == "would_lose");
  CHECK(failure.code == 69);
  CHECK(failure.details.if_array()->size() == 1);
  CHECK(failure.message == "this would destroy 1 durable queue(s) that exist only on node a@h:");
}

TEST_CASE("queues that would be lost are listed with their message counts") {
  JsonList queues{JsonMap{{"vhost", "/"}, {"name", "q"}}, JsonMap{{"vhost", "v"}, {"name", "q"}}};
  add_message_counts(queues, {{"/ q", JsonMap{{"vhost", "/"}, {"name", "q"}, {"messages", 7}}}});
  CHECK(queues[0] == JsonValue(JsonMap{{"vhost", "/"}, {"name", "q"}, {"messages", 7}}));
  CHECK(queues[1] == JsonValue(JsonMap{{"vhost", "v"}, {"name", "q"}}));
}

}  // namespace warren::manage
