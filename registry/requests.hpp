// The inputs of a node's registry, from protocols and operators, and its outputs.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <string>
#include <variant>
#include <vector>

#include "base/out_of_line.hpp"
#include "base/result.hpp"
#include "base/secret.hpp"
#include "broker/access/principal.hpp"
#include "registry/commands.hpp"

namespace warren::registry {

struct PageRange {
  std::size_t skipped = 0;
  std::size_t size = std::numeric_limits<std::uint32_t>::max();
};
// Has only what the user may read.
template <class Item>
struct Page {
  std::size_t total = 0;  // on all pages
  std::vector<Item> items = {};
};

// ---- calls; the commands that are calls too have an empty answer ----

// Keeps an instance with that lifetime alive. Answer: BeatAnswer.
struct Beat {
  Name service;
  Instance instance;
  bool may_register = false;  // otherwise only the address counts
};
struct BeatAnswer {
  bool is_known = false;
  Instant interval_ms = 0;
};

// Answer: ListPtr.
struct GetInstances {
  Name service;
};
// Answer: ListPtr. A push follows a subscription, even if nothing changes.
struct Subscribe {
  Name service;
  bool on = true;
};

// Answer: Page<ServiceSummary>.
struct ListServices {
  std::string vhost;
  std::string group = {};  // empty: all
  PageRange range = {};
};
struct ServiceSummary {
  Name service;
  std::size_t instances = 0;  // an address counts once for each registration
  std::size_t healthy = 0;
  bool is_persistent = false;
};

// Answer: ValuePtr.
struct GetValue {
  Name name;
};

// Adds values to those that the client listens to, or removes them. Answer: StaleValues.
struct Listen {
  struct Known {
    Name name;
    std::string md5;  // empty: the client has no value
  };
  std::vector<Known> values;
  bool on = true;
};
struct StaleValues {
  std::vector<std::size_t> indexes;  // in Listen::values
};

// Answer: Page<ValuePtr>. An empty group or name matches all.
struct SearchValues {
  Name pattern;
  bool has_wildcards = false;  // '*' matches any text
  PageRange range = {};
};

// Answer: Page<HistoryPtr>, the newest first.
struct GetHistory {
  Name name;
  PageRange range = {};
  RecordId id = 0;  // unless zero: only this entry, which must exist
};
// Undoes the edit of a history entry with a new edit.
struct RollBack {
  Name name;
  RecordId id = 0;
};

// Answer: Page<Namespace>, with the vhosts in which the user has permissions.
struct ListNamespaces {};
struct Namespace {
  std::string vhost;
  std::size_t values = 0;
  std::string description = {};  // of the vhost
};

// Answer: Token. Requires: the credentials name a user.
struct IssueToken {};
struct Token {
  std::string text;
  std::string user;
  WallSeconds lifetime_s = 0;
  bool is_administrator = false;
};

// Checks only the credentials.
struct CheckLogin {};

using CallVariant = std::variant<Register, Deregister, SetOverride, SetService, DeleteService, SetValue, RemoveValue,
                                 Beat, GetInstances, Subscribe, ListServices, GetValue, Listen, SearchValues,
                                 GetHistory, RollBack, ListNamespaces, IssueToken, CheckLogin>;
using Call = OutOfLine<CallVariant>;
using Answer = std::variant<std::monostate, BeatAnswer, ListPtr, Page<ServiceSummary>, ValuePtr, StaleValues,
                            Page<ValuePtr>, Page<HistoryPtr>, Page<Namespace>, Token>;
using Outcome = Result<Answer, Error>;

// With none of these the client is the anonymous user, if there is one.
struct Credentials {
  std::string token = {};
  access::PrincipalPtr user = {};  // accepted by the chain of backends, or the operator; overrides the token

  bool is_operator() const { return user != nullptr && user->is_operator(); }
};

// Gets exactly one Response.
struct Request {
  ClientId client = 0;   // zero: none that could own instances or get pushes
  std::uint64_t id = 0;  // chosen by the driver
  Credentials credentials = {};
  std::string address = {};  // of the client, for the history
  Call call = CheckLogin{};
};
struct Response {
  ClientId client = 0;
  std::uint64_t id = 0;
  Outcome outcome;
};

// Ends the registrations, subscriptions and listeners of the client.
struct ClientGone {
  ClientId client = 0;
  bool was_sent_away = false;  // by this node, so that its registrations get the grace period
};

// Asks the driver to open a TCP connection, and to answer with a ProbeResult within a few seconds.
struct Probe {
  RecordId registration = 0;
  Address address;
  std::string vhost = {};  // of the instance
};
struct ProbeResult {
  RecordId registration = 0;
  bool is_reachable = false;
};

// Replaces the keys of tokens. The first one signs, and all are accepted. Requires: there is at least one.
struct TokenKeys {
  std::vector<Secret> keys;
};

struct ListPush {
  ListPtr list;
  std::vector<ClientId> clients;
};
struct ValuePush {
  Name name;
  std::vector<ClientId> clients;
};
// The client has lost registrations, or may not read what it watches. The driver closes it, so that it asks again.
struct Evict {
  ClientId client = 0;
};

// Both keep their order.
using Input = std::variant<Request, ClientGone, ProbeResult, TokenKeys>;
using Output = std::variant<Response, ListPush, ValuePush, Evict, Probe>;

}  // namespace warren::registry

extern template struct warren::OutOfLine<warren::registry::CallVariant>;
