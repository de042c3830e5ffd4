// Answers an auth request by running the LDAP binds and searches that the configured rules require.
#pragma once

#include <string>
#include <vector>

#include "auth/ldap/rules.hpp"
#include "auth/trace.hpp"
#include "base/result.hpp"
#include "broker/access/backend_request.hpp"

namespace warren::auth {

// One connection to an LDAP server. An error is returned as the reply to the auth request: either a refusal by the
// server or a backend failure.
class Directory {
 public:
  struct Search {
    std::string base;  // the DN at which the search starts; no string in this struct contains a zero byte
    SearchScope scope = SearchScope::base;
    std::string filter = "(objectClass=*)";
    std::string attribute = {};  // the attribute whose values are returned; empty: no values
  };
  struct Entry {
    std::string dn;
    std::vector<std::string> values = {};
  };
  template <class Value>
  using Answer = Result<Value, access::BackendReply>;

  virtual ~Directory() = default;

  // Performs a simple bind (RFC 4511, 4.2), which is anonymous if name and password are empty. `may_skip`: the bind may
  // be skipped if the connection is already bound as this identity.
  virtual Answer<Done> bind(const std::string& name, const Secret& password, bool may_skip) = 0;
  // Returns the matching entries, or an empty list if the base does not exist. Does not follow referrals.
  virtual Answer<std::vector<Entry>> search(const Search& search) = 0;
};

// Evaluates the request, contacting the LDAP server only when a query needs it. An error aborts the whole request, so
// it never grants access, even inside a negated query.
access::BackendReply ask_directory(const access::BackendRequest& request, const LdapRules& rules, Directory& directory,
                                   Trace& trace);

}  // namespace warren::auth
