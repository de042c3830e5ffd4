#include "server/auth/ldap_connection.hpp"

#include <fmt/core.h>
#include <ldap.h>
#include <openldap.h>

#include <algorithm>
#include <cerrno>
#include <memory>

#include "auth/shared_library.hpp"
#include "server/clocks.hpp"

namespace warren::server {
namespace {

using access::BackendReply;

// Bounds the input for one request, and so each message.
constexpr ber_len_t kDirectoryInputBytesMax = 4 << 20;

// The functions in use. The first two are in liblber, which libldap loads.
struct LdapLibrary : auth::SharedLibrary {
  // The file of OpenLDAP 2.6, or that of 2.5.
  LdapLibrary() : SharedLibrary({"libldap.so.2", "libldap-2.5.so.0"}) {}

  WARREN_LIBRARY_FUNCTION(ber_sockbuf_add_io);
  WARREN_LIBRARY_FUNCTION(ber_sockbuf_ctrl);
  WARREN_LIBRARY_FUNCTION(ldap_err2string);
  WARREN_LIBRARY_FUNCTION(ldap_extended_operation_s);
  WARREN_LIBRARY_FUNCTION(ldap_first_entry);
  WARREN_LIBRARY_FUNCTION(ldap_first_reference);
  WARREN_LIBRARY_FUNCTION(ldap_get_dn);
  WARREN_LIBRARY_FUNCTION(ldap_get_option);
  WARREN_LIBRARY_FUNCTION(ldap_get_values_len);
  WARREN_LIBRARY_FUNCTION(ldap_init_fd);
  WARREN_LIBRARY_FUNCTION(ldap_memfree);
  WARREN_LIBRARY_FUNCTION(ldap_msgfree);
  WARREN_LIBRARY_FUNCTION(ldap_msgtype);
  WARREN_LIBRARY_FUNCTION(ldap_next_entry);
  WARREN_LIBRARY_FUNCTION(ldap_next_message);
  WARREN_LIBRARY_FUNCTION(ldap_parse_result);
  WARREN_LIBRARY_FUNCTION(ldap_result);
  WARREN_LIBRARY_FUNCTION(ldap_sasl_bind);
  WARREN_LIBRARY_FUNCTION(ldap_search_ext);
  WARREN_LIBRARY_FUNCTION(ldap_set_option);
  WARREN_LIBRARY_FUNCTION(ldap_unbind_ext);
  WARREN_LIBRARY_FUNCTION(ldap_value_free_len);
};

const LdapLibrary& openldap() {
  static const LdapLibrary kLibrary;
  return kLibrary;
}

// ---- the library's input and output ----

BlockingStream& stream_of(Sockbuf_IO_Desc* layer) { return *static_cast<BlockingStream*>(layer->sbiod_pvt); }

ber_slen_t transferred(std::optional<std::size_t> bytes) {
  if (!bytes) errno = ECONNRESET;
  return bytes ? static_cast<ber_slen_t>(*bytes) : -1;
}

// It always claims to have input, so that the library waits in read() and never in a poll() of its own.
Sockbuf_IO stream_layer = {
    .sbi_setup =
        [](Sockbuf_IO_Desc* layer, void* stream) {
          layer->sbiod_pvt = stream;
          return 0;
        },
    .sbi_remove = nullptr,
    .sbi_ctrl = [](Sockbuf_IO_Desc*, int option, void*) { return option == LBER_SB_OPT_DATA_READY ? 1 : 0; },
    .sbi_read =
        [](Sockbuf_IO_Desc* layer, void* to, ber_len_t bytes) {
          return transferred(stream_of(layer).read({static_cast<char*>(to), bytes}));
        },
    .sbi_write =
        [](Sockbuf_IO_Desc* layer, void* from, ber_len_t bytes) {
          return transferred(stream_of(layer).write({static_cast<char*>(from), bytes}));
        },
    .sbi_close = [](Sockbuf_IO_Desc*) { return 0; },
};

// Replaces what the library has taken from ldap.conf.
bool set_up_session(LDAP* session, BlockingStream& stream) {
  const LdapLibrary& library = openldap();
  const int version = LDAP_VERSION3;
  const int never = LDAP_DEREF_NEVER;
  const int no_limit = LDAP_NO_LIMIT;
  ber_len_t message_bytes_max = kDirectoryInputBytesMax;
  Sockbuf* buffer = nullptr;
  return library.ldap_set_option(session, LDAP_OPT_PROTOCOL_VERSION, &version) == LDAP_OPT_SUCCESS &&
         library.ldap_set_option(session, LDAP_OPT_REFERRALS, LDAP_OPT_OFF) == LDAP_OPT_SUCCESS &&
         library.ldap_set_option(session, LDAP_OPT_DEREF, &never) == LDAP_OPT_SUCCESS &&
         library.ldap_set_option(session, LDAP_OPT_TIMELIMIT, &no_limit) == LDAP_OPT_SUCCESS &&
         library.ldap_get_option(session, LDAP_OPT_SOCKBUF, &buffer) == LDAP_OPT_SUCCESS &&
         library.ber_sockbuf_ctrl(buffer, LBER_SB_OPT_SET_MAX_INCOMING, &message_bytes_max) == 1 &&
         library.ber_sockbuf_add_io(buffer, &stream_layer, LBER_SBIOD_LEVEL_PROVIDER, &stream) == 0;
}

// ---- results ----

// The server has understood the bind, and does not accept this user (RFC 4511, A.2).
bool is_refused_bind(int code) {
  constexpr int kCodes[] = {LDAP_INVALID_CREDENTIALS, LDAP_INAPPROPRIATE_AUTH,  LDAP_INVALID_DN_SYNTAX,
                            LDAP_NO_SUCH_OBJECT,      LDAP_INSUFFICIENT_ACCESS, LDAP_UNWILLING_TO_PERFORM,
                            LDAP_CONSTRAINT_VIOLATION};
  return std::ranges::count(kCodes, code) != 0;
}

struct FreeMessages {
  void operator()(LDAPMessage* chain) const { openldap().ldap_msgfree(chain); }
};
using Messages = std::unique_ptr<LDAPMessage, FreeMessages>;

// Waits for all responses to the request `id`, and returns the code of the last one. The library's synchronous calls
// would take the success of any other operation for that of this one, so the last must have the type `wanted`.
int await_result(LDAP* session, int id, ber_tag_t wanted, Messages& responses) {
  const LdapLibrary& library = openldap();
  LDAPMessage* chain = nullptr;
  const int waited = library.ldap_result(session, id, LDAP_MSG_ALL, nullptr, &chain);
  responses.reset(chain);
  if (waited <= 0) return LDAP_SERVER_DOWN;
  while (LDAPMessage* next = library.ldap_next_message(session, chain)) chain = next;
  int code = LDAP_DECODING_ERROR;
  const bool is_valid =
      library.ldap_msgtype(chain) == static_cast<int>(wanted) &&
      library.ldap_parse_result(session, chain, &code, nullptr, nullptr, nullptr, nullptr, 0) == LDAP_SUCCESS;
  return is_valid ? code : LDAP_DECODING_ERROR;
}

std::vector<auth::Directory::Entry> entries_in(LDAP* session, LDAPMessage* result, const std::string& attribute) {
  const LdapLibrary& library = openldap();
  std::vector<auth::Directory::Entry> entries;
  for (LDAPMessage* one = library.ldap_first_entry(session, result); one != nullptr;
       one = library.ldap_next_entry(session, one)) {
    char* dn = library.ldap_get_dn(session, one);
    entries.push_back({dn == nullptr ? "" : dn});
    library.ldap_memfree(dn);
    berval** values = attribute.empty() ? nullptr : library.ldap_get_values_len(session, one, attribute.c_str());
    for (berval** value = values; value != nullptr && *value != nullptr; ++value)
      entries.back().values.emplace_back((*value)->bv_val, (*value)->bv_len);
    library.ldap_value_free_len(values);
  }
  return entries;
}

}  // namespace

std::string load_ldap_library() {
  if (!openldap().is_complete())
    return "the ldap backend requires the OpenLDAP library: install libldap2 or libldap-2.5-0";
  // The library initialises itself in its first call, which must not run on two threads.
  int version = 0;
  openldap().ldap_get_option(nullptr, LDAP_OPT_PROTOCOL_VERSION, &version);
  return {};
}

LdapConnection::LdapConnection(std::string host, const LdapSettings& settings, BackendTls& tls, int stop)
    : host_(std::move(host)), settings_(settings), tls_(tls), stream_(stop) {}

LdapConnection::~LdapConnection() {
  stream_.set_limits(0, 0);  // the unbind does not wait
  if (session_ != nullptr) openldap().ldap_unbind_ext(session_, nullptr, nullptr);
}

void LdapConnection::begin_request(Instant deadline, auth::Trace& trace) {
  stream_.set_limits(deadline, kDirectoryInputBytesMax);
  trace_ = &trace;
}

auth::Directory::Answer<Done> LdapConnection::open() {
  if (session_ != nullptr) return Done{};
  const Instant started = read_instant();
  if (!stream_.connect(host_, settings_.port)) return failure_of("the connection", LDAP_CONNECT_ERROR);
  int code = openldap().ldap_init_fd(stream_.socket(), LDAP_PROTO_EXT, nullptr, &session_);
  if (code != LDAP_SUCCESS || !set_up_session(session_, stream_)) return failure_of("the connection", LDAP_LOCAL_ERROR);
  if (settings_.uses_starttls)
    code = openldap().ldap_extended_operation_s(session_, LDAP_EXOP_START_TLS, nullptr, nullptr, nullptr, nullptr,
                                                nullptr);
  is_broken_ = code != LDAP_SUCCESS;  // no password may follow in plain text
  if (is_broken_) return failure_of("StartTLS", code);
  const bool has_tls = settings_.uses_tls || settings_.uses_starttls;
  if (has_tls && !stream_.start_tls(tls_, host_)) return failure_of("TLS", LDAP_CONNECT_ERROR);
  trace_->add("connected to {}:{} {} ({} ms)", host_, settings_.port, has_tls ? "with TLS" : "in plain text",
              read_instant() - started);
  return Done{};
}

auth::Directory::Answer<Done> LdapConnection::bind(const std::string& name, const Secret& password, bool may_skip) {
  if (may_skip && kept_bind_ && kept_bind_->first == name && kept_bind_->second == password) return Done{};
  if (Answer<Done> opened = open(); !opened) return opened;
  kept_bind_.reset();
  const Instant started = read_instant();
  berval credentials{password.reveal().size(), const_cast<char*>(password.reveal().data())};
  int id = 0;
  Messages responses;
  int code = openldap().ldap_sasl_bind(session_, name.c_str(), LDAP_SASL_SIMPLE, &credentials, nullptr, nullptr, &id);
  if (code == LDAP_SUCCESS) code = await_result(session_, id, LDAP_RES_BIND, responses);
  const std::string operation = name.empty() ? "the anonymous bind" : fmt::format("the bind as '{}'", name);
  if (is_refused_bind(code)) return BackendReply::refusal(fmt::format("{} was refused: {}", operation, text_of(code)));
  if (code != LDAP_SUCCESS) return failure_of(operation, code);
  trace_->add("{} succeeded ({} ms)", operation, read_instant() - started);
  if (may_skip) kept_bind_.emplace(name, password);
  return Done{};
}

auth::Directory::Answer<std::vector<auth::Directory::Entry>> LdapConnection::search(const Search& search) {
  if (Answer<Done> opened = open(); !opened) return std::move(opened.error());
  const Instant started = read_instant();
  const int scope = search.scope == auth::SearchScope::base        ? LDAP_SCOPE_BASE
                    : search.scope == auth::SearchScope::one_level ? LDAP_SCOPE_ONELEVEL
                                                                   : LDAP_SCOPE_SUBTREE;
  std::string attribute = search.attribute.empty() ? LDAP_NO_ATTRS : search.attribute;
  char* attributes[] = {attribute.data(), nullptr};
  int id = 0;
  Messages responses;
  int code = openldap().ldap_search_ext(session_, search.base.c_str(), scope, search.filter.c_str(), attributes, 0,
                                        nullptr, nullptr, nullptr, LDAP_NO_LIMIT, &id);
  if (code == LDAP_SUCCESS) code = await_result(session_, id, LDAP_RES_SEARCH_RESULT, responses);
  std::vector<Entry> entries;
  if (code == LDAP_SUCCESS) entries = entries_in(session_, responses.get(), search.attribute);
  // The entry is on another server, which does not mean that it is missing. Active Directory adds references to every
  // search below a domain, so they count only for a single entry.
  if (code == LDAP_SUCCESS && scope == LDAP_SCOPE_BASE &&
      openldap().ldap_first_reference(session_, responses.get()) != nullptr)
    code = LDAP_REFERRAL;
  const std::string operation =
      fmt::format("the search for {} {} '{}'", search.filter, scope == LDAP_SCOPE_BASE ? "at" : "below", search.base);
  // A client can cause it with a name, so it says nothing about the server.
  if (code == LDAP_INVALID_DN_SYNTAX)
    return BackendReply::refusal(fmt::format("{} was refused: {}", operation, text_of(code)));
  // A missing base of a wider search is a wrong setting. As an empty result it would grant access under a negation.
  if (code != LDAP_SUCCESS && (code != LDAP_NO_SUCH_OBJECT || scope != LDAP_SCOPE_BASE))
    return failure_of(operation, code);
  const std::string found = code == LDAP_NO_SUCH_OBJECT
                                ? "nothing: that entry does not exist, or access to it is denied"
                            : entries.size() == 1 ? fmt::format("'{}'", entries[0].dn)
                                                  : fmt::format("{} entries", entries.size());
  trace_->add("{} found {} ({} ms)", operation, found, read_instant() - started);
  return entries;
}

BackendReply LdapConnection::failure_of(std::string_view operation, int code) {
  // The library's own codes are negative.
  is_broken_ |= code < 0 || code == LDAP_BUSY || code == LDAP_UNAVAILABLE || !stream_.failure().empty();
  return BackendReply::failure(fmt::format("{}:{}: {} failed: {}", host_, settings_.port, operation,
                                           stream_.failure().empty() ? text_of(code) : stream_.failure()));
}

// Active Directory has its reason, such as a locked account, only in the diagnostic message.
std::string LdapConnection::text_of(int code) const {
  std::string text = openldap().ldap_err2string(code);
  char* details = nullptr;
  if (session_ != nullptr) openldap().ldap_get_option(session_, LDAP_OPT_DIAGNOSTIC_MESSAGE, &details);
  if (details != nullptr && *details != '\0') text += fmt::format(" ({:.200})", details);
  openldap().ldap_memfree(details);
  return text;
}

}  // namespace warren::server
