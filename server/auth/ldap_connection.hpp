// One connection to a directory. OpenLDAP's library has the protocol, and Warren the socket, TLS and the timeouts.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "auth/ldap/conversation.hpp"
#include "server/auth/blocking_stream.hpp"

struct ldap;

namespace warren::server {

// Loads the library, which a node without LDAP does not need in its memory. Returns why that fails; empty: it is
// loaded.
std::string load_ldap_library();

// Its calls block. Requires: the library is loaded, and the constructor's references outlive it.
class LdapConnection final : public auth::Directory {
 public:
  // Connects at its first use. `stop`: as for BlockingStream.
  LdapConnection(std::string host, const LdapSettings& settings, BackendTls& tls, int stop);
  ~LdapConnection() override;

  // Call it before each request. Requires: the trace exists until the request ends.
  void begin_request(Instant deadline, auth::Trace& trace);
  // It is of no further use, and another connection may succeed.
  bool is_broken() const { return is_broken_; }

  Answer<Done> bind(const std::string& name, const Secret& password, bool may_skip) override;
  Answer<std::vector<Entry>> search(const Search& search) override;

 private:
  Answer<Done> open();
  // `code`: of the library. `operation`: a phrase.
  access::BackendReply failure_of(std::string_view operation, int code);
  std::string text_of(int code) const;

  const std::string host_;
  const LdapSettings& settings_;
  BackendTls& tls_;
  BlockingStream stream_;
  ::ldap* session_ = nullptr;  // null: not connected
  auth::Trace* trace_ = nullptr;
  std::optional<std::pair<std::string, Secret>> kept_bind_;  // the present identity, if a later bind may be skipped
  bool is_broken_ = false;
};

}  // namespace warren::server
