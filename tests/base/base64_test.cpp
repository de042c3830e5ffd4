#include "base/base64.hpp"

#include <doctest/doctest.h>

namespace warren {

TEST_CASE("bytes are encoded as in RFC 4648, and decoded again") {
  CHECK(encode_base64("") == "");
  CHECK(encode_base64("f") == "Zg==");
  CHECK(encode_base64("foobar") == "Zm9vYmFy");
  CHECK(decode_base64("Zm9vYg==") == "foob");
  CHECK(decode_base64("Zm9v\r\nYg==\n") == "foob");
  CHECK(decode_base64("") == "");
  for (const char* bad : {"Zg=", "!!!!", "Z"}) CHECK_FALSE(decode_base64(bad));
}

}  // namespace warren
