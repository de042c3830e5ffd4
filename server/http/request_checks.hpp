// Checks of a request's header against request smuggling and against web pages that misuse a browser.
#pragma once

#include <optional>
#include <string_view>

#include "server/http/http_headers.hpp"

namespace warren::server {

// Returns why a proxy and this server might disagree about the request's end or its host; none: they cannot.
std::optional<std::string_view> find_ambiguity(const RequestHeader& request);

// Whether the header Host has a name that a stranger cannot point at this machine (DNS rebinding): an IP address, a
// name without a dot or below "localhost", `node_host`, or one of the allowed hosts. Also if there is no such header.
bool names_own_host(const RequestHeader& request, const HttpListenerSettings& settings, std::string_view node_host);

// Whether the request has a header that proxies add. Its client may then be anywhere, whatever the socket's address.
bool is_forwarded(const RequestHeader& request);

// Whether the request may change something, and a browser sends it for a page of another origin that the settings do
// not allow. A browser adds its stored login to the forms of any page, so the allowed origin "*" does not cover those.
bool is_forged_by_other_site(const RequestHeader& request, const HttpListenerSettings& settings);

}  // namespace warren::server
