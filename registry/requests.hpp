// The inputs that protocols and operators give to a node's registry, and the registry's outputs.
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
// One page of a listing. Contains only items that the user may read.
template <class Item>
struct Page {
  std::size_t total = 0;  // number of items on all pages
  std::vector<Item> items = {};
};

// ---- calls; a Command that is used as a call has an empty answer ----

// A heartbeat that keeps an instance with Lifetime::beats alive. Answer: BeatAnswer.
struct Beat {
  Name service;
  Instance instance;
  bool may_register = false;  // register an unknown instance; if false, only the instance's address is used
};
struct BeatAnswer {
  bool is_known = false;
  Instant interval_ms = 0;
};

// Fetches the instances of a service. Answer: ListPtr.
struct GetInstances {
  Name service;
};
// Starts or ends a subscription to a service. Answer: ListPtr. A new subscription always gets a push, even if nothing
// changes.
struct Subscribe {
  Name service;
  bool on = true;
};

// Lists the services of a vhost. Answer: Page<ServiceSummary>.
struct ListServices {
  std::string vhost;
  std::string group = {};  // the group to list; empty for all groups
  PageRange range = {};
};
struct ServiceSummary {
  Name service;
  std::size_t instances = 0;  // the instance count; an address counts once per registration
  std::size_t healthy = 0;
  bool is_persistent = false;
};

// Fetches a configuration value. Answer: ValuePtr.
struct GetValue {
  Name name;
};

// Starts or stops listening for changes of configuration values. Answer: StaleValues.
struct Listen {
  struct Known {
    Name name;
    std::string md5;  // MD5 of the client's cached value; empty: it has none
  };
  std::vector<Known> values;
  bool on = true;
};
struct StaleValues {
  std::vector<std::size_t> indexes;  // the entries of Listen::values that are out of date
};

// Searches the configuration values. An empty group or name matches everything. Answer: Page<ValuePtr>.
struct SearchValues {
  Name pattern;
  bool has_wildcards = false;  // if set, '*' in the pattern matches any string
  PageRange range = {};
};

// Fetches the history of a configuration value. Answer: Page<HistoryPtr>, newest first.
struct GetHistory {
  Name name;
  PageRange range = {};
  RecordId id = 0;  // if not zero: fetch only this entry, which must exist
};
// Undoes the edit of a history entry with a new edit.
struct RollBack {
  Name name;
  RecordId id = 0;
};

// Lists the vhosts in which the user has permissions. Answer: Page<Namespace>.
struct ListNamespaces {};
struct Namespace {
  std::string vhost;
  std::size_t values = 0;
  std::string description = {};  // the vhost's description
};

// Requests an access token. Answer: Token. Requires: the credentials identify a user.
struct IssueToken {};
struct Token {
  std::string text;
  std::string user;
  WallSeconds lifetime_s = 0;
  bool is_administrator = false;
};

// A call that only verifies the request's credentials.
struct CheckLogin {};

using CallVariant = std::variant<Register, Deregister, SetOverride, SetService, DeleteService, SetValue, RemoveValue,
                                 Beat, GetInstances, Subscribe, ListServices, GetValue, Listen, SearchValues,
                                 GetHistory, RollBack, ListNamespaces, IssueToken, CheckLogin>;
using Call = OutOfLine<CallVariant>;
using Answer = std::variant<std::monostate, BeatAnswer, ListPtr, Page<ServiceSummary>, ValuePtr, StaleValues,
                            Page<ValuePtr>, Page<HistoryPtr>, Page<Namespace>, Token>;
using Outcome = Result<Answer, Error>;

// The credentials of a request. If neither field is set, the client acts as the anonymous user, if one is configured.
struct Credentials {
  std::string token = {};
  // A user whom the authentication backends have accepted, or the operator. If set, `token` is ignored.
  access::PrincipalPtr user = {};

  bool is_operator() const { return user != nullptr && user->is_operator(); }
};

// A call from a client or an operator. Each request gets exactly one Response.
struct Request {
  // The sender's connection; zero if it has none that could own instances or receive pushes.
  ClientId client = 0;
  std::uint64_t id = 0;  // chosen by the driver, to match the Response to this request
  Credentials credentials = {};
  std::string address = {};  // the client's network address, recorded in the history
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
  bool was_sent_away = false;  // this node disconnected the client, so its registrations get the grace period
};

// Asks the driver to open a TCP connection, and to answer with a ProbeResult within a few seconds.
struct Probe {
  RecordId registration = 0;
  Address address;
  std::string vhost = {};  // the instance's vhost
};
struct ProbeResult {
  RecordId registration = 0;
  bool is_reachable = false;
};

// Replaces the keys for signing tokens. The first key signs new tokens, and all are accepted. Requires: at least one
// key.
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
// Tells the driver to disconnect a client that has lost registrations or may no longer read what it watches, so that
// the client reconnects and repeats its requests.
struct Evict {
  ClientId client = 0;
};

// Inputs and outputs are each processed in order.
using Input = std::variant<Request, ClientGone, ProbeResult, TokenKeys>;
using Output = std::variant<Response, ListPush, ValuePush, Evict, Probe>;

}  // namespace warren::registry

extern template struct warren::OutOfLine<warren::registry::CallVariant>;
