#include "server/transport/tls_names.hpp"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <openssl/asn1.h>
#include <openssl/objects.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <ctime>
#include <memory>
#include <string_view>

namespace warren::server {

using CertificateName = AmqpListenerSettings::CertificateName;
using AlternativeName = AmqpListenerSettings::AlternativeName;

namespace {

// ---- names ----

std::string to_utf8(const ASN1_STRING* text) {
  unsigned char* bytes = nullptr;
  const int length = ASN1_STRING_to_UTF8(&bytes, text);
  if (length < 0) return {};
  std::string result(reinterpret_cast<const char*>(bytes), static_cast<std::size_t>(length));
  OPENSSL_free(bytes);
  return result;
}

// Escapes a value of a distinguished name. Bytes outside printable ASCII, and '~', become \XX.
std::string escape_value(std::string_view value) {
  constexpr std::string_view kSpecial = "\"+,;<>\\";
  std::string escaped;
  for (std::size_t i = 0; i < value.size(); ++i) {
    const auto byte = static_cast<unsigned char>(value[i]);
    const bool at_edge = i == 0 || i + 1 == value.size();
    if (byte < ' ' || byte >= '~') {
      escaped += fmt::format("\\{:02X}", byte);
      continue;
    }
    if (kSpecial.find(value[i]) != std::string_view::npos || (byte == ' ' && at_edge) || (byte == '#' && i == 0))
      escaped += '\\';
    escaped += value[i];
  }
  return escaped;
}

struct NidName {
  int id;
  const char* name;
};

// RabbitMQ writes all other types as their numbers, also the street.
constexpr NidName kAttributeTypes[] = {
    {NID_commonName, "CN"},
    {NID_countryName, "C"},
    {NID_domainComponent, "DC"},
    {NID_pkcs9_emailAddress, "EMAILADDRESS"},
    {NID_generationQualifier, "GENERATIONQUALIFIER"},
    {NID_givenName, "GIVENNAME"},
    {NID_initials, "INITIALS"},
    {NID_localityName, "L"},
    {NID_organizationName, "O"},
    {NID_organizationalUnitName, "OU"},
    {NID_pseudonym, "PSEUDONYM"},
    {NID_serialNumber, "SERIALNUMBER"},
    {NID_surname, "SN"},
    {NID_stateOrProvinceName, "ST"},
    {NID_title, "TITLE"},
    {NID_userId, "UID"},
};

std::string type_name(const ASN1_OBJECT* type) {
  const auto* const known = std::ranges::find(kAttributeTypes, OBJ_obj2nid(type), &NidName::id);
  if (known != std::end(kAttributeTypes)) return known->name;
  std::string digits(static_cast<std::size_t>(std::max(OBJ_obj2txt(nullptr, 0, type, 1), 0)), '\0');
  OBJ_obj2txt(digits.data(), static_cast<int>(digits.size()) + 1, type, 1);
  return digits;
}

// RabbitMQ reads a value as text if it is a DirectoryString, or if Erlang knows that its attribute has another type of
// string. It writes other values as the bytes of their encoding: "<<22,1,120>>".
std::string value_text(const X509_NAME_ENTRY* entry) {
  constexpr unsigned long kDirectoryString = B_ASN1_DIRECTORYSTRING;  // the macro lacks parentheses
  const ASN1_STRING* const value = X509_NAME_ENTRY_get_data(entry);
  const int attribute = OBJ_obj2nid(X509_NAME_ENTRY_get_object(entry));
  const int type = ASN1_STRING_type(value);
  if ((ASN1_tag2bit(type) & kDirectoryString) != 0 || attribute == NID_domainComponent ||
      attribute == NID_pkcs9_emailAddress)
    return to_utf8(value);
  unsigned char* encoded = nullptr;
  const int length = i2d_ASN1_PRINTABLE(value, &encoded);
  std::string text = fmt::format("<<{}>>", fmt::join(encoded, encoded + std::max(length, 0), ","));
  OPENSSL_free(encoded);
  return text;
}

// Returns all common names, separated by commas.
std::string common_names(const X509_NAME* name) {
  std::string names;
  for (int i = -1; (i = X509_NAME_get_index_by_NID(const_cast<X509_NAME*>(name), NID_commonName, i)) >= 0;) {
    const std::string one = to_utf8(X509_NAME_ENTRY_get_data(X509_NAME_get_entry(name, i)));
    names.append(names.empty() ? "" : ",").append(one);
  }
  return names;
}

int general_name_type(AlternativeName kind) {
  switch (kind) {
    case AlternativeName::dns: return GEN_DNS;
    case AlternativeName::ip: return GEN_IPADD;
    case AlternativeName::email: return GEN_EMAIL;
    case AlternativeName::uri: return GEN_URI;
    case AlternativeName::other_name: return GEN_OTHERNAME;
  }
  return GEN_DNS;
}

std::string address_text(const ASN1_OCTET_STRING* address) {
  constexpr int kIpv4AddressBytes = 4;
  const int length = ASN1_STRING_length(address);
  if (length != kIpv4AddressBytes && length != static_cast<int>(sizeof(in6_addr))) return {};
  char text[INET6_ADDRSTRLEN];
  const int family = length == kIpv4AddressBytes ? AF_INET : AF_INET6;
  return ::inet_ntop(family, ASN1_STRING_get0_data(address), text, sizeof text) != nullptr ? text : "";
}

// The value may have any type, but only text can name a user.
std::string other_name_text(const ASN1_TYPE* value) {
  const int type = ASN1_TYPE_get(value);
  const bool is_text = type == V_ASN1_UTF8STRING || type == V_ASN1_IA5STRING || type == V_ASN1_PRINTABLESTRING;
  return is_text ? to_utf8(value->value.asn1_string) : "";
}

std::string alternative_name(const X509* certificate, AlternativeName kind, std::size_t index) {
  const std::unique_ptr<GENERAL_NAMES, decltype(&GENERAL_NAMES_free)> names(
      static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)),
      GENERAL_NAMES_free);
  for (int i = 0; i < sk_GENERAL_NAME_num(names.get()); ++i) {
    const GENERAL_NAME* const name = sk_GENERAL_NAME_value(names.get(), i);
    if (name->type != general_name_type(kind) || index-- > 0) continue;
    if (kind == AlternativeName::other_name) return other_name_text(name->d.otherName->value);
    return kind == AlternativeName::ip ? address_text(name->d.iPAddress) : to_utf8(name->d.ia5);
  }
  return {};
}

