// Checks of a request's header against request smuggling and against web pages that misuse a browser.
#pragma once

#include <optional>
#include <string_view>

#include "server/http/http_headers.hpp"

namespace warren::server {

// Returns why a proxy and this server might disagree about the request's end or its host, or nullopt if they cannot.
std::optional<std::string_view> find_ambiguity(const RequestHeader& request);

// Guards against DNS rebinding. Returns true if the Host header is absent, or is a name that an attacker cannot point
// at this machine: an IP address, a name without a dot or below "localhost", `node_host`, or one of the allowed hosts.
bool names_own_host(const RequestHeader& request, const HttpListenerSettings& settings, std::string_view node_host);

// Whether the request has a header that proxies add. Its client may then be anywhere, whatever the socket's address.
bool is_forwarded(const RequestHeader& request);

// Guards against cross-site request forgery. Returns whether the request may change something and comes from a page
// whose origin the settings do not allow. A browser adds its stored credentials to forms from any page, so the allowed
// origin "*" does not cover forms.
bool is_forged_by_other_site(const RequestHeader& request, const HttpListenerSettings& settings);

}  // namespace warren::server
