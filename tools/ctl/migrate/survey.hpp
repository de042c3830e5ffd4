// Compares the definitions of two brokers, and finds what a migration will not carry over. No I/O.
#pragma once

#include <string>
#include <vector>

#include "base/text/json.hpp"

namespace warren::ctl {

// The responses of RabbitMQ's HTTP API. Their content may be anything.
struct Survey {
  JsonMap overview;
  JsonMap user;  // whoami
  JsonMap definitions;
  JsonList queues;
  JsonList nodes;
};

struct Finding {
  std::string text;
  std::string advice;
  bool is_serious = false;  // definitions or durable messages stay behind
};

// Empty unless the value is an object.
const JsonMap& fields_of(const JsonValue& value);
// Whether clients declare it again by themselves: it is exclusive or server-named.
bool is_skipped_queue(const JsonMap& queue);

// Returns the definitions in `wanted` for which `present` has none with the same identity.
JsonMap missing_definitions(const JsonMap& wanted, const JsonMap& present);
// Removes shovels and upstreams, which must not run on both brokers. Returns their number.
std::size_t remove_links(JsonMap& definitions);
// Removes the queues and exchanges that shovels and federation links have declared for themselves, and their bindings.
void remove_link_objects(JsonMap& definitions);
// `refused`: the rows of check_definitions for these definitions.
void remove_refused(JsonMap& definitions, const JsonList& refused);
// RabbitMQ 3.8 takes the tags of a user only as one text.
JsonMap in_oldest_format(JsonMap definition);
// Puts into the definitions what RabbitMQ implies: the types of queues, and the cluster name that upstreams know.
void complete_definitions(Survey& survey);

// `present`: Warren's definitions.
std::vector<Finding> findings_of(const Survey& survey, const JsonMap& present);
// Examines the way back to RabbitMQ.
std::vector<Finding> findings_of_return(const Survey& survey, const JsonMap& present);
// The part of both that forbids a migration.
std::vector<Finding> conflicts_of(const Survey& survey, const JsonMap& present);

// RabbitMQ's HTTP API escapes the reasons of its errors for HTML. Returns the plain text.
std::string without_html_escapes(std::string_view text);

// Returns "amqp://HOST:PORT" for each node that listens. `host`: at which the node of the overview was reached.
std::vector<std::string> amqp_addresses(const JsonMap& overview, const std::string& host, bool prefers_tls);

}  // namespace warren::ctl