std::string time_text(const ASN1_TIME* time) {
  std::tm parts{};
  if (ASN1_TIME_to_tm(time, &parts) != 1) return {};
  char text[32];
  return {text, std::strftime(text, sizeof text, "%Y-%m-%dT%H:%M:%SZ", &parts)};
}

// ---- ciphers ----

constexpr NidName kCiphers[] = {
    {NID_aes_128_gcm, "aes_128_gcm"}, {NID_aes_256_gcm, "aes_256_gcm"}, {NID_chacha20_poly1305, "chacha20_poly1305"},
    {NID_aes_128_ccm, "aes_128_ccm"}, {NID_aes_256_ccm, "aes_256_ccm"}, {NID_aes_128_cbc, "aes_128_cbc"},
    {NID_aes_256_cbc, "aes_256_cbc"},
};
constexpr NidName kKeyExchanges[] = {
    {NID_kx_any, "any"}, {NID_kx_rsa, "rsa"}, {NID_kx_ecdhe, "ecdhe"}, {NID_kx_dhe, "dhe"}};
constexpr NidName kSigners[] = {{NID_auth_rsa, "_rsa"}, {NID_auth_ecdsa, "_ecdsa"}};
constexpr NidName kHashes[] = {{NID_undef, "aead"}, {NID_sha1, "sha"}, {NID_sha256, "sha256"}, {NID_sha384, "sha384"}};

template <std::size_t size>
const char* name_in(const NidName (&names)[size], int id, const char* otherwise) {
  const auto* const found = std::ranges::find(names, id, &NidName::id);
  return found == std::end(names) ? otherwise : found->name;
}

std::string key_exchange_name(const SSL_CIPHER* cipher) {
  const int kind = SSL_CIPHER_get_kx_nid(cipher);
  std::string name = name_in(kKeyExchanges, kind, "other");
  if (kind == NID_kx_ecdhe || kind == NID_kx_dhe) name += name_in(kSigners, SSL_CIPHER_get_auth_nid(cipher), "");
  return name;
}

}  // namespace

std::string distinguished_name(const X509_NAME* name) {
  std::string text;
  std::string group;  // entries of one set, which belong together
  int set = -1;
  const auto put_in_front = [&] { text = group + (text.empty() || group.empty() ? "" : ",") + text; };
  for (int i = 0; i < X509_NAME_entry_count(name); ++i) {
    const X509_NAME_ENTRY* const entry = X509_NAME_get_entry(name, i);
    if (X509_NAME_ENTRY_set(entry) != set) {
      put_in_front();
      group.clear();
    }
    set = X509_NAME_ENTRY_set(entry);
    group.append(group.empty() ? "" : "+").append(type_name(X509_NAME_ENTRY_get_object(entry))).append("=");
    group += escape_value(value_text(entry));
  }
  put_in_front();
  return text;
}

std::chrono::sys_seconds expiry_time(const X509* certificate) {
  std::tm parts{};
  ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &parts);
  return std::chrono::sys_seconds(std::chrono::seconds(::timegm(&parts)));
}

std::string certificate_user(const X509* certificate, const AmqpListenerSettings& settings) {
  const X509_NAME* const subject = X509_get_subject_name(certificate);
  switch (settings.user_from) {
    case CertificateName::distinguished_name: return distinguished_name(subject);
    case CertificateName::common_name: return common_names(subject);
    case CertificateName::subject_alternative_name:
      return alternative_name(certificate, settings.alternative_name, settings.alternative_name_index);
  }
  return {};
}

broker::session::ClientTls describe_client(const SSL* tls, const AmqpListenerSettings& settings) {
  const SSL_CIPHER* const cipher = SSL_get_current_cipher(tls);
  const int cipher_id = SSL_CIPHER_get_cipher_nid(cipher);
  broker::session::ClientTls about{.protocol = SSL_get_version(tls),
                                   .key_exchange = key_exchange_name(cipher),
                                   .cipher = name_in(kCiphers, cipher_id, OBJ_nid2sn(cipher_id)),
                                   .hash = name_in(kHashes, SSL_CIPHER_get_digest_nid(cipher), "other"),
                                   .certificate = {}};
  about.protocol.replace(0, 3, "tls");
  const X509* const certificate = SSL_get0_peer_certificate(tls);
  if (certificate == nullptr || SSL_get_verify_result(tls) != X509_V_OK) return about;
  about.certificate = broker::session::ClientCertificate{
      certificate_user(certificate, settings), distinguished_name(X509_get_subject_name(certificate)),
      distinguished_name(X509_get_issuer_name(certificate)),
      time_text(X509_get0_notBefore(certificate)) + " - " + time_text(X509_get0_notAfter(certificate))};
  return about;
}

}  // namespace warren::server
