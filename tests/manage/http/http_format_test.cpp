#include "manage/http/http_format.hpp"

#include <doctest/doctest.h>

namespace warren::manage {

TEST_CASE("credentials are unchanged after encoding and decoding") {
  for (const BasicCredentials& one :
       {BasicCredentials{"guest", "guest"}, BasicCredentials{"a", ""}, BasicCredentials{"u", "with:colon"},
        BasicCredentials{"\xc3\xbc", std::string(100, 'x')}}) {
    const auto read = decode_basic_credentials(encode_basic_credentials(one));
    REQUIRE(read.has_value());
    CHECK(read->user == one.user);
    CHECK(read->password == one.password);
  }
  CHECK(decode_basic_credentials("basic Z3Vlc3Q6Z3Vlc3Q=")->user == "guest");
}

TEST_CASE("invalid headers have no credentials") {
  for (const char* header : {"", "Basic", "Basic ", "Bearer Z3Vlc3Q6Z3Vlc3Q=", "Basic Z3Vlc3Q", "Basic ????",
                             "Basic Z3Vlc3Q=", "Basic ===="}) {
    CAPTURE(header);
    CHECK_FALSE(decode_basic_credentials(header).has_value());
  }
  CHECK_FALSE(decode_basic_credentials("Basic " + std::string(4100, 'A')).has_value());
  CHECK_FALSE(decode_basic_credentials(encode_basic_credentials({std::string("a\0b", 3), "c"})).has_value());
}

}  // namespace warren::manage
