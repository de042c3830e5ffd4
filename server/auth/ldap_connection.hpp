// One connection to an LDAP server. OpenLDAP's library implements the protocol; Warren handles the socket, TLS and
// timeouts.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "auth/ldap/conversation.hpp"
#include "server/auth/blocking_stream.hpp"

struct ldap;

namespace warren::server {

// Loads the library on demand, so that nodes without LDAP do not keep it in memory. Returns an error message, or an
// empty string on success.
std::string load_ldap_library();

// A connection to an LDAP server, on which all calls block. Requires: the library is loaded, and the constructor's
// references outlive this object.
class LdapConnection final : public auth::Directory {
 public:
  // Connects on first use. `stop`: a descriptor that becomes readable when all calls must end.
  LdapConnection(std::string host, const LdapSettings& settings, BackendTls& tls, int stop);
  ~LdapConnection() override;

  // Sets the deadline and the trace of the next request. Call it before each request. Requires: the trace exists until
  // the request ends.
  void begin_request(Instant deadline, auth::Trace& trace);
  // Whether this connection has become unusable, although a new one may succeed.
  bool is_broken() const { return is_broken_; }

  Answer<Done> bind(const std::string& name, const Secret& password, bool may_skip) override;
  Answer<std::vector<Entry>> search(const Search& search) override;

 private:
  Answer<Done> open();
  // Converts the library's result `code` to a reply. `operation`: a phrase that names what failed.
  access::BackendReply failure_of(std::string_view operation, int code);
  std::string text_of(int code) const;

  const std::string host_;
  const LdapSettings& settings_;
  BackendTls& tls_;
  BlockingStream stream_;
  ::ldap* session_ = nullptr;  // OpenLDAP's connection handle; null while not connected
  auth::Trace* trace_ = nullptr;
  // The current bind's identity, if repeating that bind may be skipped.
  std::optional<std::pair<std::string, Secret>> kept_bind_;
  bool is_broken_ = false;
};

}  // namespace warren::server
