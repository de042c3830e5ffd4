#include "server/transport/tls_names.hpp"

#include <doctest/doctest.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>

#include <memory>
#include <string_view>
#include <utility>
#include <vector>

namespace warren::tls_names_test {

using namespace warren::server;
using Settings = server::AmqpListenerSettings;

namespace {

using Entries = std::vector<std::pair<const char*, std::string_view>>;

// An unsigned certificate with a subject and alternative names.
struct NamedCertificate {
  explicit NamedCertificate(const Entries& subject, const char* alternative_names = nullptr) {
    for (const auto& [type, value] : subject) add(type, value);
    if (alternative_names == nullptr) return;
    X509_EXTENSION* const names = X509V3_EXT_conf_nid(nullptr, nullptr, NID_subject_alt_name, alternative_names);
    REQUIRE(names != nullptr);
    X509_add_ext(x509.get(), names, -1);
    X509_EXTENSION_free(names);
  }
  void add(const char* type, std::string_view value, int set = 0) {
    REQUIRE(X509_NAME_add_entry_by_txt(name(), type, MBSTRING_UTF8,
                                       reinterpret_cast<const unsigned char*>(value.data()),
                                       static_cast<int>(value.size()), -1, set) == 1);
  }
  X509_NAME* name() { return X509_get_subject_name(x509.get()); }

  std::shared_ptr<X509> x509{X509_new(), X509_free};
};

std::string subject(const Entries& entries) { return distinguished_name(NamedCertificate(entries).name()); }

}  // namespace

TEST_CASE("a distinguished name begins with its last entry") {
  CHECK(subject({{"O", "company"}, {"CN", "client"}}) == "CN=client,O=company");
  CHECK(subject({{"C", "DE"}, {"ST", "Hesse"}, {"emailAddress", "a@b"}, {"DC", "org"}}) ==
        "DC=org,EMAILADDRESS=a@b,ST=Hesse,C=DE");
  CHECK(subject({{"GN", "Ada"}, {"SN", "Lovelace"}, {"1.2.3.4", "x"}}) == "1.2.3.4=x,SN=Lovelace,GIVENNAME=Ada");
  CHECK(subject({}).empty());
}

TEST_CASE("unusual attributes are written as RabbitMQ 3.13 writes them") {
  CHECK(subject({{"postalCode", "123"}, {"street", "A 1"}, {"businessCategory", "x"}, {"dnQualifier", "q"}}) ==
        "2.5.4.46=q,2.5.4.15=x,2.5.4.9=A 1,2.5.4.17=123");
  CHECK(subject({{"title", "a~b"}, {"serialNumber", "7"}, {"jurisdictionC", "DE"}}) ==
        R"(1.3.6.1.4.1.311.60.2.1.3=DE,SERIALNUMBER=7,TITLE=a\7Eb)");
  NamedCertificate ia5(Entries{});
  const unsigned char value[] = "ab";
  REQUIRE(X509_NAME_add_entry_by_txt(ia5.name(), "mail", V_ASN1_IA5STRING, value, 2, -1, 0) == 1);
  CHECK(distinguished_name(ia5.name()) == R"(0.9.2342.19200300.100.1.3=\<\<22\,2\,97\,98\>\>)");
}

TEST_CASE("entries of one set are joined in their order") {
  NamedCertificate certificate({{"O", "company"}, {"CN", "client"}});
  certificate.add("UID", "7", -1);
  CHECK(distinguished_name(certificate.name()) == "CN=client+UID=7,O=company");
}

TEST_CASE("special characters of a distinguished name are escaped") {
  CHECK(subject({{"CN", "a,b+c\"d\\e<f>g;h"}}) == R"(CN=a\,b\+c\"d\\e\<f\>g\;h)");
  CHECK(subject({{"CN", " a b "}}) == R"(CN=\ a b\ )");
  CHECK(subject({{"CN", "#a#"}}) == R"(CN=\#a#)");
  CHECK(subject({{"CN", "J\xc3\xbcrgen\n"}}) == R"(CN=J\C3\BCrgen\0A)");
}

TEST_CASE("the user name comes from the part of the certificate that the settings name") {
  const NamedCertificate certificate({{"O", "company"}, {"CN", "client"}, {"CN", "second"}},
                                     "DNS:one.example,IP:10.1.2.3,DNS:two.example,email:a@b.example,URI:urn:x,IP:::1");
  Settings settings;
  const auto user = [&] { return certificate_user(certificate.x509.get(), settings); };
  CHECK(user() == "CN=second,CN=client,O=company");
  settings.user_from = Settings::CertificateName::common_name;
  CHECK(user() == "client,second");
  settings.user_from = Settings::CertificateName::subject_alternative_name;
  CHECK(user() == "one.example");
  settings.alternative_name_index = 1;
  CHECK(user() == "two.example");
  settings.alternative_name = Settings::AlternativeName::ip;
  CHECK(user() == "::1");
  settings.alternative_name_index = 0;
  CHECK(user() == "10.1.2.3");
  settings.alternative_name = Settings::AlternativeName::email;
  CHECK(user() == "a@b.example");
  settings.alternative_name = Settings::AlternativeName::uri;
  CHECK(user() == "urn:x");
}

TEST_CASE("an other name is the user if it is text") {
  const NamedCertificate certificate(Entries{}, "otherName:1.2.3;UTF8:ann,otherName:1.2.3;BOOLEAN:TRUE");
  Settings settings;
  settings.user_from = Settings::CertificateName::subject_alternative_name;
  settings.alternative_name = Settings::AlternativeName::other_name;
  CHECK(certificate_user(certificate.x509.get(), settings) == "ann");
  settings.alternative_name_index = 1;
  CHECK(certificate_user(certificate.x509.get(), settings).empty());
}

TEST_CASE("a certificate without the wanted name has no user") {
  const NamedCertificate certificate(Entries{{"O", "company"}}, "DNS:one.example");
  Settings settings;
  settings.user_from = Settings::CertificateName::common_name;
  CHECK(certificate_user(certificate.x509.get(), settings).empty());
  settings.user_from = Settings::CertificateName::subject_alternative_name;
  settings.alternative_name_index = 1;
  CHECK(certificate_user(certificate.x509.get(), settings).empty());
  const NamedCertificate nameless(Entries{{"CN", "client"}});
  CHECK(certificate_user(nameless.x509.get(), settings).empty());
}

TEST_CASE("the expiry time is in UTC") {
  const NamedCertificate certificate(Entries{});
  ASN1_TIME_set_string(X509_getm_notAfter(certificate.x509.get()), "20300102030405Z");
  const auto time = expiry_time(certificate.x509.get()).time_since_epoch();
  CHECK(time == std::chrono::seconds(1'893'553'445));
}

}  // namespace warren::tls_names_test
