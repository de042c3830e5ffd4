// Recognises the spellings under which an LDAP directory may accept the same user.
#pragma once

#include <string>
#include <string_view>

namespace warren::access {

// Returns a key that is equal for names that an LDAP directory may treat as equal. It ignores case, spaces, invisible
// characters and Unicode compatibility forms (RFC 4518), and accents as Active Directory does. It also reduces
// "DOMAIN\ann", "ann@domain" and "uid=ann,o=example" to "ann".
//
// Different users can have the same key, so use it only to apply a restriction, never to grant access.
std::string directory_name_key(std::string_view name);

}  // namespace warren::access
