// Operations on users, vhosts and permissions.
#include "manage/protocol/operation_lists.hpp"

namespace warren::manage {
namespace {

std::vector<Operation> user_operations() {
  return {
      {.name = "add_user",
       .meaning = "Creates a user; reads a missing password from standard input",
       .arguments = {{"username"}, {"password"}},
       .options = {{.name = "pre_hashed_password", .meaning = "the password is a hash, as hash_password prints it"}},
       .shape = ResultShape::text,
       .banner = "Adding user \"{username}\" ..."},
      {.name = "delete_user",
       .meaning = "Deletes a user with all permissions",
       .arguments = {{"username"}},
       .banner = "Deleting user \"{username}\" ..."},
      {.name = "change_password",
       .meaning = "Changes a user's password",
       .arguments = {{"username"}, {"password"}},
       .banner = "Changing password for user \"{username}\" ..."},
      {.name = "clear_password",
       .meaning = "Clears a user's password: the user cannot log in with any password",
       .arguments = {{"username"}},
       .banner = "Clearing password for user \"{username}\" ..."},
      {.name = "authenticate_user",
       .meaning = "Checks a user's password",
       .arguments = {{"username"}, {"password"}},
       .shape = ResultShape::text,
       .banner = "Authenticating user \"{username}\" ..."},
      {.name = "set_user_tags",
       .meaning = "Replaces all tags of a user; without tags, removes them",
       .arguments = {{"username"}, {"tags", Presence::rest}},
       .banner = "Setting tags for user \"{username}\" to {tags} ..."},
      {.name = "list_users",
       .meaning = "Lists users and their tags",
       .shape = ResultShape::rows,
       .banner = "Listing users ...",
       .columns = {.all = {"user", "tags"}}},
  };
}

std::vector<Operation> vhost_operations() {
  const std::vector<Option> metadata{
      {.name = "description", .value = "text", .meaning = "a text for people"},
      {.name = "tags", .value = "tags", .meaning = "words for tools, with commas in between"},
      {.name = "default_queue_type", .value = "type", .meaning = "stored for RabbitMQ; every queue is classic"}};
  return {
      {.name = "add_vhost",
       .meaning = "Creates a virtual host",
       .arguments = {{"name"}},
       .options = metadata,
       .banner = "Adding vhost \"{name}\" ..."},
      {.name = "update_vhost_metadata",
       .meaning = "Changes the description, the tags or the default queue type of a virtual host",
       .arguments = {{"name"}},
       .options = metadata,
       .banner = "Updating metadata of vhost \"{name}\" ..."},
      {.name = "set_vhost_tags",
       .meaning = "Replaces all tags of a virtual host; without tags, removes them",
       .arguments = {{"name"}, {"tags", Presence::rest}},
       .banner = "Setting tags for vhost \"{name}\" to {tags} ..."},
      {.name = "trace_on",
       .meaning = "Copies all messages of a virtual host to its exchange amq.rabbitmq.trace",
       .takes_vhost = true,
       .shape = ResultShape::text,
       .banner = "Starting tracing for vhost \"{vhost}\" ..."},
      {.name = "trace_off",
       .meaning = "Ends the copies of trace_on",
       .takes_vhost = true,
       .shape = ResultShape::text,
       .banner = "Stopping tracing for vhost \"{vhost}\" ..."},
      {.name = "delete_vhost",
       .meaning = "Deletes a virtual host with everything in it",
       .arguments = {{"name"}},
       .banner = "Deleting vhost \"{name}\" ..."},
      {.name = "restart_vhost",
       .meaning = "Succeeds if the virtual host exists: it always runs on every running node",
       .takes_vhost = true,
       .banner = "Trying to restart vhost '{vhost}' ..."},
      {.name = "list_vhosts",
       .meaning = "Lists virtual hosts",
       .arguments = {{"columns", Presence::rest}},
       .required_tag = RequiredTag::management,
       .shape = ResultShape::rows,
       .banner = "Listing vhosts ...",
       .columns = {.all = {"name", "description", "tags", "default_queue_type", "tracing", "cluster_state"},
                   .shown = {"name"}}},
  };
}

std::vector<Operation> permission_operations() {
  return {
      {.name = "set_permissions",
       .meaning = "Sets a user's configure, write and read permissions in a virtual host, as regular expressions",
       .arguments = {{"username"}, {"configure"}, {"write"}, {"read"}},
       .takes_vhost = true,
       .banner = "Setting permissions for user \"{username}\" in vhost \"{vhost}\" ..."},
      {.name = "set_permissions_globally",
       .meaning = "Sets a user's permissions in all virtual hosts",
       .arguments = {{"username"}, {"configure"}, {"write"}, {"read"}},
       .banner = "Setting permissions for user \"{username}\" in all virtual hosts ..."},
      {.name = "clear_permissions",
       .meaning = "Removes a user's permissions in a virtual host",
       .arguments = {{"username"}},
       .takes_vhost = true,
       .banner = "Clearing permissions for user \"{username}\" in vhost \"{vhost}\" ..."},
      {.name = "list_permissions",
       .meaning = "Lists the permissions in a virtual host",
       .options = {{.name = "global", .meaning = "of all virtual hosts"}},
       .takes_vhost = true,
       .shape = ResultShape::rows,
       .banner = "Listing permissions for vhost \"{vhost}\" ...",
       .columns = {.all = {"user", "configure", "write", "read"}}},
      {.name = "list_user_permissions",
       .meaning = "Lists the permissions of a user by virtual host",
       .arguments = {{"username"}},
       .shape = ResultShape::rows,
       .banner = "Listing permissions for user \"{username}\" ...",
       .columns = {.all = {"vhost", "configure", "write", "read"}}},
  };
}

std::vector<Operation> topic_operations() {
  return {
      {.name = "set_topic_permissions",
       .meaning =
           "Sets the routing keys that a user may write to and read from a topic exchange, as regular expressions",
       .arguments = {{"username"}, {"exchange"}, {"write"}, {"read"}},
       .takes_vhost = true,
       .banner = "Setting topic permissions on \"{exchange}\" for user \"{username}\" in vhost \"{vhost}\" ..."},
      {.name = "clear_topic_permissions",
       .meaning = "Removes a user's topic permissions for one exchange or for all in a virtual host",
       .arguments = {{"username"}, {"exchange", Presence::optional}},
       .takes_vhost = true,
       .banner = "Clearing topic permissions for user \"{username}\" in vhost \"{vhost}\" ..."},
      {.name = "list_topic_permissions",
       .meaning = "Lists the topic permissions in a virtual host",
       .options = {{.name = "global", .meaning = "of all virtual hosts"}},
       .takes_vhost = true,
       .shape = ResultShape::rows,
       .banner = "Listing topic permissions for vhost \"{vhost}\" ...",
       .columns = {.all = {"user", "exchange", "write", "read"}}},
      {.name = "list_user_topic_permissions",
       .meaning = "Lists the topic permissions of a user by virtual host and exchange",
       .arguments = {{"username"}},
       .shape = ResultShape::rows,
       .banner = "Listing topic permissions for user \"{username}\" ...",
       .columns = {.all = {"vhost", "exchange", "write", "read"}}},
  };
}

std::vector<Operation> limit_operations() {
  return {
      {.name = "set_vhost_limits",
       .meaning = "Limits a virtual host, as a JSON object of max-connections and max-queues; -1 is no limit",
       .arguments = {{"definition"}},
       .takes_vhost = true,
       .banner = "Setting vhost limits to \"{definition}\" for vhost \"{vhost}\" ..."},
      {.name = "clear_vhost_limits",
       .meaning = "Removes the limits of a virtual host",
       .takes_vhost = true,
       .banner = "Clearing vhost \"{vhost}\" limits ..."},
      {.name = "list_vhost_limits",
       .meaning = "Lists the limits of one virtual host, or of all that have limits",
       .options = {{.name = "global", .meaning = "of all virtual hosts"}},
       .takes_vhost = true,
       .shape = ResultShape::rows,
       .banner = "Listing limits for vhost \"{vhost}\" ...",
       .columns = {.all = {"vhost", "limits"}}},
      {.name = "set_user_limits",
       .meaning = "Limits a user, as a JSON object of max-connections and max-channels; -1 is no limit",
       .arguments = {{"username"}, {"definition"}},
       .banner = "Setting user limits to \"{definition}\" for user \"{username}\" ..."},
      {.name = "clear_user_limits",
       .meaning = "Removes one limit of a user, or all",
       .arguments = {{"username"}, {"limit"}},
       .banner = "Clearing \"{limit}\" limit for user \"{username}\" ..."},
      {.name = "list_user_limits",
       .meaning = "Lists the limits of one user, or of all that have limits",
       .options = {{.name = "user", .value = "username", .meaning = "of this user"},
                   {.name = "global", .meaning = "of all users"}},
       .shape = ResultShape::rows,
       .banner = "Listing limits of users ...",
       .columns = {.all = {"user", "limits"}}},
  };
}

}  // namespace

std::vector<Operation> tenant_operations() {
  return join({user_operations(), vhost_operations(), permission_operations(), topic_operations(), limit_operations()});
}

}  // namespace warren::manage
