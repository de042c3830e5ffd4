// Answers a request with the binds and searches that the rules ask for.
#pragma once

#include <string>
#include <vector>

#include "auth/ldap/rules.hpp"
#include "auth/trace.hpp"
#include "base/result.hpp"
#include "broker/access/backend_request.hpp"

namespace warren::auth {

// One connection to a directory. An error is the reply to the request: a refusal of the server, or a failure.
class Directory {
 public:
  struct Search {
    std::string base;  // has no zero byte, like the other texts here
    SearchScope scope = SearchScope::base;
    std::string filter = "(objectClass=*)";
    std::string attribute = {};  // whose values are wanted; empty: none
  };
  struct Entry {
    std::string dn;
    std::vector<std::string> values = {};
  };
  template <class Value>
  using Answer = Result<Value, access::BackendReply>;

  virtual ~Directory() = default;

  // A simple bind (RFC 4511, 4.2); anonymous if both are empty. `may_skip`: a connection that has this identity keeps
  // it.
  virtual Answer<Done> bind(const std::string& name, const Secret& password, bool may_skip) = 0;
  // A base that does not exist has no entries. Follows no referrals.
  virtual Answer<std::vector<Entry>> search(const Search& search) = 0;
};

// Uses the directory only when a query needs it. An error ends the whole request, so it never grants, also not under a
// negation.
access::BackendReply ask_directory(const access::BackendRequest& request, const LdapRules& rules, Directory& directory,
                                   Trace& trace);

}  // namespace warren::auth
